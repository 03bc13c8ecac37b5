package offload

import (
	"context"
	"crypto/sha256"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/planner/export"
	"github.com/winnowdb/winnow/proto/diag"
)

// sameFor is how long the result of comparing a remote table with winnow's definition is cached. A table that changes in winnow is compared again
// immediately.
const sameFor = 10 * time.Minute

// Tables holds the statements and parsers with which winnow gets the metadata of an engine's tables.
type Tables struct {
	Name func(t *catalog.Table) string // quoted, for use in queries
	// From returns the FROM item for a table with these partitions. If it is nil, Name is used.
	From func(t *catalog.Table, parts []catalog.PartitionSpec) string
	// Shown removes from a metastore table the properties that the engine obeys but does not show. It is nil if the engine shows them all.
	Shown func(t *catalog.Table)
	// Texts returns the array, map and struct columns that are plain strings in the engine. It is nil if there are never any.
	Texts func(t *catalog.Table) []catalog.Column
	// DataSources is set if the engine reads Spark's data source tables, and Recursive if it reads the subfolders of a table.
	DataSources, Recursive bool
	// Define returns the statement that shows a table's definition. Read parses the result of that statement, or a statement of export.Table.
	Define func(t *catalog.Table) string
	Read   func(text string) (*Definition, error)
	// Describe returns the statement that lists the names and types of the columns.
	Describe func(t *catalog.Table) string
	// File returns a query for the path of any file of the table, which is used if the definition has no location. It is nil if every definition has
	// one.
	File func(t *catalog.Table) string
	// Partitions returns a query for the values of all partitions, in the order of the columns. It returns "" if the definition determines the
	// partitions.
	Partitions func(t *catalog.Table) string
	// Values extracts the partition values from a row of that query. It is nil if the row consists of the values.
	Values func(row []string) []string
	// Sync returns the hint that shows a user how to register all partitions in the engine.
	Sync func(t *catalog.Table) string
}

// compared is the cache key for a table whose definition in a remote engine was found to match winnow's.
type compared struct {
	engine  string
	version [sha256.Size]byte // of the definition and the partitions in winnow
}

// outcome is the cached result of a comparison.
type outcome struct {
	at      time.Time
	misread []string
}

// usable describes how a remote engine can query a table.
type usable struct {
	from    string   // its FROM item
	misread []string // columns that would have other values there
}

// table returns how a query sent to the engine x can refer to t. It returns an error unless x reads the same rows from t as winnow does.
func (e *Engines) table(ctx context.Context, x *Engine, q *Query, t *catalog.Table) (usable, error) {
	if t.Temporary {
		return usable{}, diag.Errorf(diag.Unsupported, "cannot offload the query: %s is a temporary table, which %s does not have", t.Name, x.Name())
	}
	asked := t
	if x.definesFormat(t) { // also the formats of the partitions
		asked = t.ForNames()
	}
	var parts []catalog.PartitionSpec
	if t.IsPartitioned() {
		rec, _, err := q.Source.Partitions(ctx, asked, nil)
		if err != nil {
			return usable{}, err
		}
		defer rec.Release()
		parts = catalog.Specs(t, rec)
	}
	if err := x.otherFiles(t, parts, q.Replaced); err != nil {
		return usable{}, err
	}
	if err := x.otherServer(q, t, parts); err != nil {
		return usable{}, err
	}
	misread, err := e.compare(ctx, x, q, t, parts)
	if x.Tables.From != nil {
		return usable{x.Tables.From(t, parts), misread}, err
	}
	return usable{x.Tables.Name(t), misread}, err
}

// definesFormat reports whether the engine x is the authority on how the files of t are read. That is the case if winnow cannot read the files, or reads
// them only by emulating x, or shares a table whose files only other engines can write.
func (x *Engine) definesFormat(t *catalog.Table) bool {
	format := serde.Columnar(t.Format.Reader())
	writtenByOthers := t.Catalog != "" && format != nil && format.Output == nil
	hasMetadata := tableformat.Of(t) != tableformat.Plain
	return t.Foreign || writtenByOthers || hasMetadata || x.Tables.DataSources && t.SparkProvider() != ""
}

// sharesDefinition reports whether the engine x and winnow read t using the same stored definition, so that there is nothing to compare. Athena cannot
// even display all such definitions. Spark data source tables are excluded, because they have a second definition in their properties that only winnow
// follows.
func (x *Engine) sharesDefinition(t *catalog.Table) bool {
	return t.Glue != "" && t.Glue == x.Glue && t.SparkProvider() == ""
}

// expected returns the definition of t that the engine x should report if its table matches winnow's.
func (x *Engine) expected(t *catalog.Table) (string, error) {
	if tableformat.Of(t) != tableformat.Plain {
		return t.FullName() + " at " + t.Location, nil
	}
	shown := t.Clone()
	if x.definesFormat(t) { // the format is not compared, so any format that supports all types will do
		shown.Refused, shown.Props, shown.Format = nil, nil, catalog.Format{SerDe: serde.DefaultColumnar().Name}
	} else if t.Catalog != "" && x.Tables.Shown != nil {
		x.Tables.Shown(shown)
	}
	return export.Table(shown, nil, x.Name())
}

