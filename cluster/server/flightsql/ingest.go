package flightsql

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/flight"
	pb "github.com/apache/arrow/go/v15/arrow/flight/gen/flight"
	"github.com/apache/arrow/go/v15/arrow/ipc"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/stdarrow"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/flightpb"
)

// One statement writes ingestBytes of rows, or 1/ingestPart of --memory if that is less. Larger uploads are first put
// into a temporary table.
const (
	ingestBytes = 64 << 20
	ingestPart  = 32
)

type (
	ingestion struct {
		*session
		table     ast.QName
		columns   []ast.Ident
		types     []arrow.DataType
		temporary bool
	}
)

// ingest atomically writes the rows that a client uploads into the table that cmd names.
func (s *server) ingest(cmd *flightpb.CommandStatementIngest, in *checkedPut) error {
	ctx := in.Context()
	n, err := s.ingestRows(ctx, cmd, in)
	if err != nil {
		return wire.Status(err)
	}
	b, err := proto.Marshal(&pb.DoPutUpdateResult{RecordCount: n})
	if err != nil {
		return wire.Status(err)
	}
	return in.Send(&flight.PutResult{AppMetadata: b})
}

func (s *server) ingestRows(ctx context.Context, cmd *flightpb.CommandStatementIngest, in *checkedPut) (int64, error) {
	if err := admit(ctx); err != nil {
		return 0, err
	}
	if cmd.Temporary && callOf(ctx).bareToken {
		return 0, lostChangeError()
	}
	r, err := flight.NewRecordReader(in, ipc.WithAllocator(memory.DefaultAllocator))
	if err != nil {
		return 0, diag.Errorf(diag.Protocol, "the rows that were sent cannot be read: %w", err)
	}
	defer r.Release()
	w := &ingestion{session: s.session(ctx), temporary: cmd.Temporary}
	exists, err := w.target(ctx, cmd)
	if err != nil {
		return 0, err
	}
	most := budget.Lower(ingestBytes, s.coord.Config().MemoryBytes/ingestPart)
	ctx, done := s.coord.Tracker.WithBudget(ctx)
	defer done()
	held := budget.FromContext(ctx)
	first, more, err := readBatches(r, most, held)
	if err != nil {
		return 0, err
	}
	if first == nil {
		if first, err = noRows(r.Schema()); err != nil {
			return 0, err
		}
	}
	for i, f := range first.Schema().Fields() {
		if err := ast.CheckNames(f.Name, f.Type); err != nil {
			return 0, err
		}
		w.columns = append(w.columns, ast.IdentOf(f.Name))
		w.types = append(w.types, f.Type)
		if f.Type.ID() == arrow.NULL {
			w.types[i] = datatype.String
		}
	}
	if !more {
		return w.write(ctx, cmd, exists, w.placeholders(), first)
	}
	// The temporary table gets the batches; then one statement writes them all.
	stage := *w
	stage.table, stage.temporary = ast.QName{Parts: []ast.Ident{ast.IdentOf("ingest " + handle())}}, true
	defer stage.run(context.WithoutCancel(ctx), &ast.DropTable{Name: stage.table, IfExists: true}, nil)
	if _, err := stage.create(ctx, stage.table, stage.placeholders(), first); err != nil {
		return 0, err
	}
	for more {
		if first, more, err = readBatches(r, most, held); err != nil {
			return 0, err
		}
		if first == nil {
			break
		}
		if _, err := stage.insert(ctx, stage.placeholders(), first); err != nil {
			return 0, err
		}
	}
	staged := &ast.Select{Items: []ast.SelectItem{{Expr: &ast.Star{}}}, From: &ast.Table{Name: stage.table}}
	return w.write(ctx, cmd, exists, staged, nil)
}

// target sets w.table to the destination table of cmd, and reports whether that table exists.
func (w *ingestion) target(ctx context.Context, cmd *flightpb.CommandStatementIngest) (exists bool, err error) {
	if w.catalog(cmd.Catalog) == "" {
		return false, diag.Errorf(diag.Unknown, "no catalog %q", cmd.GetCatalog()).WithHint("the only one is %s", catalogName)
	}
	database := strings.ToLower(cmd.GetSchema())
	if database == "" {
		database = w.conn.Session.Database()
	}
	snap, err := w.conn.Snapshot(ctx)
	if err != nil {
		return false, err
	}
	if snap.Database(database) == nil {
		return false, snap.NoDatabase(database)
	}
	if !ast.Quotable(cmd.Table) {
		return false, diag.Errorf(diag.Syntax, "%q is not a valid table name", cmd.Table)
	}
	w.table = ast.QName{Parts: []ast.Ident{ast.IdentOf(database), ast.IdentOf(cmd.Table)}}
	return snap.Table(database, strings.ToLower(cmd.Table)) != nil, nil
}

