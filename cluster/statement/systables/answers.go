package systables

import (
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
)

// This file contains the queries, in Athena's dialect, that implement Trino's forms of SHOW and DESCRIBE.

// ShowCatalogs returns the query that implements SHOW CATALOGS.
func ShowCatalogs(st *ast.Show) string {
	return `select table_cat as "Catalog" from system.jdbc.catalogs` + whereLike("table_cat", st)
}

// ShowSession returns the query that implements SHOW SESSION.
func ShowSession(st *ast.Show) string {
	return `select name as "Name", coalesce(value, '') as "Value", coalesce(default_value, '') as "Default", type as "Type", effect as "Description" ` +
		"from sys.settings" + whereLike("name", st) + " order by name"
}

// whereLike returns a WHERE clause that matches column against the LIKE pattern of st, or "" if st has no pattern.
func whereLike(column string, st *ast.Show) string {
	if st.Pattern == nil {
		return ""
	}
	where := " where " + column + " like " + ast.StandardText(*st.Pattern)
	if st.Escape != nil {
		where += " escape " + ast.StandardText(*st.Escape)
	}
	return where
}

// DescribeOutput returns the query that implements DESCRIBE OUTPUT for a statement with these columns.
func DescribeOutput(columns []bind.ShownColumn) string {
	rows := make([]string, len(columns))
	for i, c := range columns {
		rows[i] = fmt.Sprintf("(%s, '', '', '', %s, %d, %t)",
			ast.StandardText(c.Name), ast.StandardText(datatype.TrinoName(c.Type)), sizeInTrino(c.Type), c.Aliased)
	}
	return queryOf(`"Column Name", "Catalog", "Schema", "Table", "Type", "Type Size", "Aliased"`, "('', '', '', '', '', 0, false)", rows)
}

// sizeInTrino returns the bytes in which Trino stores a value of type t, or 0 if they vary.
func sizeInTrino(t arrow.DataType) int {
	digits, isTime := datatype.Digits(t)
	isShortDecimal := datatype.IsDecimal(t) && t.(arrow.DecimalType).GetPrecision() <= 18
	switch {
	case datatype.IsTimestamp(t) && digits > 6, datatype.IsTimestampTZ(t) && digits > 3:
		return 12
	case isTime, isShortDecimal, datatype.Equal(t, datatype.DayTime):
		return 8
	case t.ID() == arrow.NULL:
		return 1
	}
	if fixed, ok := t.(arrow.FixedWidthDataType); ok {
		return fixed.Bytes()
	}
	return 0
}

// DescribeInput returns the query that implements DESCRIBE INPUT for a statement with parameters of these types. A nil type is unknown.
func DescribeInput(params []arrow.DataType, digits int) string {
	rows := make([]string, len(params))
	for i, t := range params {
		name := "unknown"
		if t != nil {
			name = datatype.TrinoName(datatype.WithDefaultDigits(t, digits))
		}
		rows[i] = fmt.Sprintf("(%d, %s)", i, ast.StandardText(name))
	}
	return queryOf(`"Position", "Type"`, "(0, '')", rows)
}

// queryOf returns a VALUES query that produces the given rows. The argument like is a sample row, which supplies the column types if there are no rows.
func queryOf(columns, like string, rows []string) string {
	if len(rows) == 0 {
		return "select * from (values " + like + ") t (" + columns + ") where false"
	}
	return "select * from (values " + strings.Join(rows, ", ") + ") t (" + columns + ")"
}

// ShowStats returns the query that implements SHOW STATS for t: a row for each column and one for the table. Text files have no statistics, so only
// partition columns have values, which come from the list of partitions. As in Trino, the minimum and maximum of strings are omitted.
func ShowStats(t *catalog.Table) string {
	const none = "select %d as place, %s as column_name, cast(null as double) as data_size, cast(null as double) as distinct_values_count, " +
		"cast(null as double) as nulls_fraction, cast(null as double) as row_count, cast(null as varchar) as low_value, cast(null as varchar) as high_value"
	var rows []string
	for i, c := range t.Columns {
		rows = append(rows, fmt.Sprintf(none, i, ast.StandardText(c.Name)))
	}
	for i, c := range t.Partition {
		name, low, high := ast.StandardName(c.Name), "null", "null"
		if !datatype.IsText(c.Type) {
			low, high = "cast(min("+name+") as varchar)", "cast(max("+name+") as varchar)"
		}
		rows = append(rows, fmt.Sprintf(`select %d, %s, null, cast(count(distinct %s) as double), case when count(*) = count(%s) then 0e0 end, null, %s, %s from %s.%s`,
			len(t.Columns)+i, ast.StandardText(c.Name), name, name, low, high, ast.StandardName(t.Database), ast.StandardName(t.Name+"$partitions")))
	}
	rows = append(rows, fmt.Sprintf(none, len(t.Columns)+len(t.Partition), "null"))
	return "select column_name, data_size, distinct_values_count, nulls_fraction, row_count, low_value, high_value from (" +
		strings.Join(rows, " union all ") + ") s order by place"
}
