package hiveserver2

import (
	"context"
	"math"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/server/metadata"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/hiveserver2pb"
)

// The catalog's name is empty, as in Hive, because clients would prefix table names with any other name.

// list starts a metadata operation, and calls fill to add its rows. The argument columns is a space-separated list of column names. A column has type
// string, unless its name ends with # (int), % (smallint) or ? (boolean).
func (c *client) list(h *hiveserver2pb.TSessionHandle, kind hiveserver2pb.TOperationType, columns string, fill func(*operation, *array.RecordBuilder) error) *hiveserver2pb.TOperationResp {
	ss, err := c.session(h)
	if err != nil {
		return &hiveserver2pb.TOperationResp{Status: errorStatus(err, "")}
	}
	o, err := c.server.begin(ss, kind, "", true, func(o *operation) error {
		var fields []arrow.Field
		for name := range strings.FieldsSeq(columns) {
			t := datatype.String
			switch name[len(name)-1] {
			case '#':
				t = datatype.Int
			case '%':
				t = datatype.SmallInt
			case '?':
				t = datatype.Bool
			}
			fields = append(fields, arrow.Field{Name: strings.TrimRight(name, "#%?"), Type: t, Nullable: true})
		}
		o.schema, o.last = arrow.NewSchema(fields, nil), true
		b := array.NewRecordBuilder(memory.DefaultAllocator, o.schema)
		defer b.Release()
		if err := fill(o, b); err != nil {
			return err
		}
		if rec := b.NewRecord(); rec.NumRows() > 0 {
			o.rows = append(o.rows, rec)
		}
		return nil
	})
	if err != nil {
		return &hiveserver2pb.TOperationResp{Status: errorStatus(err, "")}
	}
	<-o.ready
	if o.err != nil {
		o.remove()
		return &hiveserver2pb.TOperationResp{Status: errorStatus(o.err, "")}
	}
	return &hiveserver2pb.TOperationResp{Status: success(), OperationHandle: o.handle()}
}

// noRows is the fill function for metadata lists that are always empty in winnow.
func noRows(*operation, *array.RecordBuilder) error { return nil }

func (c *client) getCatalogs(_ context.Context, req *hiveserver2pb.TSessionReq) *hiveserver2pb.TOperationResp {
	return c.list(req.SessionHandle, hiveserver2pb.TOperationType_GET_CATALOGS, "TABLE_CAT", noRows)
}

// patternOf returns a JDBC pattern. It also accepts impyla's patterns, which use .* or * in place of %.
func patternOf(text *string) metadata.Pattern {
	pattern := string(metadata.PatternOf(text))
	return metadata.Pattern(strings.ReplaceAll(strings.ReplaceAll(pattern, ".*", "%"), "*", "%"))
}

func matches(pattern *string, name string) bool {
	return patternOf(pattern).Matches(strings.ToLower(name))
}

func (c *client) getSchemas(_ context.Context, req *hiveserver2pb.TPatternReq) *hiveserver2pb.TOperationResp {
	return c.list(req.SessionHandle, hiveserver2pb.TOperationType_GET_SCHEMAS, "TABLE_SCHEM TABLE_CATALOG",
		func(o *operation, b *array.RecordBuilder) error {
			snap, err := o.session.conn.Snapshot(o.ctx)
			if err != nil {
				return err
			}
			names, lacks := metadata.Databases(snap, patternOf(req.SchemaName))
			o.warn(lacks)
			for _, name := range names {
				metadata.AddRow(b, name, "")
			}
			return nil
		})
}

// eachTable calls f for the tables whose names match.
func (o *operation) eachTable(schema, table *string, f func(*catalog.Table)) error {
	snap, err := o.session.conn.Snapshot(o.ctx)
	if err != nil {
		return err
	}
	tables, lacks, err := metadata.Tables(o.ctx, snap, patternOf(schema), patternOf(table))
	o.warn(lacks)
	for _, t := range tables {
		f(t)
	}
	return err
}

