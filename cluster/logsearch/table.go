// Package logsearch generates the SQL for searching logs. A search can match a pattern against the text of records, be limited to a time range, span
// several tables, and include the records around each match. The commands winnow grep and winnow tail use it, as does the web UI. It gets table metadata
// only by running statements through a client, so privileges apply as for any query.
//
// Read Open first, then Search.
package logsearch

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/render"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Table describes a table or a view as a log. Its expressions are SQL in the dialect of the session that opened it.
type Table struct {
	Name    string // for people
	From    string // as a query names it
	Columns []arrow.Field
	// Time is the time of a record as a timestamp in the session's time zone; "" if the table has none.
	Time string
	// Instant is the time in UTC, which orders the records of several tables. Unlike Time it does not repeat when the clocks go back.
	Instant string
	// Order sorts the records of this table in the same order as Instant, and may be a simpler expression.
	Order string
	// TimeColumn is the name of the column of type timestamp that Time comes from, if there is one and the table declares none.
	TimeColumn string
	// Text is the text of a record: as it is in its file if Records is true, or else the values that the user may see, with tabs between them.
	Text string
	// Records is true if the user may read the columns $raw, $path and $offset. Views, Parquet tables and tables with masks have none.
	Records bool
	View    bool

	dialect dialect.Dialect
	scanned string                                  // Time before its zone is considered
	assumed string                                  // the zone that its times are assumed to be in, if nothing shows whether they have offsets
	details map[string]string                       // see readDetails
	coarse  func(op string, bound time.Time) string // a condition that prunes partitions where one on Time does not; nil: none is needed
}

// Open returns the description of the named table. If database is "", the table is looked up in the current database.
func Open(ctx context.Context, c client.Client, database, name string) (*Table, error) {
	t, err := Describe(ctx, c, database, name)
	if err != nil {
		return nil, err
	}
	return t, t.FindTime(ctx, c)
}

// Describe is like Open, but does not call FindTime and so reads no files.
func Describe(ctx context.Context, c client.Client, database, name string) (*Table, error) {
	t := &Table{Name: name, From: ast.HiveName(name), dialect: c.State().Dialect}
	if database != "" {
		t.Name, t.From = database+"."+name, ast.HiveName(database)+"."+t.From
	}
	schema, _, err := query(ctx, c, "select * from "+t.From+" where false")
	if err != nil {
		return nil, err
	}
	t.Columns = schema.Fields()
	if t.details, err = t.readDetails(ctx, c); err != nil {
		return nil, err
	}
	if t.View = t.details["Table Type:"] == "VIRTUAL_VIEW"; !t.View && !t.isParquet() {
		_, _, err := query(ctx, c, "select `$raw`, `$path`, `$offset`, `$partition`, `$file_modified_time` from "+t.From+" where false")
		if t.Records = err == nil; err != nil && !refused(err) {
			return nil, err
		}
	}
	if t.Text = "`$raw`"; !t.Records {
		t.Text = t.values()
	}
	return t, nil
}

func (t *Table) isParquet() bool {
	return strings.Contains(strings.ToLower(t.details["SerDe Library:"]), "parquet")
}

// DeclaresTime reports whether the table declares a time column, which lets a time range prune its partitions.
func (t *Table) DeclaresTime() bool {
	_, typ := t.field(t.details[property.TimeColumn.Key])
	return typ != nil
}

// MayHideText reports whether t may be skipping lines that a search should see. That is the case if t skips header or comment lines and has no timestamp
// or date column. Without such a column, nothing confirms that the skipped lines differ from ordinary records.
func (t *Table) MayHideText() bool {
	skips := t.details[property.Header.Key] != "" || t.details[property.CommentPrefix.Key] != ""
	return skips && t.Records && !slices.ContainsFunc(t.Columns, func(f arrow.Field) bool { return isTimestamp(f.Type) || f.Type.ID() == arrow.DATE32 })
}

// refused reports whether err means that the statement is not supported for this table or not allowed for this user.
func refused(err error) bool {
	kind := diag.KindOf(err)
	return kind == diag.Denied || kind == diag.Unknown || kind == diag.Unsupported || kind == diag.Limit
}

// readDetails runs DESCRIBE FORMATTED and returns a map of the table's properties and of the details listed after the columns, keyed by name.
func (t *Table) readDetails(ctx context.Context, c client.Client) (map[string]string, error) {
	_, rows, err := query(ctx, c, "describe formatted "+t.From)
	if err != nil && !refused(err) {
		return nil, err
	}
	details := map[string]string{}
	for _, row := range rows {
		if key := strings.TrimSpace(row[0]); strings.HasSuffix(key, ":") {
			details[key] = row[1]
		} else if key == "" {
			details[strings.ToLower(strings.TrimSpace(row[1]))] = strings.TrimSpace(row[2])
		}
	}
	return details, nil
}

// values returns an SQL expression that concatenates the values of a row into one string.
func (t *Table) values() string {
	texts := make([]string, len(t.Columns))
	for i, f := range t.Columns {
		text := ast.QuoteName(f.Name)
		switch {
		case datatype.IsNested(f.Type):
			text = "to_json(" + text + ")"
		case f.Type.ID() == arrow.BINARY && datatype.Name(f.Type) == "binary":
			text = "from_utf8(" + text + ")"
		case !datatype.Equal(f.Type, datatype.String):
			text = t.asText(text)
		}
		texts[i] = "coalesce(" + text + ", '')"
	}
	return "concat_ws(chr(9), " + strings.Join(texts, ", ") + ")"
}

func (t *Table) asText(x string) string {
	if t.dialect.PlainTexts {
		return "cast(" + x + " as varchar)"
	}
	return "cast(" + x + " as string)"
}

// Quote returns text as a string literal in the table's dialect, written so that variable substitution does not change it.
func (t *Table) Quote(text string) string {
	quote := ast.Quote
	if t.dialect.PlainTexts {
		quote = ast.UnicodeText
	}
	parts := strings.Split(text, "${")
	if len(parts) == 1 {
		return quote(text)
	}
	for i := range parts {
		if i > 0 {
			parts[i] = "{" + parts[i]
		}
		if i < len(parts)-1 {
			parts[i] += "$"
		}
		parts[i] = quote(parts[i])
	}
	return "(" + strings.Join(parts, " || ") + ")"
}

// Tables returns the names of the tables and views of the current database.
func Tables(ctx context.Context, c client.Client) (names []string, err error) {
	_, rows, err := query(ctx, c, "show tables")
	for _, row := range rows {
		names = append(names, row[0])
	}
	return names, err
}

// query returns the rows of a statement as strings. NULL is "".
func query(ctx context.Context, c client.Client, sql string) (_ *arrow.Schema, all [][]string, err error) {
	rows, err := c.Query(ctx, sql)
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	for {
		rec, err := rows.Next(ctx)
		if errors.Is(err, io.EOF) {
			return rows.Schema(), all, nil
		}
		if err != nil {
			return nil, nil, err
		}
		for i := range int(rec.NumRows()) {
			row := make([]string, rec.NumCols())
			for j, col := range rec.Columns() {
				if !render.IsNull(col, i) {
					row[j] = datatype.Text(col, i)
				}
			}
			all = append(all, row)
		}
		rec.Release()
	}
}
