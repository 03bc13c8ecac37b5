package metastore

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// ddlTime is the parameter in which Hive keeps the time of the last change, in seconds since 1970.
const ddlTime = "transient_lastDdlTime"

// AlterTable uses ddlTime as the version of the table. Hive 4 compares it in its transaction; older versions ignore
// the request to do so.
func (h hive) AlterTable(ctx context.Context, db, name string, edit func(*hmspb.Table) error) error {
	t, err := h.Table(ctx, db, name)
	if err != nil {
		return err
	}
	version := t.Parameters[ddlTime]
	if err := edit(t); err != nil {
		return err
	}
	options := map[string]string{"DO_NOT_UPDATE_STATS": "true"} // else the metastore lists the files
	if last, err := strconv.ParseInt(version, 10, 64); err == nil {
		t.Parameters[ddlTime] = strconv.FormatInt(max(h.machine.Now().Unix(), last+1), 10)
		options["expected_parameter_key"] = ddlTime
		options["expected_parameter_value"] = version
	}
	err = h.change(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
		return m.AlterTableWithEnvironmentContext(ctx, db, name, t, &hmspb.EnvironmentContext{Properties: options})
	})
	if err != nil && strings.Contains(err.Error(), "The table has been modified") { // it has no exception of its own
		return diag.Errorf(diag.Conflict, "%s", messageOf(err))
	}
	return err
}

func (h hive) AlterPartitions(
	ctx context.Context, t *hmspb.Table, names []string, edit func(*hmspb.Partition) error,
) error {
	for page := range slices.Chunk(names, addPage) {
		parts, err := h.Partitions(ctx, t, page)
		if err != nil {
			return err
		}
		var altered []*hmspb.Partition
		for _, p := range parts {
			values := p.Values
			if err := edit(p); err != nil {
				return err
			}
			delete(p.Parameters, ddlTime) // the metastore sets it
			if slices.Equal(values, p.Values) {
				altered = append(altered, p)
				continue
			}
			err := h.change(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
				return m.RenamePartition(ctx, t.DbName, t.TableName, values, p)
			})
			if err != nil {
				return err
			}
		}
		if len(altered) == 0 {
			continue
		}
		err = h.change(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
			return m.AlterPartitions(ctx, t.DbName, t.TableName, altered)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (h hive) AlterDatabase(ctx context.Context, name string, edit func(*hmspb.Database) error) error {
	var db *hmspb.Database
	fetch := func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) (err error) {
		db, err = m.GetDatabase(ctx, name)
		return err
	}
	if err := h.read(ctx, fetch); err != nil {
		return err
	}
	location := db.GetLocationUri()
	if err := edit(db); err != nil {
		return err
	}
	err := h.change(ctx, func(ctx context.Context, m *hmspb.ThriftHiveMetastoreClient) error {
		return m.AlterDatabase(ctx, name, db)
	})
	if err != nil || db.GetLocationUri() == location {
		return err
	}
	if err := h.read(ctx, fetch); err != nil {
		return err
	}
	if db.GetLocationUri() == location {
		return diag.Errorf(diag.Unsupported, "the metastore has ignored the new location of database %s", name).
			WithHint("ALTER DATABASE … SET LOCATION needs Hive 3 or later")
	}
	return nil
}