func (c *client) getTables(_ context.Context, req *hiveserver2pb.TGetTablesReq) *hiveserver2pb.TOperationResp {
	return c.list(req.SessionHandle, hiveserver2pb.TOperationType_GET_TABLES,
		"TABLE_CAT TABLE_SCHEM TABLE_NAME TABLE_TYPE REMARKS TYPE_CAT TYPE_SCHEM TYPE_NAME SELF_REFERENCING_COL_NAME REF_GENERATION",
		func(o *operation, b *array.RecordBuilder) error {
			return o.eachTable(req.SchemaName, req.TableName, func(t *catalog.Table) {
				if kind := metadata.TableType(t); metadata.WantedType(req.TableTypes, kind) {
					metadata.AddRow(b, "", t.Database, strings.ToLower(t.Name), kind, redact.Text(t.Comment), nil, nil, nil, nil, nil)
				}
			})
		})
}

func (c *client) getTableTypes(_ context.Context, req *hiveserver2pb.TSessionReq) *hiveserver2pb.TOperationResp {
	return c.list(req.SessionHandle, hiveserver2pb.TOperationType_GET_TABLE_TYPES, "TABLE_TYPE",
		func(_ *operation, b *array.RecordBuilder) error {
			metadata.AddRow(b, metadata.Table)
			metadata.AddRow(b, metadata.View)
			return nil
		})
}

// jdbcTypes maps Hive type IDs to the constants of java.sql.Types. Types that are not listed map to OTHER.
var jdbcTypes = map[hiveserver2pb.TTypeId]int32{
	hiveserver2pb.TTypeId_BOOLEAN_TYPE: 16, hiveserver2pb.TTypeId_TINYINT_TYPE: -6, hiveserver2pb.TTypeId_SMALLINT_TYPE: 5,
	hiveserver2pb.TTypeId_INT_TYPE: 4, hiveserver2pb.TTypeId_BIGINT_TYPE: -5, hiveserver2pb.TTypeId_FLOAT_TYPE: 6, hiveserver2pb.TTypeId_DOUBLE_TYPE: 8,
	hiveserver2pb.TTypeId_DECIMAL_TYPE: 3, hiveserver2pb.TTypeId_STRING_TYPE: 12, hiveserver2pb.TTypeId_VARCHAR_TYPE: 12,
	hiveserver2pb.TTypeId_CHAR_TYPE: 1, hiveserver2pb.TTypeId_BINARY_TYPE: -2, hiveserver2pb.TTypeId_DATE_TYPE: 91, hiveserver2pb.TTypeId_TIMESTAMP_TYPE: 93,
	hiveserver2pb.TTypeId_ARRAY_TYPE: 2003, hiveserver2pb.TTypeId_MAP_TYPE: 2000, hiveserver2pb.TTypeId_STRUCT_TYPE: 2002, hiveserver2pb.TTypeId_NULL_TYPE: 0,
}

const jdbcOther = 1111

func jdbcType(t arrow.DataType) int32 {
	if code, ok := jdbcTypes[typeOf(t, hiveserver2pb.TProtocolVersion_V11)]; ok {
		return code
	}
	return jdbcOther
}

// sizes returns COLUMN_SIZE, DECIMAL_DIGITS and NUM_PREC_RADIX of a type; nil where it has none.
func sizes(t arrow.DataType) (size, scale, radix any) {
	if n, behind, ok := metadata.Digits(t); ok {
		size = int32(n)
		if datatype.IsNumeric(t) {
			scale, radix = int32(behind), int32(10)
		}
	} else if datatype.IsText(t) || datatype.Equal(t, datatype.Binary) {
		size = int32(math.MaxInt32)
	}
	return size, scale, radix
}

// listedBatch is the number of rows at which a list of columns begins a new batch, so that fetched rows can be freed.
const listedBatch = 4000

func (c *client) getColumns(_ context.Context, req *hiveserver2pb.TPatternReq) *hiveserver2pb.TOperationResp {
	return c.list(req.SessionHandle, hiveserver2pb.TOperationType_GET_COLUMNS,
		"TABLE_CAT TABLE_SCHEM TABLE_NAME COLUMN_NAME DATA_TYPE# TYPE_NAME COLUMN_SIZE# BUFFER_LENGTH# DECIMAL_DIGITS# NUM_PREC_RADIX# NULLABLE# REMARKS "+
			"COLUMN_DEF SQL_DATA_TYPE# SQL_DATETIME_SUB# CHAR_OCTET_LENGTH# ORDINAL_POSITION# IS_NULLABLE SCOPE_CATALOG SCOPE_SCHEMA SCOPE_TABLE "+
			"SOURCE_DATA_TYPE% IS_AUTO_INCREMENT",
		func(o *operation, b *array.RecordBuilder) error {
			return o.eachTable(req.SchemaName, req.Name, func(t *catalog.Table) {
				for i, column := range t.AllColumns() {
					if !matches(req.ColumnName, column.Name) {
						continue
					}
					size, scale, radix := sizes(column.Type)
					metadata.AddRow(b, "", t.Database, strings.ToLower(t.Name), column.Name, jdbcType(column.Type), strings.ToUpper(datatype.Name(column.Type)), size, nil, scale, radix,
						int32(1), redact.Text(column.Comment), nil, nil, nil, nil, int32(i+1), "YES", nil, nil, nil, nil, "NO")
				}
				if b.Field(0).Len() >= listedBatch {
					o.rows = append(o.rows, b.NewRecord())
				}
			})
		})
}

