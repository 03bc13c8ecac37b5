// Package systables implements the system tables, and runs SHOW and DESCRIBE. It covers information_schema, Hive's database sys, Trino's catalog
// "system", and per-table metadata tables such as "t$files". Their rows come from a snapshot of the catalog or from the state of the server.
//
// The binder gets only the columns of a table. After optimization its opener finds the objects that the filters allow,
// as partition pruning does for other tables. The rows are made from those in batches while the plan runs.
//
// Read Reader first, then definition and scan.
package systables

import (
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// builtinDatabases lists the databases that contain the system tables. They are not stored in any catalog.
var builtinDatabases = []string{InformationSchema, Sys, trinoJDBC, trinoMetadata, trinoRuntime}

// definition is a table of a built-in database.
type definition struct {
	name    string
	columns string // separated by spaces: name:type, or only the name of a string
	open    opener
}

// definitions returns the tables of a built-in database, or nil for another database.
func (r Reader) definitions(database string) []definition {
	switch database {
	case InformationSchema:
		if r.Schedules == nil {
			return standardTables()
		}
		return slices.Concat(standardTables(), scheduleTables())
	case Sys:
		return slices.Concat(liveTables(), quotaTables(), metastoreTables())
	case trinoJDBC:
		return jdbcTables()
	case trinoMetadata:
		return metadataTables()
	case trinoRuntime:
		return runtimeTables()
	}
	return nil
}

var columnTypes = map[string]arrow.DataType{
	"": datatype.String, "int": datatype.Int, "bigint": datatype.BigInt, "double": datatype.Double,
	"boolean": datatype.Bool, "timestamp": datatype.Timestamp,
}

func (d definition) table(database string) catalog.Table {
	return catalog.Table{Database: database, Name: d.name, Columns: columnsOf(d.columns)}
}

func columnsOf(list string) (columns []catalog.Column) {
	for column := range strings.FieldsSeq(list) {
		name, typeName, _ := strings.Cut(column, ":")
		columns = append(columns, catalog.Column{Name: name, Type: columnTypes[typeName]})
	}
	return columns
}

// builtin returns a built-in database, for listings.
func (r Reader) builtin(name string) *catalog.Database {
	var tables []*catalog.Table
	for _, d := range r.definitions(name) {
		tables = append(tables, new(d.table(name)))
	}
	return &catalog.Database{Name: name, Tables: catalog.NewTables(nil, tables...)}
}