// write creates, appends to or replaces the destination table, as the options in cmd specify. The query rows may contain
// parameter placeholders.
func (w *ingestion) write(ctx context.Context, cmd *flightpb.CommandStatementIngest, exists bool, rows *ast.Select, params arrow.Record) (int64, error) {
	want := cmd.GetTableDefinitionOptions()
	switch {
	case !exists && want.GetIfNotExist() == flightpb.CommandStatementIngest_TableDefinitionOptions_TABLE_NOT_EXIST_OPTION_FAIL:
		return 0, diag.Errorf(diag.Unknown, "no table %s", ast.Print(w.table)).WithHint("use the mode create_append to create it")
	case !exists:
		return w.create(ctx, w.table, rows, params)
	case want.GetIfExists() == flightpb.CommandStatementIngest_TableDefinitionOptions_TABLE_EXISTS_OPTION_APPEND:
		return w.insert(ctx, rows, params)
	case want.GetIfExists() == flightpb.CommandStatementIngest_TableDefinitionOptions_TABLE_EXISTS_OPTION_REPLACE:
		// The old table stays until the new one is complete.
		next := ast.QName{Parts: []ast.Ident{w.table.Parts[0], ast.IdentOf("ingest_" + handle())}}
		n, err := w.create(ctx, next, rows, params)
		rename := &ast.AlterTable{Name: next, Action: &ast.RenameTable{To: w.table}}
		for _, st := range []ast.Statement{&ast.DropTable{Name: w.table}, rename} {
			if err == nil {
				_, err = w.run(context.WithoutCancel(ctx), st, nil) // a cancel between the two would leave no table
			}
		}
		return n, err
	}
	return 0, diag.Errorf(diag.Exists, "table %s already exists", ast.Print(w.table)).WithHint("use the mode append or replace to write to an existing table")
}

// placeholders returns a query with one parameter for each column.
func (w *ingestion) placeholders() *ast.Select {
	out := &ast.Select{}
	for i, name := range w.columns {
		value := &ast.Cast{X: &ast.Param{Index: i}, Type: ast.TypeOf(w.types[i])}
		out.Items = append(out.Items, ast.SelectItem{Expr: value, Alias: name})
	}
	return out
}

func (w *ingestion) create(ctx context.Context, table ast.QName, rows *ast.Select, params arrow.Record) (int64, error) {
	return w.run(ctx, &ast.CreateTable{Temporary: w.temporary, Name: table, As: &ast.Query{Body: rows}}, params)
}

func (w *ingestion) insert(ctx context.Context, rows *ast.Select, params arrow.Record) (int64, error) {
	target := ast.InsertTarget{Table: &w.table, Columns: w.columns}
	return w.run(ctx, &ast.Insert{Target: target, Query: &ast.Query{Body: rows}}, params)
}

// run executes st once, passing all rows of params as one batch. It returns the number of rows changed.
func (w *ingestion) run(ctx context.Context, st ast.Statement, params arrow.Record) (int64, error) {
	// The text is for the history. No name in it may be reported as a variable without a value.
	text := strings.ReplaceAll(ast.Print(st), "${", `$\{`)
	out := &outcome{}
	if params != nil {
		_, err := w.execBatch(ctx, text, st, params, out)
		return out.changed, err
	}
	if err := admit(ctx); err != nil {
		return 0, err
	}
	res, err := w.conn.Run(ctx, text, st)
	if err != nil {
		return 0, err
	}
	err = out.take(ctx, &queryRows{ss: w.session, res: res})
	return out.changed, err
}

// readBatches reads batches until there are enough rows for one statement, and concatenates them. It returns nil if no rows are left. The result more
// reports whether further batches may follow. The rows replace the earlier ones in held.
func readBatches(r flight.MessageReader, most int64, held *budget.Budget) (rows arrow.Record, more bool, err error) {
	held.Grow(-held.Used())
	var all []arrow.Record
	for size := int64(0); size < most; {
		rec, err := nextRows(r, held)
		if errors.Is(err, io.EOF) {
			if len(all) == 0 {
				return nil, false, nil
			}
			return vec.ConcatRecords(memory.DefaultAllocator, all), false, nil
		}
		if err != nil {
			return nil, false, err
		}
		all = append(all, rec)
		size += vec.Size(rec)
	}
	return vec.ConcatRecords(memory.DefaultAllocator, all), true, nil
}

// noRows returns an empty batch for a schema that a client has sent, converted to the types of exec/values/datatype.
func noRows(schema *arrow.Schema) (arrow.Record, error) {
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	defer b.Release()
	return stdarrow.Import(b.NewRecord())
}
