package infer

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Partitions infers the partition columns from folder names such as day=2024-05-01/x.gz. A key becomes a column if
// it appears in every path, and otherwise one of g.PathKeys. Paths are relative to the table's folder.
func (g *Guess) Partitions(paths []string) {
	var keys []string
	values := map[string][]cell{}
	deeper := false
	defer func() {
		if deeper {
			g.setTable("recursive", "true")
		}
	}()
	differ := false
	for i, p := range paths {
		var have []string
		folders := strings.Split(p, "/")
		for _, f := range folders[:len(folders)-1] {
			key, value, ok := strings.Cut(f, "=")
			if !ok {
				break
			}
			key = unusedKey(strings.ToLower(catalog.UnescapeValue(key).Text), have)
			have = append(have, key)
			if v := catalog.UnescapeValue(value); !v.Null {
				values[key] = append(values[key], cell{v.Text, 0})
			}
		}
		deeper = deeper || len(have) < len(folders)-1
		if i == 0 {
			keys = have
		}
		differ = differ || !slices.Equal(keys, have)
	}
	if differ {
		deeper = true
		g.setPathKeys(values)
		return
	}
	for _, k := range keys {
		g.Partition = append(g.Partition, keyColumn(k, values[k]))
		for i := range g.Columns {
			if g.Columns[i].Name == k { // a partition column hides it, so it needs a name of its own
				g.Columns[i].Name = k + "_in_file"
				if g.delimited || g.SerDe == jsonSerDe || g.SerDe == serde.EnvelopeName {
					g.Columns[i].Header = cmp.Or(g.Columns[i].Header, k)
				}
			}
		}
	}
	if len(keys) > 0 {
		g.setTable(property.Partitions.Key, property.PathPartitions)
	}
}

func keyColumn(key string, values []cell) Column {
	c := Column{Name: key, Type: "string", Sure: 100}
	if t := typed(key, values); t.Type == "bigint" && t.Sure == 100 {
		c.Type = "int"
		if slices.ContainsFunc(values, func(v cell) bool { return len(v.text) > 9 }) {
			c.Type = "bigint"
		}
	}
	return c
}

const pathKeysNote = "only some paths have the keys "

// setPathKeys sets g.PathKeys. A field of the records keeps its name, and warns its readers that it is not the key.
func (g *Guess) setPathKeys(values map[string][]cell) {
	var names []string
	for _, key := range slices.Sorted(maps.Keys(values)) {
		name, field := key, g.index(key)
		if field >= 0 {
			name += "_in_path"
		}
		doubt := "unsure: only some paths have folders " + key + "=, so they are not partitions"
		repeats := values[strings.TrimSuffix(key, "_2")+"_2"] != nil // see unusedKey; such a key has no one value
		if !repeats && g.index(name) < 0 {
			g.PathKeys = append(g.PathKeys, keyColumn(name, values[key]))
			doubt += "; a query by path can name them as " + name
		}
		switch {
		case field >= 0:
			c := &g.Columns[field]
			c.Note, c.Tell, c.Harmless = joinNotes("is the field of the records; "+doubt, c.Note), true, false
		case repeats:
			g.Notes = append(g.Notes, warning.Unsure.New(doubt).OfColumn(key))
		default:
			names = append(names, key)
		}
	}
	if names != nil {
		g.Notes = append(g.Notes, warning.Inferred.New(pathKeysNote+strings.Join(names, ", ")))
	}
}

// DropPathKeys is for a stored table, whose statements cannot name g.PathKeys.
func (g *Guess) DropPathKeys() {
	for i, n := range g.Notes {
		if strings.HasPrefix(n.Text, pathKeysNote) {
			g.Notes[i] = warning.Unsure.New("unsure: " + n.Text + ", so they are not partitions; a query by path can name them")
		}
	}
}

// unusedKey numbers a key that the folders above already have, such as the minute in Azure's y=/m=/d=/h=/m=.
func unusedKey(key string, above []string) string {
	name := key
	for n := 2; slices.Contains(above, name); n++ {
		name = key + "_" + strconv.Itoa(n)
	}
	return name
}
