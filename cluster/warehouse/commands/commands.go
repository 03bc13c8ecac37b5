package commands

import (
	"cmp"
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/pinned"
	"github.com/winnowdb/winnow/cluster/files/skipping"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Host gives a command access to the statement that runs it.
type Host interface {
	// Env returns the environment in which the names of the statement are resolved.
	Env(ctx context.Context) (*ddl.Env, error)
	// Snapshot returns the catalog as the statement sees it. Its files are not removed before Release.
	Snapshot(ctx context.Context) (*catalog.Snapshot, error)
	// Release drops the snapshot. The next call of Snapshot returns the newest one.
	Release()
	// Offload returns the plan for the rows of a query, which another engine may compute.
	Offload(ctx context.Context, query logical.Node) (logical.Node, error)
	// HoldNamed gives up the files of the tables that st does not name, at the risk of an ErrStale before it runs.
	HoldNamed(ctx context.Context, env *bind.Env, st ast.Statement) error
	// WillRun declares the remaining plans of the statement, which then keeps only their files from being removed.
	WillRun(ctx context.Context, next logical.Node, later ...logical.Node) error
	// WillRead is like WillRun, for a statement that reads only at or below the given locations.
	WillRead(ctx context.Context, locations ...string) error
	// PinFolders makes all plans from now on list files through the result.
	PinFolders() *pinned.Folders
	// Execute runs a plan and calls each with its batches.
	Execute(ctx context.Context, plan logical.Node, each func(arrow.Record)) error
	// ExecuteSplits is like Execute for a plan with one scan, which has a task for each of the splits.
	ExecuteSplits(ctx context.Context, plan logical.Node, splits []*winnowpb.Split, each func(arrow.Record)) error
	// NoteLackOfFiles tells the check of a scheduled run if the tables of a plan have no files.
	NoteLackOfFiles(ctx context.Context, plan logical.Node)
	// HasOtherWorkers reports whether tasks can run outside this process.
	HasOtherWorkers() bool
	// BuildStatistics builds statistics from the result of query for the files of t that lack them, and returns a description of the work done.
	BuildStatistics(
		ctx context.Context, t *catalog.Table, a skipping.Analysis, allFiles bool, query func() (logical.Node, error),
	) (string, error)
	// CheckSample makes ANALYZE find the keys that the sample of t lacks. It reports whether all columns must be read.
	CheckSample(ctx context.Context, t *catalog.Table) (bool, error)
	// HasIndex reports whether the statistics of t go to a shared index.
	HasIndex(t *catalog.Table) bool
	// MayRestart reports whether the statement starts again if it returns err before it has had an effect.
	MayRestart(err error) bool
	// SparedRows returns the number of bad records that the scans of DELETE have left out so far.
	SparedRows() int64
	// StrayFiles reports whether repeated tasks of the last plan of Execute may have left files that it has not listed.
	StrayFiles() bool
	// Quietly calls f, and drops the warnings that it causes.
	Quietly(f func() error) error
	// Warn adds a warning for the user.
	Warn(w warning.Warning)
	// Refusal returns an error if strict mode does not accept the warnings so far.
	Refusal() error
	// VisibleWarnings returns the warnings so far, as the user may see them.
	VisibleWarnings() warning.List
}

// Statement is one running command.
type Statement struct {
	Host
	Set       *connectors.Set
	Source    catalog.Warehouse
	Trash     *trash.Trash
	Inferred  sample.Cache
	Session   *funcs.Session
	ID        string
	Meter     *meter.Meter         // also counts the cleanup, which outlives the context of the statement
	NextRun   func() *winnowpb.Run // identifies the next INSERT into a table with a storage handler
	Scheduled *Scheduled           // nil unless the statement is a run of a scheduled query

	Files []string // the data files that it has committed

	Rows    int64 // written so far
	Handed  bool  // a handler has received rows, which an error cannot undo
	Changed bool  // a change has taken effect, or may have although it reported an error

	env   *ddl.Env  // set by Run
	read  []string  // folders that its queries read; see NoteRead
	lost  error     // the cause of a failure; see transaction.loss
	saved []saved   // rows of a scheduled run that the commit delivers
	added []written // the new files of all its transactions

	searched []*logical.Scan // the scans in which DELETE has sought rows, with their partitions

	onlyRows    bool // Rows counts all that it does; see Empty
	sharesFiles bool // workers may check and copy its files

	pins  *pinned.Folders // nil unless mayRewrite
	tag   string          // of the catalog, once a write has begun; the snapshot of an empty warehouse has none
	later []logical.Node  // the queries of a multi-table INSERT after the present one

	inferred   bool             // set by likeFile
	onlyPath   bool             // set by likeFile, for catalog.Table.OnlyPath
	asInferred *ast.CreateTable // set by likeFile, for catalog.Table.Inferred
	opened     any              // likewise, for catalog.Table.Opened
}

// Outcome is the result of a command.
type Outcome struct {
	Rows   int64  // the row count that is reported to clients
	Text   string // what the command has found or done; may be empty
	Column string // name of the only column, which has a row for each of Lines; "": there are no rows
	Lines  []string
}

// Run runs st.
func (s *Statement) Run(ctx context.Context, st ast.Statement) (out Outcome, err error) {
	if create, ok := st.(*ast.CreateTable); ok && create.As == nil && create.LikeFile != nil {
		if format := create.LikeFile.Format; !format.Given() || serde.ColumnarOfKeyword(format.Name) != nil {
			if st, err = s.likeFile(ctx, create); err != nil {
				return out, err
			}
		}
	}
	s.saved, s.added, s.lost, s.searched = nil, nil, nil, nil
	defer func() {
		if err != nil && ctx.Err() == nil {
			err = cmp.Or(s.lost, err)
		}
	}()
	if s.mayRewrite(st) {
		s.pins = s.PinFolders()
	}
	if s.env, err = s.Env(ctx); err != nil {
		return out, err
	}
	if err := s.checkTableFormat(st); err != nil {
		return out, err
	}
	if err := CheckWritable(s.env.Bind, st); err != nil {
		return out, err
	}
	if err := s.completeTables(ctx, st); err != nil {
		return out, err
	}
	s.env.WarnIneffective(st)
	s.onlyRows = WritesQuery(st)
	switch st := st.(type) {
	case *ast.Msck:
		return s.repair(ctx, st)
	case *ast.Load:
		return out, s.load(ctx, st)
	case *ast.Unload:
		if st.Copy {
			return Outcome{}, s.copyTo(ctx, st)
		}
		return out, s.unload(ctx, st)
	case *ast.Truncate:
		err = s.truncate(ctx, st)
	case *ast.Delete:
		return s.delete(ctx, st)
	case *ast.Undelete:
		return s.undelete(ctx, st)
	case *ast.AlterTable:
		if a, ok := st.Action.(*ast.Compact); ok && a.Kind == "" {
			return s.concatenate(ctx, st)
		}
		err = s.define(ctx, st)
	case *ast.Insert, *ast.MultiInsert:
		err = s.insertAll(ctx, st)
	default:
		err = s.define(ctx, st)
	}
	return Outcome{Rows: s.Rows}, err
}

// RepairColumn is the name of the column in which MSCK lists what it has found.
const RepairColumn = "result"

// warnCleanUp reports a cleanup error as a warning, if err is not nil. The next statement that writes retries the cleanup.
func (s *Statement) warnCleanUp(err error) {
	if err != nil {
		s.Warn(warning.CleanUp.New("clean up: " + err.Error()))
	}
}