func (c *client) getTypeInfo(_ context.Context, req *hiveserver2pb.TSessionReq) *hiveserver2pb.TOperationResp {
	return c.list(req.SessionHandle, hiveserver2pb.TOperationType_GET_TYPE_INFO,
		"TYPE_NAME DATA_TYPE# PRECISION# LITERAL_PREFIX LITERAL_SUFFIX CREATE_PARAMS NULLABLE% CASE_SENSITIVE? SEARCHABLE% UNSIGNED_ATTRIBUTE? "+
			"FIXED_PREC_SCALE? AUTO_INCREMENT? LOCAL_TYPE_NAME MINIMUM_SCALE% MAXIMUM_SCALE% SQL_DATA_TYPE# SQL_DATETIME_SUB# NUM_PREC_RADIX#",
		func(_ *operation, b *array.RecordBuilder) error {
			for _, known := range metadata.Types() {
				t := known.Type
				size, _, radix := sizes(t)
				name, _, _ := strings.Cut(strings.ToUpper(datatype.Name(t)), "(")
				name, _, _ = strings.Cut(name, "<")
				var quote any
				if datatype.IsText(t) || datatype.Equal(t, datatype.Date) || datatype.Equal(t, datatype.Timestamp) {
					quote = "'"
				}
				scale := int16(0)
				if datatype.IsDecimal(t) {
					scale = datatype.MaxPrecision
				}
				searchable := int16(3)
				if datatype.IsNested(t) {
					searchable = 0
				}
				metadata.AddRow(b, name, jdbcType(t), size, quote, quote, nil, int16(1), datatype.IsText(t), searchable, !datatype.IsNumeric(t), false, false, nil,
					int16(0), scale, nil, nil, radix)
			}
			return nil
		})
}

func (c *client) getFunctions(_ context.Context, req *hiveserver2pb.TPatternReq) *hiveserver2pb.TOperationResp {
	return c.list(req.SessionHandle, hiveserver2pb.TOperationType_GET_FUNCTIONS, "FUNCTION_CAT FUNCTION_SCHEM FUNCTION_NAME REMARKS FUNCTION_TYPE# SPECIFIC_NAME",
		func(_ *operation, b *array.RecordBuilder) error {
			for f := range funcs.Docs() {
				for _, name := range append([]string{f.Name}, f.Aliases...) {
					kind := int32(1) // gives no table
					if f.Kind == "table" {
						kind = 2
					}
					if matches(req.Name, name) && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") == "" { // no operator
						metadata.AddRow(b, "", "", name, f.Text, kind, name)
					}
				}
			}
			return nil
		})
}

func (c *client) getPrimaryKeys(_ context.Context, req *hiveserver2pb.TSessionReq) *hiveserver2pb.TOperationResp {
	return c.list(req.SessionHandle, hiveserver2pb.TOperationType_UNKNOWN, "TABLE_CAT TABLE_SCHEM TABLE_NAME COLUMN_NAME KEY_SEQ# PK_NAME", noRows)
}

func (c *client) getCrossReference(_ context.Context, req *hiveserver2pb.TSessionReq) *hiveserver2pb.TOperationResp {
	return c.list(req.SessionHandle, hiveserver2pb.TOperationType_UNKNOWN,
		"PKTABLE_CAT PKTABLE_SCHEM PKTABLE_NAME PKCOLUMN_NAME FKTABLE_CAT FKTABLE_SCHEM FKTABLE_NAME FKCOLUMN_NAME KEY_SEQ# UPDATE_RULE# DELETE_RULE# "+
			"FK_NAME PK_NAME DEFERRABILITY%", noRows)
}
