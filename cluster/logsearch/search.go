package logsearch

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// Search holds the criteria by which log records are selected.
type Search struct {
	Pattern       Pattern
	Since, Until  time.Time // see Table.Range
	Where         string    // a further condition, in SQL
	TimelessFirst bool      // in Records
}

// Condition returns the SQL that is true for the records of t that s selects.
func (s Search) Condition(t *Table) (string, error) {
	all, err := t.Range(s.Since, s.Until)
	if err != nil {
		return "", err
	}
	if s.Where != "" {
		all = append(all, "(\n"+s.Where+"\n)") // on lines of its own, for its comments and for error messages
	}
	match, err := s.Pattern.condition(t)
	if match != "" {
		all = append(all, match)
	}
	return cmp.Or(strings.Join(all, "\n  and "), "true"), err
}

// Records returns the query for the selected records of the given tables, ordered by time. Records without a time usually come last. Its columns are time,
// source (the table name), path, offset and text. Path and offset are NULL for tables whose field Records is false.
func (s Search) Records(tables []*Table) (string, error) {
	sql, err := s.union(tables, func(t *Table, condition string) string {
		return "select " + t.recordColumns() + " from " + t.From + " where " + condition
	})
	nulls := "last"
	if s.TimelessFirst {
		nulls = "first"
	}
	return "select `time`, `source`, `path`, `offset`, `text` from (\n" + sql + "\n) found\n" +
		"order by `instant` nulls " + nulls + ", `source`, `changed`, `path`, `offset`", err
}

// Unsorted returns the query for the selected records in a form in which no row depends on another, as TAIL requires. Its columns are source, path and
// text.
func (s Search) Unsorted(tables []*Table) (string, error) {
	return s.union(tables, func(t *Table, condition string) string {
		path := "`$path`"
		if !t.Records {
			path = t.asText("null")
		}
		return fmt.Sprintf("select %s as `source`, %s as `path`, %s as `text` from %s where %s", t.Quote(t.Name), path, t.Text, t.From, condition)
	})
}

// Counts returns the query for the number of selected records in each table. Its columns are source and records.
func (s Search) Counts(tables []*Table) (string, error) {
	return s.union(tables, func(t *Table, condition string) string {
		return fmt.Sprintf("select %s as `source`, count(*) as `records` from %s where %s", t.Quote(t.Name), t.From, condition)
	})
}

// Timeless is like Counts, but counts the records that the time range of s excludes because they have no time.
func (s Search) Timeless(tables []*Table) (string, error) {
	s.Since, s.Until = time.Time{}, time.Time{}
	return s.union(tables, func(t *Table, condition string) string {
		return fmt.Sprintf("select %s as `source`, count(*) as `records` from %s where %s is null and %s", t.Quote(t.Name), t.From, t.Time, condition)
	})
}

// union returns the UNION ALL of a query for each table.
func (s Search) union(tables []*Table, query func(t *Table, condition string) string) (string, error) {
	queries := make([]string, len(tables))
	for i, t := range tables {
		condition, err := s.Condition(t)
		if err != nil {
			return "", err
		}
		queries[i] = query(t, condition)
	}
	return strings.Join(queries, "\nunion all\n"), nil
}

// NoTime is the SQL expression for the time of a record that has none.
const NoTime = "cast(null as timestamp)"

// recordColumns returns the select list for the output columns of Search.Records and two sort keys. The key "instant" is the record's time in UTC. The
// key "changed" is the file's modification time, which orders rotated files.
func (t *Table) recordColumns() string {
	changed, path, offset := "`$file_modified_time`", "`$path`", "`$offset`"
	if !t.Records {
		changed, path, offset = NoTime, t.asText("null"), "cast(null as bigint)"
	}
	return fmt.Sprintf("%s as `time`, %s as `instant`, %s as `source`, %s as `changed`, %s as `path`, %s as `offset`, %s as `text`",
		cmp.Or(t.Time, NoTime), cmp.Or(t.Instant, NoTime), t.Quote(t.Name), changed, path, offset, t.Text)
}
