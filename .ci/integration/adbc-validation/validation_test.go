// Package validation runs the validation suite of Arrow's ADBC, with its Flight SQL driver, against the winnow server at
// $WINNOW_FLIGHT (HOST:PORT).
package validation

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/apache/arrow-adbc/go/adbc"
	"github.com/apache/arrow-adbc/go/adbc/driver/flightsql"
	"github.com/apache/arrow-adbc/go/adbc/validation"
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/stretchr/testify/suite"
)

// winnow tells the suite what is true of winnow.
type winnow struct{}

func (winnow) SetupDriver(*testing.T) adbc.Driver {
	return flightsql.NewDriver(memory.DefaultAllocator)
}

func (winnow) TearDownDriver(*testing.T, adbc.Driver) {}

func (w winnow) DatabaseOptions() map[string]string {
	return map[string]string{adbc.OptionKeyURI: "grpc+tcp://" + os.Getenv("WINNOW_FLIGHT")}
}

func (w winnow) Alloc() memory.Allocator                     { return memory.DefaultAllocator }
func (w winnow) BindParameter(int) string                    { return "?" }
func (w winnow) Catalog() string                             { return "winnow" }
func (w winnow) DBSchema() string                            { return "default" }
func (w winnow) SupportsBulkIngest(string) bool              { return true }
func (w winnow) SupportsConcurrentStatements() bool          { return true }
func (w winnow) SupportsCurrentCatalogSchema() bool          { return true }
func (w winnow) SupportsDynamicParameterBinding() bool       { return true }
func (w winnow) SupportsErrorIngestIncompatibleSchema() bool { return true }
func (w winnow) SupportsExecuteSchema() bool                 { return true }
func (w winnow) SupportsGetParameterSchema() bool            { return true }
func (w winnow) SupportsGetSetOptions() bool                 { return true }
func (w winnow) SupportsPartitionedData() bool               { return true }
func (w winnow) SupportsStatistics() bool                    { return false }
func (w winnow) SupportsTransactions() bool                  { return false }

func (w winnow) GetMetadata(code adbc.InfoCode) any {
	return map[adbc.InfoCode]any{
		adbc.InfoDriverName:         "ADBC Flight SQL Driver - Go",
		adbc.InfoDriverVersion:      "(unknown or development build)",
		adbc.InfoDriverArrowVersion: "v" + arrow.PkgVersion,
		adbc.InfoDriverADBCVersion:  adbc.AdbcVersion1_1_0,
		adbc.InfoVendorName:         "winnow",
		adbc.InfoVendorVersion:      os.Getenv("WINNOW_VERSION"),
		adbc.InfoVendorArrowVersion: "15.0.2",
	}[code]
}

// connect calls f with a connection of its own.
func (w winnow) connect(f func(adbc.Connection) error) (err error) {
	ctx := context.Background()
	db, err := flightsql.NewDriver(memory.DefaultAllocator).NewDatabase(w.DatabaseOptions())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	connection, err := db.Open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, connection.Close()) }()
	return f(connection)
}

func (w winnow) CreateSampleTable(name string, rows arrow.RecordBatch) error {
	return w.ingest(name, adbc.OptionValueIngestModeReplace, rows)
}

func (w winnow) ingest(name, mode string, rows arrow.RecordBatch) error {
	return w.connect(func(connection adbc.Connection) (err error) {
		s, err := connection.NewStatement()
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, s.Close()) }()
		if err := s.SetOption(adbc.OptionKeyIngestTargetTable, name); err != nil {
			return err
		}
		if err := s.SetOption(adbc.OptionKeyIngestMode, mode); err != nil {
			return err
		}
		if err := s.Bind(context.Background(), rows); err != nil {
			return err
		}
		_, err = s.ExecuteUpdate(context.Background())
		return err
	})
}