// compare returns an error unless t and its partitions are the same in x as in winnow.
func (e *Engines) compare(ctx context.Context, x *Engine, q *Query, t *catalog.Table, parts []catalog.PartitionSpec) (misread []string, err error) {
	text, err := x.expected(t)
	if err != nil {
		return nil, err
	}
	key := compared{x.Name(), sha256.Sum256([]byte(text + strings.Join(partitionNames(t, parts), "\n")))}
	e.mu.Lock()
	last, known := e.same[key]
	e.mu.Unlock()
	if known && e.now().Sub(last.at) < sameFor {
		return last.misread, nil
	}
	if tableformat.Of(t) != tableformat.Plain {
		err = x.sameFolder(ctx, t, parts)
	} else if !x.sharesDefinition(t) {
		err = x.differs(ctx, t, text, parts)
	}
	if err != nil {
		return nil, err
	}
	if misread, err = x.sample(q, t, parts); err != nil {
		return nil, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for old, last := range e.same {
		if e.now().Sub(last.at) >= sameFor {
			delete(e.same, old)
		}
	}
	e.same[key] = outcome{e.now(), misread}
	return misread, nil
}

// differs returns an error that describes how t in the engine x differs from t in winnow, or nil if they match. The argument text is winnow's definition
// of t as exported for x, and parts lists winnow's partitions.
func (x *Engine) differs(ctx context.Context, t *catalog.Table, text string, parts []catalog.PartitionSpec) error {
	shown, err := x.queryMetadata(ctx, x.Tables.Define(t))
	if diag.KindOf(err) == diag.NotFound {
		return diag.Errorf(diag.NotFound, "cannot offload the query: %s has no table %s", x.Name(), t.FullName()).
			WithHint("winnow export ddl --for %s %s prints the statements that create it there", x.Name(), t.FullName())
	}
	if err != nil {
		return err
	}
	var lines []string
	for _, row := range shown {
		for _, cell := range row {
			if len(row) > 1 { // a line for each cell, also for a comment of several lines
				cell = strings.ReplaceAll(cell, "\n", " ")
			}
			lines = append(lines, cell)
		}
	}
	there, err := x.Tables.Read(strings.Join(lines, "\n"))
	if err != nil {
		return diag.Errorf(diag.Protocol, "cannot parse %s's definition of %s: %w", x.Name(), t.FullName(), err)
	}
	here, err := x.Tables.Read(text)
	if err != nil {
		return diag.Errorf(diag.Internal, "cannot parse the definition of %s that was exported for %s: %w", t.FullName(), x.Name(), err)
	}
	if there.Location == "" && x.Tables.File != nil {
		if there.Location, err = x.locate(ctx, t, parts, here.Location); err != nil {
			return err
		}
	}
	if x.definesFormat(t) {
		here.Format = there.Format
	} else if t.Catalog != "" && slices.Contains(trinoOtherFormats, there.Format["format"]) {
		here.Format["format"] = there.Format["format"]
	}
	if what := here.differs(there); what != "" {
		return diag.Errorf(diag.Conflict, "cannot offload the query: %s is defined differently in %s: %s", t.FullName(), x.Name(), what).
			WithHint("winnow export ddl --for %s %s prints winnow's definition", x.Name(), t.FullName())
	}
	if !t.IsPartitioned() || x.Tables.Partitions(t) == "" {
		return nil
	}
	rows, err := x.queryMetadata(ctx, x.Tables.Partitions(t))
	if err != nil {
		return err
	}
	have := make([]string, len(rows))
	for i, row := range rows {
		if x.Tables.Values != nil {
			row = x.Tables.Values(row)
		}
		have[i] = partitionName(t, row)
	}
	slices.Sort(have)
	what, want := "", partitionNames(t, parts)
	if only := firstMissing(want, have); only != "" {
		what = "does not know partition " + only
	} else if only := firstMissing(have, want); only != "" {
		what = "has partition " + only + ", which is not in winnow,"
	}
	if what != "" {
		return diag.Errorf(diag.Conflict, "cannot offload the query: %s %s of %s", x.Name(), what, t.FullName()).WithHint("%s", x.Tables.Sync(t))
	}
	return nil
}

// locate determines the location of t in the engine x, by querying the path of one of the table's files. The last argument is the expected location.
// locate returns that location if the file is inside it or inside one of the partitions. Otherwise it returns the file's path.
func (x *Engine) locate(ctx context.Context, t *catalog.Table, parts []catalog.PartitionSpec, want string) (string, error) {
	rows, err := x.queryMetadata(ctx, x.Tables.File(t))
	if err != nil {
		return "", err
	}
	if len(rows) == 0 || len(rows[0]) == 0 {
		return "", diag.Errorf(diag.Conflict, "cannot offload the query: %s does not report the location of %s, and finds no rows in it", x.Name(), t.FullName()).
			WithHint("create it there as an external table: winnow export ddl --for %s %s", x.Name(), t.FullName())
	}
	below := func(folder string) bool {
		return strings.HasPrefix(normalizeLocation(rows[0][0]), normalizeLocation(folder)+"/")
	}
	if below(want) || slices.ContainsFunc(parts, func(p catalog.PartitionSpec) bool { return below(p.Location) }) {
		return want, nil
	}
	return rows[0][0], nil
}

// queryMetadata runs a statement about tables and returns its rows, with "" for NULL.
func (x *Engine) queryMetadata(ctx context.Context, sql string) (rows [][]string, err error) {
	a, err := x.Run(ctx, sql)
	if err != nil {
		return nil, err
	}
	defer a.Close() // the error of Next is the one to report
	for {
		rec, err := a.Next(ctx)
		if err == io.EOF {
			return rows, nil
		}
		if err != nil {
			return nil, err
		}
		for i := range int(rec.NumRows()) {
			row := make([]string, rec.NumCols())
			for j, c := range rec.Columns() {
				if texts, ok := c.(*array.String); ok && !c.IsNull(i) {
					row[j] = strings.Clone(texts.Value(i))
				}
			}
			rows = append(rows, row)
		}
		rec.Release()
	}
}
