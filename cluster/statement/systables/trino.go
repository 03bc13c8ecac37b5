package systables

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// The databases of Trino's catalog "system", which its JDBC driver and SQLAlchemy browse. The parser reads system.jdbc.tables as the table
// "tables" of the database "system.jdbc".
const (
	systemCatalog = "system"
	trinoJDBC     = "system.jdbc"
	trinoMetadata = "system.metadata"
)

// CatalogName is the name by which every session finds winnow's catalog.
const CatalogName = "winnow"

// metadataTables returns the tables of trinoMetadata.
func metadataTables() []definition {
	return []definition{
		{"catalogs", "catalog_name connector_id connector_name state", perCatalog(func(out *batcher, name string) {
			out.add(name, name, "hive", "OPERATIONAL")
		})},
		{"materialized_views", `catalog_name schema_name name storage_catalog storage_schema storage_table freshness
			last_fresh_time comment definition`, noRows},
		{"table_comments", "catalog_name schema_name table_name comment", perTable(func(s *scan, out *batcher, t listed) {
			out.add(t.in.catalog, t.in.name, t.Name, s.comment(t.Comment))
		})},
	}
}

// jdbcTables returns the tables of trinoJDBC.
func jdbcTables() []definition {
	return []definition{
		{"catalogs", "table_cat", perCatalog(func(out *batcher, name string) { out.add(name) })},
		{"schemas", "table_schem table_catalog", perSchema(func(out *batcher, in schema) { out.add(in.name, in.catalog) })},
		{"table_types", "table_type", small(func(_ *scan, out *batcher) {
			out.add("TABLE")
			out.add("VIEW")
		})},
		{"tables", `table_cat table_schem table_name table_type remarks type_cat type_schem type_name
			self_referencing_col_name ref_generation`, perTable((*scan).addJDBCTable)},
		{"columns", `table_cat table_schem table_name column_name data_type:int type_name column_size:int
			buffer_length:int decimal_digits:int num_prec_radix:int nullable:int remarks column_def sql_data_type:int
			sql_datetime_sub:int char_octet_length:int ordinal_position:int is_nullable scope_catalog scope_schema
			scope_table source_data_type:int is_autoincrement is_generatedcolumn`, perTable((*scan).addJDBCColumns)},
		{"types", `type_name data_type:int precision:int literal_prefix literal_suffix create_params nullable:int
			case_sensitive searchable:int unsigned_attribute fixed_prec_scale auto_increment local_type_name
			minimum_scale:int maximum_scale:int sql_data_type:int sql_datetime_sub:int num_prec_radix:int`,
			small((*scan).addJDBCTypes)},
		{"procedures", "procedure_cat procedure_schem procedure_name remarks procedure_type specific_name", noRows},
		{"udts", "type_cat type_schem type_name class_name data_type remarks base_type", noRows},
		{"pseudo_columns", "table_cat table_schem table_name column_name", noRows},
		{"procedure_columns", "table_cat table_schem table_name column_name", noRows},
		{"super_types", "table_cat table_schem table_name column_name", noRows},
		{"super_tables", "table_cat table_schem table_name column_name", noRows},
		{"attributes", "table_cat table_schem table_name column_name", noRows},
	}
}

func (*scan) addJDBCTable(out *batcher, t listed) {
	kind := "TABLE"
	if t.Kind == catalog.View {
		kind = "VIEW"
	}
	out.add(t.in.catalog, t.in.name, t.Name, kind, optional(redact.Text(t.Comment)), nil, nil, nil, nil, nil)
}

// jdbcType holds the java.sql.Types code and the JDBC metadata of a type.
type jdbcType struct {
	t       arrow.DataType
	code    int32
	digits  int32 // or characters
	numeric bool
}

var jdbcTypes = []jdbcType{
	{datatype.Bool, 16, 1, false}, {datatype.TinyInt, -6, 3, true}, {datatype.SmallInt, 5, 5, true}, {datatype.Int, 4, 10, true},
	{datatype.BigInt, -5, 19, true}, {datatype.Float, 7, 24, true}, {datatype.Double, 8, 53, true}, {datatype.Decimal(38, 18), 3, 38, true},
	{datatype.String, 12, 2147483647, false}, {datatype.Binary, -3, 2147483647, false}, {datatype.Date, 91, 10, false},
	{datatype.Timestamp, 93, 23, false},
}

func jdbcTypeOf(t arrow.DataType) jdbcType {
	switch t := t.(type) {
	case *datatype.Varchar:
		return jdbcType{t, 12, int32(t.N), false}
	case *datatype.Char:
		return jdbcType{t, 12, int32(t.N), false}
	}
	switch {
	case datatype.IsDecimal(t):
		return jdbcType{t, 3, t.(arrow.DecimalType).GetPrecision(), true}
	case datatype.IsTimeOfDay(t) && datatype.IsZoned(t):
		return jdbcType{t, 2013, 18, false}
	case datatype.IsTimeOfDay(t):
		return jdbcType{t, 92, 12, false}
	case datatype.IsZoned(t) && !datatype.IsNested(t):
		return jdbcType{t, 2014, 32, false}
	case datatype.IsText(t):
		return jdbcType{t, 12, 2147483647, false}
	case datatype.IsNested(t):
		return jdbcType{t, 2000, 0, false}
	}
	for _, j := range jdbcTypes {
		if datatype.Equal(j.t, datatype.WithoutDigits(t)) {
			return j
		}
	}
	return jdbcType{t, 2000, 0, false}
}

func (s *scan) addJDBCColumns(out *batcher, t listed) {
	digits := bind.ShownDigits(t.Table, s.Values.Settings)
	for i, c := range t.AllColumns() {
		shown := datatype.WithDefaultDigits(c.Type, digits)
		j := jdbcTypeOf(shown)
		var radix, scale, octets any
		if j.numeric {
			radix = int32(10)
		}
		if d, ok := c.Type.(arrow.DecimalType); ok {
			scale = d.GetScale()
		}
		if n, isTime := datatype.Digits(shown); isTime {
			scale = int32(n)
			j.digits += int32(n) - 3 // jdbcTypeOf counts milliseconds
		}
		if datatype.IsText(c.Type) {
			octets = j.digits
		}
		out.add(t.in.catalog, t.in.name, t.Name, c.Name, j.code, datatype.TrinoName(shown), j.digits, nil, scale, radix, int32(1),
			optional(redact.Text(c.Comment)), nil, nil, nil, octets, int32(i+1), "YES", nil, nil, nil, nil, "NO", "NO")
	}
}

func (*scan) addJDBCTypes(out *batcher) {
	for _, j := range jdbcTypes {
		var quote any
		if !j.numeric {
			quote = "'"
		}
		out.add(datatype.TrinoName(j.t), j.code, j.digits, quote, quote, nil, int32(1), "false", int32(3), "false", "false",
			nil, nil, int32(0), int32(0), nil, nil, int32(10))
	}
}
