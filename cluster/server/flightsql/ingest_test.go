package flightsql

import (
	"errors"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/flight"
	"github.com/apache/arrow/go/v15/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v15/arrow/ipc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/flightpb"
)

// upload replaces the table t by rows.
func upload(t *testing.T, c *flightsql.Client, rows arrow.Record) error {
	t.Helper()
	packed, err := anypb.New(&flightpb.CommandStatementIngest{
		Table: "t", TableDefinitionOptions: &flightpb.CommandStatementIngest_TableDefinitionOptions{
			IfExists: flightpb.CommandStatementIngest_TableDefinitionOptions_TABLE_EXISTS_OPTION_REPLACE,
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	packed.TypeUrl = "type.googleapis.com/arrow.flight.protocol.sql.CommandStatementIngest"
	cmd, err := proto.Marshal(packed)
	if err != nil {
		t.Fatal(err)
	}
	stream, err := c.Client.DoPut(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	w := flight.NewRecordWriter(stream, ipc.WithSchema(rows.Schema()))
	w.SetFlightDescriptor(&flight.FlightDescriptor{Type: flight.DescriptorCMD, Cmd: cmd})
	if err := errors.Join(w.Write(rows), w.Close(), stream.CloseSend()); err != nil {
		t.Fatal(err)
	}
	_, err = stream.Recv()
	return err
}

func TestIngestKeepsNames(t *testing.T) {
	c, _ := connect(t)
	column := func(field string) arrow.Field {
		return arrow.Field{Name: "c", Type: datatype.Struct(arrow.Field{Name: field, Type: datatype.Int}), Nullable: true}
	}
	for _, name := range []string{"user-agent", "User-Agent", "a.b/c `d`", "404", "${system:user.dir}"} {
		value := `{"` + name + `":1}`
		if err := upload(t, c, params(t, `[{"c":`+value+`}]`, column(name))); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		info, err := c.Execute(t.Context(), "select c from t")
		if got, err := fetch(t.Context(), c, info, err); err != nil || got != strings.ToLower(value)+"\n" {
			t.Errorf("%s: got %s, %v", name, got, err)
		}
	}
	err := upload(t, c, params(t, `[{"c":null}]`, column("a\x00")))
	if err == nil || !strings.Contains(err.Error(), "SQL cannot express") {
		t.Errorf("a name with NUL: %v", err)
	}
	twins := datatype.Struct(arrow.Field{Name: "a", Type: datatype.Int}, arrow.Field{Name: "A", Type: datatype.Int})
	err = upload(t, c, params(t, `[{"c":null}]`, arrow.Field{Name: "c", Type: twins, Nullable: true}))
	if err == nil || !strings.Contains(err.Error(), "differ only in case") {
		t.Errorf("a and A: %v", err)
	}
}