func (w winnow) SampleTableSchemaMetadata(table string, t arrow.DataType) arrow.Metadata {
	const key = "ARROW:FLIGHT:SQL:"
	all := map[string]string{
		key + "CATALOG_NAME": "winnow", key + "SCHEMA_NAME": "default", key + "TABLE_NAME": table,
		key + "IS_AUTO_INCREMENT": "0", key + "IS_READ_ONLY": "0", key + "IS_SEARCHABLE": "1",
	}
	if t.ID() == arrow.STRING {
		all[key+"TYPE_NAME"], all["winnow.type"], all[key+"IS_CASE_SENSITIVE"] = "string", "string", "1"
	} else {
		all[key+"TYPE_NAME"], all["winnow.type"], all[key+"PRECISION"], all[key+"SCALE"] = "bigint", "bigint", "19", "0"
	}
	return arrow.MetadataFrom(all)
}

func (w winnow) DropTable(connection adbc.Connection, name string) (err error) {
	s, err := connection.NewStatement()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := s.SetSqlQuery("drop table if exists " + name); err != nil {
		return err
	}
	_, err = s.ExecuteUpdate(context.Background())
	return err
}

// reuses is winnow with statements that can be used again after a bulk write, as the suite does. Those of the driver hold the rows
// that were bound and refuse the next query because of them, before any server hears of it.
type reuses struct{ winnow }

type (
	driver     struct{ adbc.Driver }
	database   struct{ adbc.Database }
	connection struct{ adbc.Connection }
	statement  struct {
		adbc.Statement
		adbc.StatementExecuteSchema
	}
)

func (r reuses) SetupDriver(t *testing.T) adbc.Driver { return driver{r.winnow.SetupDriver(t)} }

func (d driver) NewDatabase(options map[string]string) (adbc.Database, error) {
	db, err := d.Driver.NewDatabase(options)
	return database{db}, err
}

func (d database) Open(ctx context.Context) (adbc.Connection, error) {
	c, err := d.Database.Open(ctx)
	return connection{c}, err
}

func (c connection) NewStatement() (adbc.Statement, error) {
	s, err := c.Connection.NewStatement()
	if err != nil {
		return nil, err
	}
	return statement{s, s.(adbc.StatementExecuteSchema)}, nil
}

func (s statement) SetSqlQuery(sql string) error {
	if err := s.Statement.SetSqlQuery(sql); err != nil {
		return err
	}
	return s.Bind(context.Background(), nil)
}

func TestValidation(t *testing.T) {
	if os.Getenv("WINNOW_FLIGHT") == "" {
		t.Fatal("WINNOW_FLIGHT is not set: the HOST:PORT of a winnow server")
	}
	suite.Run(t, &validation.DatabaseTests{Quirks: winnow{}})
	suite.Run(t, &validation.ConnectionTests{Quirks: winnow{}})
	suite.Run(t, &validation.StatementTests{Quirks: reuses{}})
}

// TestIngestErrors is instead of two parts of the suite that no Flight SQL server can pass, or should: one wants an SQLSTATE,
// which the driver never reads; the other wants an internal error where a table exists already.
func TestIngestErrors(t *testing.T) {
	rows, _, err := array.RecordFromJSON(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{{Name: "n", Type: arrow.PrimitiveTypes.Int64}}, nil),
		strings.NewReader(`[{"n": 1}]`))
	if err != nil {
		t.Fatal(err)
	}
	wide, _, err := array.RecordFromJSON(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{
		{Name: "n", Type: arrow.PrimitiveTypes.Int64}, {Name: "other", Type: arrow.PrimitiveTypes.Int64}}, nil), strings.NewReader(`[{"n": 1, "other": 2}]`))
	if err != nil {
		t.Fatal(err)
	}
	w := winnow{}
	if err := w.ingest("there", adbc.OptionValueIngestModeReplace, rows); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		table, mode string
		rows        arrow.RecordBatch
		want        adbc.Status
	}{
		{"nowhere", adbc.OptionValueIngestModeAppend, rows, adbc.StatusNotFound},
		{"there", adbc.OptionValueIngestModeCreate, rows, adbc.StatusAlreadyExists},
		{"there", adbc.OptionValueIngestModeAppend, wide, adbc.StatusNotFound},
	} {
		var got adbc.Error
		if err := w.ingest(tt.table, tt.mode, tt.rows); !errors.As(err, &got) || got.Code != tt.want {
			t.Errorf("%s %s: %v, want %s", tt.mode, tt.table, err, tt.want)
		}
	}
}
