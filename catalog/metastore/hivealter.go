package metastore

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// ddlTime is the parameter in which Hive keeps the time of the last change, in seconds since 1970.
const ddlTime = "transient_lastDdlTime"

// AlterTable uses ddlTime as the version of the table. Hive 4 compares it in its transaction; older versions ignore
// the request to do so, and are left to confirm.
func (h hive) AlterTable(ctx context.Context, db, name string, edit func(*hmspb.Table) error) error {
	begun := time.Now()
	t, err := h.Table(ctx, db, name)
	if err != nil {
		return err
	}
	version, before := t.Parameters[ddlTime], factsOf(t)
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
	if err != nil {
		return err
	}
	time.Sleep(min(2*time.Since(begun), mostSettling))
	return h.confirm(ctx, t, before)
}

// mostSettling limits the wait for the updates of other clients that have read a table before it was altered.
const mostSettling = 2 * time.Second

// confirm returns an error if another client has overwritten t, which was just stored, from its earlier definition.
func (h hive) confirm(ctx context.Context, t *hmspb.Table, before map[string]bool) error {
	now, err := h.Table(ctx, t.DbName, t.TableName)
	if err == nil && overwritten(before, factsOf(t), factsOf(now)) { // a failed read does not undo the update
		return diag.Errorf(diag.Conflict, "a concurrent update of %s.%s has replaced this one", t.DbName, t.TableName)
	}
	return nil
}

// overwritten reports whether now has changes since before, but none of those in written.
func overwritten(before, written, now map[string]bool) bool {
	for _, facts := range []map[string]bool{before, written} {
		for fact := range facts {
			if before[fact] != written[fact] && now[fact] == written[fact] {
				return false
			}
		}
	}
	return !maps.Equal(before, written) && !maps.Equal(before, now)
}

// factsOf returns the parts of a definition that statements change, as a set.
func factsOf(t *hmspb.Table) map[string]bool {
	facts := map[string]bool{}
	add := func(words ...string) { facts[strings.Join(words, "\x00")] = true }
	add("owner", t.GetOwner())
	add("query", t.GetViewOriginalText())
	params := maps.Clone(t.Parameters)
	delete(params, ddlTime)
	dropStatistics(params)
	for key, value := range params {
		add("property", key, value)
	}
	if t.Sd == nil || t.Sd.SerdeInfo == nil {
		return facts
	}
	add("location", t.Sd.GetLocation())
	add("format", t.Sd.GetInputFormat(), t.Sd.SerdeInfo.SerializationLib)
	for key, value := range t.Sd.SerdeInfo.Parameters {
		add("serde", key, value)
	}
	for _, c := range slices.Concat(t.Sd.Cols, t.PartitionKeys) {
		add("column", c.Name, c.Type, c.GetComment())
	}
	return facts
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
