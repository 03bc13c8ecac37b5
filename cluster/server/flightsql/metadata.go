package flightsql

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/flight"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql/schema_ref"
	"github.com/apache/arrow/go/v15/arrow/memory"
	grpcmd "google.golang.org/grpc/metadata"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/server/metadata"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/values/stdarrow"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// catalogName is the one catalog that clients see.
const catalogName = "winnow"

// describe returns the FlightInfo of a metadata command.
func describe(desc *flight.FlightDescriptor, schema *arrow.Schema) (*flight.FlightInfo, error) {
	return info(desc, schema, -1, desc.Cmd), nil
}

// sendRows sends the rows in b, in types that clients support.
func sendRows(b *array.RecordBuilder) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	defer b.Release()
	rec := b.NewRecord()
	defer rec.Release()
	parts := splitRecord(rec)
	out := make(chan flight.StreamChunk, len(parts))
	for _, part := range parts {
		out <- flight.StreamChunk{Data: part}
	}
	close(out)
	return b.Schema(), out, nil
}

// GetFlightInfoCatalogs returns the FlightInfo for the list of catalogs.
func (s *server) GetFlightInfoCatalogs(_ context.Context, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	return describe(desc, schema_ref.Catalogs)
}

// DoGetCatalogs lists the one catalog.
func (s *server) DoGetCatalogs(context.Context) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema_ref.Catalogs)
	metadata.AddRow(b, catalogName)
	return sendRows(b)
}

// GetFlightInfoSchemas returns the FlightInfo for the list of databases.
func (s *server) GetFlightInfoSchemas(_ context.Context, _ flightsql.GetDBSchemas, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	return describe(desc, schema_ref.DBSchemas)
}

// DoGetDBSchemas lists the databases.
func (s *server) DoGetDBSchemas(ctx context.Context, cmd flightsql.GetDBSchemas) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	snap, err := s.session(ctx).conn.Snapshot(ctx)
	if err != nil {
		return nil, nil, wire.Status(err)
	}
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema_ref.DBSchemas)
	for _, name := range slices.Sorted(maps.Keys(snap.Databases)) {
		if inCatalog(cmd.GetCatalog()) && metadata.Matches(cmd.GetDBSchemaFilterPattern(), name) {
			metadata.AddRow(b, catalogName, name)
		}
	}
	return sendRows(b)
}

// GetFlightInfoTables returns the FlightInfo for the list of tables.
func (s *server) GetFlightInfoTables(_ context.Context, cmd flightsql.GetTables, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	if cmd.GetIncludeSchema() {
		return describe(desc, schema_ref.TablesWithIncludedSchema)
	}
	return describe(desc, schema_ref.Tables)
}

// DoGetTables lists tables and views, with their columns if they are requested.
func (s *server) DoGetTables(ctx context.Context, cmd flightsql.GetTables) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	snap, err := s.session(ctx).conn.Snapshot(ctx)
	if err != nil {
		return nil, nil, wire.Status(err)
	}
	if err := snap.List(); err != nil {
		return nil, nil, wire.Status(err)
	}
	schema := schema_ref.Tables
	if cmd.GetIncludeSchema() {
		schema = schema_ref.TablesWithIncludedSchema
	}
	names := !cmd.GetIncludeSchema() && byADBC(ctx)
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	for _, db := range slices.Sorted(maps.Keys(snap.Databases)) {
		if !inCatalog(cmd.GetCatalog()) || !metadata.Matches(cmd.GetDBSchemaFilterPattern(), db) {
			continue
		}
		for t := range snap.Databases[db].Tables.All() {
			name, kind := strings.ToLower(t.Name), metadata.TableType(t)
			if !metadata.Matches(cmd.GetTableNameFilterPattern(), name) || !metadata.WantedType(cmd.GetTableTypes(), kind) {
				continue
			}
			if names {
				kind = strings.ToLower(kind)
			}
			row := []any{catalogName, db, name, kind}
			if cmd.GetIncludeSchema() {
				row = append(row, flight.SerializeSchema(tableSchema(t), memory.DefaultAllocator))
			}
			metadata.AddRow(b, row...)
		}
	}
	return sendRows(b)
}

