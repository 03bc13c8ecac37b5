package sample

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Named is a table to be created from the files at a location.
type Named struct {
	Name, Location string
	Exclude        string // the value of property.Exclude
	NoData         bool   // its files have no format, and may not be text
	former         string // see Former; "" for the table of a whole path
	closed         string // the value of closedProperty

	LogTables  []string // the names of the tables for its logs; see NameLogs
	logEntries []string // the entries of logsProperty
	logs       map[string][]connectors.Object

	sorted *place // has the files of this table and no others; it may be nil
}

// Statement returns the statement that makes n a temporary table.
func (n Named) Statement() string {
	return "create temporary table " + ast.QuoteName(n.Name) + n.likeFile()
}

func (n Named) likeFile() string { return " like file " + ast.Quote(n.Location) + n.Properties() }

// HasLogs reports whether the files of n are those of several logs.
func (n Named) HasLogs() bool { return n.logs != nil }

// FixedComment marks a temporary table that no statement corrects. Unlike a new property, older servers accept it.
const FixedComment = "for winnow grep and winnow tail"

// FixedStatement is like Statement for a search, whose first lines must not wait for a possible correction.
func (n Named) FixedStatement() string {
	return strings.TrimSuffix(n.Statement(), n.Properties()) + " comment " + ast.Quote(FixedComment) + n.Properties()
}

// SearchStatement is like FixedStatement, for a table of which only the records and their times are read. A brief sample
// shows those if the files are a large and regular log.
func (n Named) SearchStatement(ctx context.Context, set *connectors.Set) string {
	p := n.sorted
	if p == nil || !p.uniform() || !p.isLarge() {
		return n.FixedStatement()
	}
	t, err := tableOf(ctx, set, p.store, p.tree, infer.Options{}, brief)
	if err != nil || t.samples == nil || !t.IsRegular() || t.Kind() == infer.DelimitedKind { // that statement reports errors
		return n.FixedStatement()
	}
	definition := t.DDL(ast.QuoteName(n.Name), t.Location, false)
	if strings.Contains(definition, "${") { // a key of the files would be taken for a variable
		return n.FixedStatement()
	}
	return "create temporary" + strings.TrimPrefix(definition, "create")
}

// Properties returns the TBLPROPERTIES clause of n, if it needs one, with further entries such as 'key'='value'.
func (n Named) Properties(entries ...string) string {
	if n.Exclude != "" {
		entries = append(entries, ast.Quote(property.Exclude.Key)+"="+ast.Quote(n.Exclude))
	}
	if n.closed != "" {
		entries = append(entries, ast.Quote(closedProperty)+"="+ast.Quote(n.closed))
	}
	if n.logEntries != nil {
		entries = append(entries, ast.Quote(logsProperty)+"="+ast.Quote(strings.Join(n.logEntries, ",")))
	}
	if len(entries) == 0 {
		return ""
	}
	return " tblproperties (" + strings.Join(entries, ", ") + ")"
}

// Files describes the files of n.
func (n Named) Files() string {
	patterns := connectors.SplitPatterns(n.Exclude)
	if len(patterns) == 0 {
		return n.Location
	}
	return n.Location + " without " + shortList(patterns)
}

// Tables returns one table for each group of same-format files at each path. Paths of individual files in the same folder count as one path. The notes
// report which files are left out, and which could not be separated by format. warn gets the closed places.
func Tables(
	ctx context.Context, set *connectors.Set, paths []string, warn warning.Func,
) (tables []Named, notes []string, err error) {
	places, err := placesOf(ctx, set, paths, nil, false)
	if err != nil {
		return nil, nil, err
	}
	for _, p := range places {
		for _, w := range p.closedWarnings() {
			warn(w)
		}
	}
	for _, p := range withoutAllClosed(places) {
		found, told, err := p.tables(ctx)
		if err != nil {
			return nil, nil, err
		}
		tables, notes = append(tables, found...), slices.Concat(notes, told, p.marked, p.skippedNote())
	}
	return distinct(tables), notes, nil
}

// Searched is like Tables, for a search of text. A file that is named gets a table even if it holds no data. So do
// such files in folders if all is true; otherwise skipped has a warning about them. The patterns in exclude begin with
// **/, so that they apply below any folder.
func Searched(ctx context.Context, set *connectors.Set, paths, exclude []string, all bool) (
	tables []Named, notes []string, skipped warning.List, err error,
) {
	places, err := placesOf(ctx, set, paths, exclude, true)
	if err != nil {
		return nil, nil, nil, err
	}
	for _, p := range places {
		found, told, err := p.tables(ctx)
		if err != nil {
			return nil, nil, nil, err
		}
		tables, notes = append(tables, found...), append(notes, told...)
		unsearched := p.marked
		if others := p.tablesOfSkipped(all); others != nil {
			tables = append(tables, others...)
		} else {
			unsearched = append(unsearched, p.skippedNote()...)
		}
		for _, text := range unsearched {
			skipped = append(skipped, warning.NotSearched.New(text))
		}
		skipped = append(skipped, p.closedOutside()...)
	}
	return distinct(tables), notes, skipped, nil
}

