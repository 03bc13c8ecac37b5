package metastore

import (
	"context"
	"crypto/tls"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors/client/kerberos"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
	"github.com/winnowdb/winnow/proto/progress"
)

// addPage is how many partitions are added by one call. Such a call takes several seconds on a small metastore.
const addPage = 250

// readable is the set of client capabilities that is sent to the metastore, so that it returns the definition of any table. The function refused checks
// separately whether winnow can read the rows.
var readable = hmspb.ClientCapabilities{Values: []hmspb.ClientCapability{hmspb.ClientCapability_INSERT_ONLY_TABLES}}

// hive implements Service for a Hive 2, 3 or 4 metastore.
type hive struct{ *client }

// HiveConfig holds the address of a Hive metastore and the identity used to connect to it.
type HiveConfig struct {
	URIs     string // such as thrift://a:9083,thrift://b:9083
	User     string // the user as whom the metastore creates folders, or who authenticates
	Login    bool   // authenticate with Password, using SASL PLAIN
	Password string
	TLS      *tls.Config   // nil: no TLS
	Stall    time.Duration // how long the first attempt of a read may take; 0 is 20 s

	Kerberos  *kerberos.Login // authenticates with SASL GSSAPI; nil: no Kerberos
	Principal string          // of the metastore, such as hive/_HOST@EXAMPLE.COM, with Kerberos
}

// Hive returns a Service for a Hive metastore. It does not connect yet.
func Hive(cfg HiveConfig, m *sys.Machine) (Service, error) {
	at, err := servers(cfg.URIs)
	if err != nil {
		return nil, err
	}
	return hive{newClient(at, cfg, m)}, nil
}

// read makes a read-only metastore call.
func (h hive) read(ctx context.Context, do func(context.Context, *hmspb.ThriftHiveMetastoreClient) error) error {
	return h.call(ctx, true, do)
}

func (h hive) change(ctx context.Context, do func(context.Context, *hmspb.ThriftHiveMetastoreClient) error) error {
	return h.call(ctx, false, do)
}

func (h hive) Databases(ctx context.Context) ([]*hmspb.Database, error) {
	var names []string
	err := h.read(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) (err error) {
		names, err = m.GetAllDatabases(ctx)
		return err
	})
	if err != nil {
		return nil, err
	}
	found := make([]*hmspb.Database, len(names))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(mostConnections / 2)
	for i, name := range names {
		g.Go(func() error {
			err := h.read(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) (err error) {
				found[i], err = m.GetDatabase(ctx, name)
				if _, gone := err.(*hmspb.NoSuchObjectException); err != nil && !gone && answered(err) {
					found[i], err = &hmspb.Database{Name: name}, nil // permission to list the databases does not imply permission to read each one
				}
				return err
			})
			if isNone(err) { // dropped meanwhile
				return nil
			}
			return err
		})
	}
	return found, g.Wait()
}

func (h hive) TableNames(ctx context.Context, db string) (names []string, err error) {
	err = h.read(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
		names, err = m.GetAllTables(ctx, db)
		return err
	})
	return names, err
}

func (h hive) Table(ctx context.Context, db, name string) (*hmspb.Table, error) {
	t, err := either(ctx, h.client, true, "get_table_req",
		func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) (*hmspb.Table, error) {
			r, err := m.GetTableReq(ctx, &hmspb.GetTableRequest{DbName: db, TblName: name, Capabilities: &readable})
			if err != nil {
				return nil, err
			}
			return r.Table, nil
		},
		func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) (*hmspb.Table, error) {
			return m.GetTable(ctx, db, name)
		})
	if err == nil && t == nil {
		err = diag.Errorf(diag.Protocol, "the response of the metastore contains no definition of %s.%s", db, name)
	}
	return t, err
}

func (h hive) Tables(ctx context.Context, db string, names []string) ([]*hmspb.Table, error) {
	return either(ctx, h.client, true, "get_table_objects_by_name_req",
		func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) ([]*hmspb.Table, error) {
			r, err := m.GetTableObjectsByNameReq(ctx, &hmspb.GetTablesRequest{DbName: db, TblNames: names, Capabilities: &readable})
			if err != nil {
				return nil, err
			}
			return r.Tables, nil
		},
		func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) ([]*hmspb.Table, error) {
			return m.GetTableObjectsByName(ctx, db, names)
		})
}

func (h hive) PartitionNames(ctx context.Context, t *hmspb.Table) (names []string, err error) {
	err = h.read(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
		names, err = m.GetPartitionNames(ctx, t.DbName, t.TableName, -1)
		return err
	})
	return names, err
}

func (h hive) Partitions(ctx context.Context, t *hmspb.Table, names []string) ([]*hmspb.Partition, error) {
	return either(ctx, h.client, true, "get_partitions_by_names_req",
		func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) ([]*hmspb.Partition, error) {
			r, err := m.GetPartitionsByNamesReq(ctx, &hmspb.GetPartitionsByNamesRequest{DbName: t.DbName, TblName: t.TableName, Names: names})
			if err != nil {
				return nil, err
			}
			return r.Partitions, nil
		},
		func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) ([]*hmspb.Partition, error) {
			return m.GetPartitionsByNames(ctx, t.DbName, t.TableName, names)
		})
}

func (h hive) CreateDatabase(ctx context.Context, db *hmspb.Database) error {
	return h.change(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error { return m.CreateDatabase(ctx, db) })
}

func (h hive) DropDatabase(ctx context.Context, name string, cascade bool) error {
	return h.change(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
		return m.DropDatabase(ctx, name, false, cascade)
	})
}

func (h hive) CreateTable(ctx context.Context, t *hmspb.Table) error {
	return h.change(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error { return m.CreateTable(ctx, t) })
}

func (h hive) DropTable(ctx context.Context, db, name string) error {
	return h.change(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
		return m.DropTable(ctx, db, name, false)
	})
}

func (h hive) AddPartitions(ctx context.Context, t *hmspb.Table, parts []*hmspb.Partition, ifNotExists bool) (added []*hmspb.Partition, err error) {
	for page := range slices.Chunk(parts, addPage) {
		req := &hmspb.AddPartitionsRequest{DbName: t.DbName, TblName: t.TableName, IfNotExists: ifNotExists, Parts: page}
		err := h.change(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
			r, err := m.AddPartitionsReq(ctx, req)
			if err == nil {
				added = append(added, r.Partitions...)
			}
			return err
		})
		if err != nil {
			return added, err
		}
		progress.FromContext(ctx).PartitionsSent(len(page))
	}
	return added, nil
}

func (h hive) DropPartitions(ctx context.Context, t *hmspb.Table, names []string) error {
	for page := range slices.Chunk(names, partitionsPage) {
		req := &hmspb.DropPartitionsRequest{
			DbName: t.DbName, TblName: t.TableName, Parts: &hmspb.RequestPartsSpec{Names: page},
			DeleteData: new(bool), IfExists: new(true), NeedResult_: new(bool),
		}
		err := h.change(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
			_, err := m.DropPartitionsReq(ctx, req)
			return err
		})
		if err != nil && !isNone(err) {
			return err
		}
		progress.FromContext(ctx).PartitionsSent(len(page))
	}
	return nil
}
