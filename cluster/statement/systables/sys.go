package systables

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/op/supplied"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// Sys is the name of the database in which Hive exposes its metastore. winnow's versions of its tables have the columns that scripts commonly use. The
// IDs that join the tables are positions in sorted lists, so they are valid only within one catalog snapshot.
const Sys = "sys"

// metastoreTables returns the tables of Sys that describe the catalog.
func metastoreTables() []definition {
	return []definition{
		{"dbs", "db_id:bigint name desc db_location_uri", small((*scan).addDatabases)},
		{"database_params", "db_id:bigint param_key param_value", small((*scan).addDatabaseParams)},
		{"tbls", "tbl_id:bigint tbl_name tbl_type owner view_expanded_text db_id:bigint", perNumbered(addNumbered)},
		{"table_params", "tbl_id:bigint param_key param_value", perNumbered(addTableParams)},
		{"columns_v2", "cd_id:bigint column_name type_name comment integer_idx:int", perNumbered(addDataColumns)},
		{"partition_keys", "tbl_id:bigint pkey_name pkey_type pkey_comment integer_idx:int", perNumbered(addKeys)},
	}
}

func (s *scan) addDatabases(out *batcher) {
	for i, in := range s.schemas() {
		out.add(int64(i+1), in.db.Name, redact.Text(in.db.Comment), redact.Text(in.db.Location))
	}
}

func (s *scan) addDatabaseParams(out *batcher) {
	for i, in := range s.schemas() {
		addParams(out, int64(i+1), in.db.Props)
	}
}

// numbered is a table with its ID and that of its database.
type numbered struct {
	*catalog.Table
	id, database int64
	isOpen       bool // the user may see all of its data
}

// perNumbered is like perTable, for tables with IDs.
func perNumbered(add func(*batcher, numbered)) opener {
	return func(s *scan, ctx context.Context) (supplied.Batches, error) {
		tables, err := s.tables(ctx)
		databases, all := sorted(s.snap.Databases), make([]numbered, len(tables))
		for i, t := range tables {
			database, _ := slices.BinarySearch(databases, t.Database)
			all[i] = numbered{t.Table, int64(i + 1), int64(database + 1), s.who == nil || s.who.SeesAll(t.Table)}
		}
		return streamed(s, all, add), err
	}
}

func addNumbered(out *batcher, t numbered) {
	out.add(t.id, t.Name, string(t.Kind), t.Owner, redact.SQL(t.View.Text), t.database)
}

func addTableParams(out *batcher, t numbered) {
	if t.isOpen {
		addParams(out, t.id, t.Props)
	}
}

func addDataColumns(out *batcher, t numbered) { addFields(out, t.id, t.Columns) }
func addKeys(out *batcher, t numbered)        { addFields(out, t.id, t.Partition) }

func addParams(out *batcher, id int64, params map[string]string) {
	for _, key := range sorted(params) {
		out.add(id, key, redact.Property(key, params[key]))
	}
}

func addFields(out *batcher, id int64, columns []catalog.Column) {
	for i, c := range columns {
		out.add(id, c.Name, datatype.Name(c.Type), redact.Text(c.Comment), int32(i))
	}
}
