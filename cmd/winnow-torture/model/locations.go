package model

import (
	"fmt"
	"strings"
)

// sharedFolder is a folder that tables of all warehouses can have as their location.
type sharedFolder struct {
	name        string
	format      format
	partitioned bool
}

var sharedFolders = []sharedFolder{
	{"flat_text", plainText, false}, {"flat_columnar", columnar, false}, {"parts_text", plainText, true}, {"parts_columnar", columnar, true},
}

func observedNames() (names []string) {
	for _, f := range sharedFolders {
		names = append(names, f.name)
	}
	return names
}

// observe returns the step that creates the tables of the Observer warehouse, one over each shared folder.
func observe() *Step {
	var statements []string
	tables := map[string]table{}
	for i, f := range sharedFolders {
		t := table{id: -1 - i, external: true, shape: shape{partitioned: f.partitioned}, discovered: f.partitioned, format: f.format}
		t.place(f.name)
		tables[f.name] = t
		statements = append(statements, definition(f.name, t)+location{shared: f.name}.clause())
	}
	return &Step{Warehouse: Observer, User: Admin, Text: strings.Join(statements, "; "), apply: func(e *effect) verdict {
		e.tables = tables
		return succeeds
	}}
}

// location is a path in a statement. It is either a shared folder, or the folder of a managed table followed by a suffix. The field rest holds the
// suffix.
type location struct {
	shared      string
	table, rest string
}

func (l location) path() string {
	if l.table != "" {
		return FolderOf(l.table) + l.rest
	}
	return SharedRoot + "/" + l.shared
}

func (l location) clause() string { return fmt.Sprintf(" location '%s'", l.path()) }

// resolve returns the folder that l refers to. The path of a managed table is unspecified while its folder may be waiting to move.
func (e *effect) resolve(l location) (string, verdict) {
	if l.table == "" {
		return l.shared, succeeds
	}
	t, ok := e.tables[l.table]
	return t.folder + l.rest, when(!ok || t.external || e.reading || e.stranded(t), unspecified)
}

// sharedLocation picks a random shared folder for files of format f. If partitioned is false, the result may be the folder of a single partition within
// a partitioned shared folder.
func (d *draft) sharedLocation(f format, partitioned bool) location {
	for {
		s := pick(d, sharedFolders...)
		if (s.format == columnar) != (f == columnar) || partitioned && !s.partitioned {
			continue
		}
		t := table{folder: s.name, shape: shape{partitioned: s.partitioned && !partitioned}}
		return location{shared: d.use(t.defaultFolder(d.rnd.IntN(partitionCount)))}
	}
}

// location is like sharedLocation, but sometimes picks a folder of a managed table.
func (d *draft) location(f format, partitioned bool) location {
	if d.oneIn(3) {
		if name, t := d.table(func(t table) bool { return !t.external && t.format == f && (t.partitioned || !partitioned) }); name != "" {
			if partitioned {
				return location{table: name}
			}
			return location{table: name, rest: strings.TrimPrefix(t.defaultFolder(d.partitionOf(t)), t.folder)}
		}
	}
	return d.sharedLocation(f, partitioned)
}
