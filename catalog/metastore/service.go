package metastore

import (
	"context"
	"errors"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// ErrNone is returned by a Service when the requested object does not exist.
var ErrNone = errors.New("not found in the metastore")

// Service is a remote catalog: a Hive metastore, or another catalog with the same kinds of definitions. It caches nothing; Source does.
//
// Database names are the service's own, without the Catalog prefix. Errors are ErrNone or a *diag.Error: Exists if the object already exists,
// Unavailable if the service does not respond.
type Service interface {
	Databases(ctx context.Context) ([]*hmspb.Database, error)
	TableNames(ctx context.Context, db string) ([]string, error)
	Table(ctx context.Context, db, name string) (*hmspb.Table, error)
	// Tables returns the definitions of the tables in names in few calls, omitting tables that no longer exist. It may return other tables of db too.
	Tables(ctx context.Context, db string, names []string) ([]*hmspb.Table, error)
	// PartitionNames returns the names of all partitions, in any order. They have the same form as in paths: day=2024-01-01/hour=7.
	PartitionNames(ctx context.Context, t *hmspb.Table) ([]string, error)
	// Partitions returns the named partitions, at most partitionsPage, omitting any that no longer exist.
	Partitions(ctx context.Context, t *hmspb.Table, names []string) ([]*hmspb.Partition, error)

	CreateDatabase(ctx context.Context, db *hmspb.Database) error
	// DropDatabase refuses a database with tables, unless cascade is set.
	DropDatabase(ctx context.Context, name string, cascade bool) error
	CreateTable(ctx context.Context, t *hmspb.Table) error
	// DropTable and DropPartitions leave all files where they are.
	DropTable(ctx context.Context, db, name string) error
	// AddPartitions returns the partitions that it has added, even if it also returns an error. With ifNotExists it skips existing partitions.
	AddPartitions(ctx context.Context, t *hmspb.Table, parts []*hmspb.Partition, ifNotExists bool) ([]*hmspb.Partition, error)
	// DropPartitions skips partitions that no longer exist.
	DropPartitions(ctx context.Context, t *hmspb.Table, names []string) error

	// The Alter methods fetch the current definition, let edit change it in place, and store it together with all fields
	// that winnow does not know. A column keeps those in its field Unknown. If the service detects that the definition
	// has changed in between, the error is Conflict.
	AlterDatabase(ctx context.Context, name string, edit func(*hmspb.Database) error) error
	AlterTable(ctx context.Context, db, name string, edit func(*hmspb.Table) error) error
	// AlterPartitions skips partitions that no longer exist. After an error, some may have been altered.
	AlterPartitions(ctx context.Context, t *hmspb.Table, names []string, edit func(*hmspb.Partition) error) error
}

// Selector is a Service that can find partitions by conditions, so that a query need not wait for the full list of names.
type Selector interface {
	// Select returns the partitions that satisfy the conditions, and possibly others. ok is false if it cannot filter by any of the conditions.
	Select(ctx context.Context, t *hmspb.Table, conditions []catalog.KeyCondition) (found []*hmspb.Partition, ok bool, err error)
}

// isNone reports whether err means that the requested object does not exist in the metastore.
func isNone(err error) bool { return errors.Is(err, ErrNone) }

// Retrier is a Service that retries throttled calls for longer than a listing of many databases should wait.
type Retrier interface {
	// Throttled implements catalog.Database.Throttled.
	Throttled(db string) error
}
