package querytest

import (
	"context"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/metastore"
	"github.com/winnowdb/winnow/catalog/metastore/metastoretest"
	"github.com/winnowdb/winnow/cluster/instance/ddlexport"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/coord/coordtest"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// service is a metastore with the same tables in each database. It records the calls about tables.
type service struct {
	metastore.Service
	tables int

	mu    sync.Mutex
	calls []string
}

func (s *service) Databases(context.Context) ([]*hmspb.Database, error) {
	return []*hmspb.Database{{Name: "a"}, {Name: "b"}, {Name: "denied"}, {Name: "throttled"}}, nil
}

func (s *service) call(db, what string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls = append(s.calls, db+"."+what)
	if len(db) > 1 {
		return diag.Errorf(diag.Kind(strings.ToUpper(db)), "refused")
	}
	return nil
}

func (s *service) TableNames(_ context.Context, db string) (names []string, err error) {
	for i := range s.tables {
		names = append(names, fmt.Sprint("t_", i))
	}
	return names, s.call(db, "names")
}

func tableOf(db, name string) *hmspb.Table {
	var columns []string
	for i := range 50 {
		columns = append(columns, fmt.Sprintf("c%d int", i))
	}
	return metastoretest.Text(db, name, "/none", columns, nil)
}

func (s *service) Table(_ context.Context, db, name string) (*hmspb.Table, error) {
	return tableOf(db, name), s.call(db, name)
}

func (s *service) Tables(_ context.Context, db string, names []string) (all []*hmspb.Table, err error) {
	for _, name := range names {
		all = append(all, tableOf(db, name))
	}
	return all, s.call(db, "*")
}

// retrying is a service whose calls for the database b are throttled until end is closed.
type retrying struct {
	*service
	end <-chan struct{}
}

func (r retrying) TableNames(ctx context.Context, db string) ([]string, error) {
	if db == "b" {
		<-r.end
	}
	return r.service.TableNames(ctx, db)
}

func (retrying) Throttled(db string) error {
	if db == "b" {
		return diag.Errorf(diag.Throttled, "refused")
	}
	return nil
}

func connect(t *testing.T, s metastore.Service, only bool, change ...func(*coord.Config)) *coord.Conn {
	c, _ := coordtest.New(t, append(change, func(cfg *coord.Config) {
		cfg.MemoryBytes = 8 << 20
		accept := func(*catalog.Table) error { return nil }
		cfg.Source = metastore.New(cfg.Source, metastore.Config{Service: s, Machine: cfg.Machine, Only: only, Check: accept})
		if !only {
			cfg.Catalog = metastore.Catalog
		}
	})...)
	conn := c.Connect("ann")
	conn.Session.Option(settings.Dialect.Key, "athena")
	return conn
}

func runWithWarnings(t *testing.T, conn *coord.Conn, sql string) (string, warning.List) {
	t.Helper()
	rows, sum, err := enginetest.Rows(conn, sql)
	if err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	return strings.Join(strings.Fields(rows), " "), sum.Stats.WarningList()
}

func TestFiltersChooseWhatIsFetched(t *testing.T) {
	const tables = "select count(*) from information_schema.tables where "
	for _, c := range []struct{ sql, rows, calls string }{
		{tables + "table_schema = 'a' and table_name = 't_1'", "1", "a.t_1"},
		{tables + "table_schema in ('a', 'b') and table_name in ('t_1', 'T_1')", "2", "a.t_1 b.t_1"},
		{tables + "upper(table_schema) = 'A' and table_name like 't_1'", "1", "a.names a.t_1"},
		{tables + "table_schema = 'a' and table_name = 't_1' or table_schema = 'b' and table_name = 't_2'", "2",
			"a.names a.t_1 b.names b.t_2"},
		{tables + "table_catalog = 'other'", "0", ""},
		{"execute immediate '" + tables + "table_schema = ? and table_name = ?' using 'b', 't_3'", "1", "b.t_3"},
		{`select count(*) from system.jdbc.columns where table_schem like 'a' escape '\' and table_name like 't\_1' escape '\'`,
			"50", "a.t_1"},
		{"select count(*) from information_schema.tables join information_schema.columns using (table_schema, table_name) " +
			"where table_schema = 'a' and table_name = 't_1'", "50", "a.t_1"},
		{"select count(*) from system.metadata.table_comments where schema_name = 'b' and table_name = 't_0'", "1", "b.t_0"},
		{"select count(*) from information_schema.schemata", "5", ""},
	} {
		s := &service{tables: 5}
		rows, warnings := runWithWarnings(t, connect(t, s, true), c.sql)
		slices.Sort(s.calls)
		if calls := strings.Join(s.calls, " "); rows != c.rows || calls != c.calls || len(warnings) > 0 {
			t.Errorf("%s: %s with the calls %q and %v, want %s with %q", c.sql, rows, calls, warnings, c.rows, c.calls)
		}
	}
}

func TestRulesFetchNoOtherDefinitions(t *testing.T) {
	rules, err := privileges.ParseRules([]byte(`{"tables": [{"schema": "a", "table": "t_3", "privileges": ["SELECT"]},
		{"schema": "denied", "privileges": ["SELECT"]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	s, policy := &service{tables: 5}, &privileges.Policy{Rules: rules}
	conn := connect(t, s, true, func(cfg *coord.Config) { cfg.Rights = func() *privileges.Policy { return policy } })
	rows, _ := runWithWarnings(t, conn, "select table_name from information_schema.tables where table_schema = 'a' and table_name like 't_3'")
	if calls := strings.Join(s.calls, " "); rows != "t_3" || calls != "a.names a.t_3" {
		t.Errorf("one table: %s with the calls %s", rows, calls)
	}
	// The cast fails for every hidden name.
	rows, warnings := runWithWarnings(t, conn, "select table_name from information_schema.tables "+
		"where cast(replace(table_name, 't_3', '1') as int) = 1")
	if rows != "t_3" || len(warnings) != 1 {
		t.Errorf("all tables: %s with %v", rows, warnings)
	}
}

func TestLargeListingBesideRefusedDatabases(t *testing.T) {
	s := &service{tables: 500}
	conn := connect(t, s, true)
	for _, c := range [][2]string{
		{"select count(*) from information_schema.tables where table_name like '%7'", "100"},
		{"select count(*) from information_schema.tables where table_name = 't_1'", "2"},
		{"select count(*), max(column_name), max(type_name) from system.jdbc.columns", "50000 c9 integer"},
	} {
		rows, warnings := runWithWarnings(t, conn, c[0])
		if strings.ReplaceAll(rows, "| ", "") != c[1] || len(warnings) != 2 || warnings[0].Code != warning.NotListed {
			t.Errorf("%s: %s with %v, want %s and a warning for two databases", c[0], rows, warnings, c[1])
		}
	}
	if len(s.calls) > 60 {
		t.Errorf("the definitions were not fetched in pages: %q", s.calls)
	}
}

func TestNamesOfAnAttachedCatalog(t *testing.T) {
	conn := connect(t, &service{tables: 1}, false)
	conn.Session.Option(settings.CatalogName.Key, "hive")
	for where, want := range map[string]string{
		"table_cat = 'hive'":     "hive/a hive/b",
		"table_schem = 'a'":      "hive/a",
		"table_schem = 'hive.a'": "winnow/hive.a",
		"true":                   "winnow/hive.a winnow/hive.b",
	} {
		if got, _ := runWithWarnings(t, conn, "select table_cat || '/' || table_schem from system.jdbc.tables where "+where); got != want {
			t.Errorf("%s: %s, want %s", where, got, want)
		}
	}
}

// countedStore counts the folders that are listed.
type countedStore struct {
	connectors.Store
	listed atomic.Int64
}

func (s *countedStore) ListDir(ctx context.Context, folder string) iter.Seq2[connectors.Object, error] {
	s.listed.Add(1)
	return s.Store.(connectors.DirLister).ListDir(ctx, folder)
}

func TestPartitionsArePruned(t *testing.T) {
	dir := t.TempDir()
	folders := []string{"y=2019/m=1", "y=2020/m=07/d=9", "y=__HIVE_DEFAULT_PARTITION__/m=1/d=1"}
	for i := range 5 * 12 * 2 {
		folders = append(folders, fmt.Sprintf("y=%d/m=%d/d=%d", 2020+i/24, 1+i/2%12, 1+i%2))
	}
	for _, folder := range folders {
		if err := os.MkdirAll(filepath.Join(dir, folder), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	store := &countedStore{}
	c, _ := coordtest.New(t, func(cfg *coord.Config) {
		cfg.Set.View = func(of connectors.Store, location string) connectors.Store {
			if strings.HasPrefix(location, dir) {
				return store
			}
			return of
		}
		store.Store = cfg.Set.Stores[""]
	})
	conn := c.Connect("ann")
	runWithWarnings(t, conn, "create external table t (a int) partitioned by (y int, m int, d string) location '"+dir+"'")
	runWithWarnings(t, conn, "create table whole as select * from `t$partitions`")
	for sql, most := range map[string]int64{
		"select * from %s order by y desc nulls last, m desc, d desc limit 1": 3,
		"select * from %s order by y desc nulls first, m, d limit 3 offset 1": 9,
		"select * from %s order by y nulls last, m, d limit 1":                20, // the first folder has no partition
		"select * from %s where y = 2020 and m = 7 order by d desc limit 1":   4,
		"select * from %s where d = '9' order by y desc limit 1":              200,
		"select * from %s order by d desc, y, m limit 1":                      71,
		"select * from %s order by -m, y, d limit 1":                          71,
		"select * from %s where y = 2021 and m > 10 order by m, d":            4,
		"select * from %s limit 2 offset 3":                                   11,
		"select max(y) from %s":                                               3,
		"select min(y), max(y) from %s":                                       71,
		"select count(*) from %s p join whole w on p.y = w.y where p.m = 2":   13,
	} {
		want, _ := runWithWarnings(t, conn, fmt.Sprintf(sql, "whole"))
		store.listed.Store(0)
		got, _ := runWithWarnings(t, conn, fmt.Sprintf(sql, "`t$partitions`"))
		if listed := store.listed.Load(); got != want || listed > most || listed == 0 {
			t.Errorf("%s: %s with %d listings, want %s with at most %d", sql, got, listed, want, most)
		}
	}
}

func TestProjectedPartitionsHaveFolders(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "n=3"), 0o700); err != nil {
		t.Fatal(err)
	}
	conn := enginetest.Connect(t, t.TempDir())
	runWithWarnings(t, conn, "create external table t (a int) partitioned by (n int) location '"+dir+"' tblproperties "+
		"('projection.enabled'='true', 'projection.n.type'='integer', 'projection.n.range'='1,99')")
	for clause, want := range map[string]string{"where n = 3": "3", "where n = 4": "", "order by n desc limit 1": "3"} {
		if got, _ := runWithWarnings(t, conn, "select n from `t$partitions` "+clause); got != want {
			t.Errorf("%s: %q, want %q", clause, got, want)
		}
	}
}

func TestListingDoesNotWaitForRetries(t *testing.T) {
	rules, err := privileges.ParseRules([]byte(`{"tables": [{"schema": "a|b|denied", "table": "t_3", "privileges": ["SELECT"]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	s, policy := retrying{&service{tables: 5}, t.Context().Done()}, &privileges.Policy{Rules: rules}
	conn := connect(t, s, true, func(cfg *coord.Config) { cfg.Rights = func() *privileges.Policy { return policy } })
	if rows, _ := runWithWarnings(t, conn, "show tables in a like 't_3'"); rows != "t_3" || slices.Contains(s.calls, "a.t_0") {
		t.Errorf("one table: %s with the calls %s", rows, s.calls)
	}
	rows, warnings := runWithWarnings(t, conn, "select table_schema from information_schema.tables")
	if rows != "a" || len(warnings) != 2 {
		t.Errorf("%s with %v, want a and warnings for b and denied", rows, warnings)
	}
}

func TestExportBesideRefusedDatabases(t *testing.T) {
	conn := connect(t, &service{tables: 1}, true)
	for other, want := range map[string]diag.Kind{"b": diag.KindOf(nil), "denied": diag.Denied, "denied.t_0": diag.Denied} {
		if err := ddlexport.Tables(t.Context(), conn, "hive", []string{"a", other}, io.Discard); diag.KindOf(err) != want {
			t.Errorf("%s: %v, want %q", other, err, want)
		}
	}
}
