package metastore

import (
	"context"
	"errors"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// ErrNone is the error of a Service that does not have what was asked for.
var ErrNone = errors.New("not found in the metastore")

// Service is a catalog elsewhere: a metastore of Hive, or another one with the same kinds of definitions. It keeps nothing; Source does.
//
// Names of databases are the service's own, without Catalog. Errors are ErrNone or a *diag.Error: Exists for what is there already, Unavailable
// if there is no answer.
type Service interface {
	Databases(ctx context.Context) ([]*hmspb.Database, error)
	TableNames(ctx context.Context, db string) ([]string, error)
	Table(ctx context.Context, db, name string) (*hmspb.Table, error)
	// Tables returns the definitions of the tables in names by few calls, without those that are gone. It may return other tables of db too.
	Tables(ctx context.Context, db string, names []string) ([]*hmspb.Table, error)
	// PartitionNames returns the names of all partitions, in any order. They are as in paths: day=2024-01-01/hour=7.
	PartitionNames(ctx context.Context, t *hmspb.Table) ([]string, error)
	// Partitions returns the partitions with the names, at most partitionsPage, without those that are gone.
	Partitions(ctx context.Context, t *hmspb.Table, names []string) ([]*hmspb.Partition, error)

	CreateDatabase(ctx context.Context, db *hmspb.Database) error
	// DropDatabase refuses a database with tables, unless cascade is set.
	DropDatabase(ctx context.Context, name string, cascade bool) error
	CreateTable(ctx context.Context, t *hmspb.Table) error
	// DropTable and DropPartitions leave all files where they are.
	DropTable(ctx context.Context, db, name string) error
	// AddPartitions returns the partitions that it has added, also together with an error. With ifNotExists it skips those that are there.
	AddPartitions(ctx context.Context, t *hmspb.Table, parts []*hmspb.Partition, ifNotExists bool) ([]*hmspb.Partition, error)
	// DropPartitions skips partitions that are gone.
	DropPartitions(ctx context.Context, t *hmspb.Table, names []string) error
}

// Selector is a Service that can find partitions by conditions, so that nobody waits for the names of all.
type Selector interface {
	// Select returns the partitions that fulfil the conditions, and maybe others. ok is false if it cannot go by any of them.
	Select(ctx context.Context, t *hmspb.Table, conditions []catalog.KeyCondition) (found []*hmspb.Partition, ok bool, err error)
}

// isNone reports whether err says that the metastore does not have what was asked for.
func isNone(err error) bool { return errors.Is(err, ErrNone) }