// byADBC reports whether the caller is the ADBC driver. SQLAlchemy uses that driver to list tables without their columns and expects the table type
// "table", whereas JDBC tools expect "TABLE".
func byADBC(ctx context.Context) bool {
	md, _ := grpcmd.FromIncomingContext(ctx) // nil has no values
	return slices.ContainsFunc(md.Get("user-agent"), func(agent string) bool { return strings.Contains(agent, "ADBC") })
}

// remarksKey is the key of the field metadata that holds a column's comment.
const remarksKey = "ARROW:FLIGHT:SQL:REMARKS"

// tableSchema returns a table's columns with the metadata that JDBC and ODBC read.
func tableSchema(t *catalog.Table) *arrow.Schema {
	var fields []arrow.Field
	for _, c := range t.AllColumns() {
		more := []string{flightsql.CatalogNameKey, catalogName, flightsql.SchemaNameKey, t.Database, flightsql.TableNameKey, t.Name}
		if c.Comment != "" {
			more = append(more, remarksKey, redact.Text(c.Comment))
		}
		fields = append(fields, arrow.Field{Name: c.Name, Type: stdarrow.Type(c.Type), Nullable: true, Metadata: metadata.Column(c.Type, more...)})
	}
	return arrow.NewSchema(fields, nil)
}

// GetFlightInfoTableTypes returns the FlightInfo for the list of table types.
func (s *server) GetFlightInfoTableTypes(_ context.Context, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	return describe(desc, schema_ref.TableTypes)
}

// DoGetTableTypes lists the kinds of tables.
func (s *server) DoGetTableTypes(context.Context) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema_ref.TableTypes)
	metadata.AddRow(b, metadata.Table)
	metadata.AddRow(b, metadata.View)
	return sendRows(b)
}

// Text tables have no keys: these lists are empty.

// GetFlightInfoPrimaryKeys returns the FlightInfo for an empty list of keys.
func (s *server) GetFlightInfoPrimaryKeys(_ context.Context, _ flightsql.TableRef, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	return describe(desc, schema_ref.PrimaryKeys)
}

// DoGetPrimaryKeys returns an empty list of keys.
func (s *server) DoGetPrimaryKeys(context.Context, flightsql.TableRef) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return sendRows(array.NewRecordBuilder(memory.DefaultAllocator, schema_ref.PrimaryKeys))
}

// GetFlightInfoImportedKeys returns the FlightInfo for an empty list of keys.
func (s *server) GetFlightInfoImportedKeys(_ context.Context, _ flightsql.TableRef, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	return describe(desc, schema_ref.ImportedKeys)
}

// DoGetImportedKeys returns an empty list of keys.
func (s *server) DoGetImportedKeys(context.Context, flightsql.TableRef) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return sendRows(array.NewRecordBuilder(memory.DefaultAllocator, schema_ref.ImportedKeys))
}

// GetFlightInfoExportedKeys returns the FlightInfo for an empty list of keys.
func (s *server) GetFlightInfoExportedKeys(_ context.Context, _ flightsql.TableRef, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	return describe(desc, schema_ref.ExportedKeys)
}

// DoGetExportedKeys returns an empty list of keys.
func (s *server) DoGetExportedKeys(context.Context, flightsql.TableRef) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return sendRows(array.NewRecordBuilder(memory.DefaultAllocator, schema_ref.ExportedKeys))
}

// GetFlightInfoCrossReference returns the FlightInfo for an empty list of keys.
func (s *server) GetFlightInfoCrossReference(_ context.Context, _ flightsql.CrossTableRef, desc *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	return describe(desc, schema_ref.CrossReference)
}

// DoGetCrossReference returns an empty list of keys.
func (s *server) DoGetCrossReference(context.Context, flightsql.CrossTableRef) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return sendRows(array.NewRecordBuilder(memory.DefaultAllocator, schema_ref.CrossReference))
}

func inCatalog(c *string) bool { return c == nil || *c == "" || *c == catalogName }