// tablesOfSkipped returns tables for p.skipped, if those files were named or if all is true.
func (p *place) tablesOfSkipped(all bool) (tables []Named) {
	if p.single {
		for _, f := range p.skipped {
			tables = append(tables, Unsorted([]string{f.Path})...)
		}
		return tables
	}
	if !all || len(p.skipped) == 0 {
		return nil
	}
	sel, ok := p.selection(p.strays)
	if !ok {
		return nil
	}
	exclude := strings.Join(sel.Exclude, ",")
	return []Named{{Name: "others", former: "others", Location: sel.Location, Exclude: exclude, NoData: true}}
}

func (p *place) skippedNote() []string {
	if len(p.skipped) == 0 {
		return nil
	}
	return []string{"skipped, because they are not data files: " + someNames(p.skipped)}
}

// Unsorted is like Tables, but returns one table per path without grouping the files by format. It is for files that this process cannot inspect.
func Unsorted(paths []string) (tables []Named) {
	for _, p := range paths {
		tables = append(tables, Named{Name: TableName(p), Location: p})
	}
	return distinct(tables)
}

// distinct appends a number to each table name that duplicates an earlier name.
func distinct(tables []Named) []Named {
	for i := range tables {
		for n, base := 2, tables[i].Name; slices.ContainsFunc(tables[:i], func(t Named) bool { return t.Name == tables[i].Name }); n++ {
			tables[i].Name = fmt.Sprintf("%s_%d", base, n)
		}
	}
	return tables
}

// place is a set of files that Tables examines together: a folder, a glob pattern, or individually named files from one folder.
type place struct {
	*tree
	given   string // the first path as it was written
	single  bool   // the files were named one by one
	store   connectors.Store
	skipped []connectors.Object // the files that are in none of its tables
	marked  []string            // a sentence about each folder of a table format that is left out
}

func placesOf(
	ctx context.Context, set *connectors.Set, paths, exclude []string, searches bool,
) (places []*place, err error) {
	for _, given := range paths {
		location, err := connectors.Absolute(given)
		if err != nil {
			return nil, err
		}
		p := &place{given: given}
		if p.store, err = set.Store(location); err != nil {
			return nil, err
		}
		if err := p.survey(ctx, set, location, exclude, searches); err != nil {
			return nil, err
		}
		isNamed := func(o connectors.Object) bool { return o.Path == location }
		hidden := connectors.Hidden(path.Base(location)) // a pattern would leave it out
		if p.single = len(p.files) == 1 && isNamed(p.files[0]) && !hidden; p.single {
			p.folder, _ = path.Split(location)
		}
		i := slices.IndexFunc(places, func(known *place) bool {
			return known.Location == location || p.single && known.single && known.folder == p.folder
		})
		if i < 0 {
			places = append(places, p)
		} else if p.single && !slices.ContainsFunc(places[i].files, isNamed) {
			places[i].files = append(places[i].files, p.files...)
		}
	}
	return places, nil
}

func (p *place) tables(ctx context.Context) (tables []Named, notes []string, err error) {
	whole := Unsorted([]string{p.given})
	whole[0].Exclude = strings.Join(p.Exclude, ",")
	if len(p.files) == 0 { // making the table says so
		return whole, nil, nil
	}
	if err := (&sorter{store: p.store, most: 256, few: 32, families: true}).sort(ctx, p.tree); err != nil {
		return nil, nil, err
	}
	for _, k := range p.kinds {
		if k.mixed != "" {
			notes = append(notes, k.mixed)
		}
	}
	isAlone := len(p.files) == 1 && (!p.single || len(p.closed) == 0)
	if isAlone || (p.uniform() && !p.single) {
		whole[0].sorted, whole[0].logs = p, p.first().logs()
		return whole, notes, nil
	}
	for _, k := range p.kinds {
		sel, ok := p.selection(k)
		if !ok {
			return whole, append(notes, p.given+" contains "+inseparable), nil
		}
		tables = append(tables, Named{
			Name: p.name(k), Location: sel.Location, Exclude: strings.Join(sel.Exclude, ","), closed: p.closedAgainst(sel),
			logs: k.logs(),
		})
	}
	if len(tables) == 1 && !p.single && !slices.ContainsFunc(p.strays.files, namedAsProbe) {
		tables[0].Name = whole[0].Name
	}
	p.noteFormer(tables)
	p.skipped = p.strays.files
	return tables, notes, nil
}

func (p *place) selection(k *kind) (filesource.Selection, bool) {
	if !p.single {
		return p.tree.selection(k)
	}
	if len(k.files) == 1 {
		return filesource.Selection{Location: k.files[0].Path}, true
	}
	var names []string
	for _, f := range k.files {
		names = append(names, p.relative(f))
	}
	return filesource.Selection{Location: p.folder + oneOf(names)}, true
}
