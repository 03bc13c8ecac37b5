// Package engine creates an engine in this process: stores and handlers, the catalog, a coordinator, and limits for memory. It has the flags that
// all commands with an engine share.
//
// Read Flags first, then Flags.Open.
package engine

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"time"
	_ "time/tzdata" // a static binary knows all time zones

	"github.com/spf13/pflag"
	"golang.org/x/term"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/metastore"
	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/cluster/handover"
	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cmd/internal/report"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/cache"
	"github.com/winnowdb/winnow/connectors/endpoint"
	"github.com/winnowdb/winnow/connectors/gsheets"
	"github.com/winnowdb/winnow/connectors/hdfs"
	"github.com/winnowdb/winnow/connectors/kerberos"
	"github.com/winnowdb/winnow/connectors/local"
	"github.com/winnowdb/winnow/connectors/s3"
	"github.com/winnowdb/winnow/connectors/saved"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/connectors/textsheet"
	"github.com/winnowdb/winnow/connectors/xlsx"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/planner/rights"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/timezone"
)

// connectorSet returns all stores and handlers of winnow. copies and guard may be nil. roots are those of local.Store.
func connectorSet(m *sys.Machine, copies *cache.Cache, guard *endpoint.Guard, roots []string, login *kerberos.Login) *connectors.Set {
	files := local.New(m)
	files.Roots = roots
	objects := s3.New(s3.Config{Cache: copies}, m)
	sheets := gsheets.New(gsheets.Config{}, m)
	set := &connectors.Set{Stores: map[string]connectors.Store{
		"": files, "file": files,
		"s3": objects, "s3a": objects, "s3n": objects,
		"hdfs": hdfs.New(hdfs.Config{Foreign: guard.Dial(m.Dial), Login: login}, m),
	}}
	set.Handlers = map[string]connectors.Handler{
		"xlsx": xlsx.New(set, m), "csv": textsheet.CSV(set, m), "html": textsheet.HTML(set, m), "gsheet": sheets, "sheets": sheets,
		"saved": saved.Handler{Fault: m.Fault},
		"com.bizo.hive.gdata.gdatastoragehandler": sheets,
	}
	return set
}

// Flags are the flags of every command that runs queries.
type Flags struct {
	flags          *pflag.FlagSet // that they are registered in
	Warehouse      string         // folder of the catalog and of managed tables
	Memory         string         // of a query, such as 512MiB; "": by the machine
	SpillDir       string
	TimeZone       string
	Dialect        string
	AllowTransform []string // commands that SELECT TRANSFORM may run; "*": any
	Slots          int      // tasks that run at once
	Cache          CacheFlags
	Metastore      string // addresses of a metastore, or a hive-site.xml with them; "": none
	MetastoreOnly  bool   // its databases are all that there are
	Kerberos       kerberos.Config
	Engine         string // value of winnow.engine in new sessions; "": the default
	elsewhere      elsewhere
}

// Register adds the flags to fs.
func (f *Flags) Register(fs *pflag.FlagSet) {
	f.RegisterWarehouse(fs)
	fs.StringVar(&f.Memory, "memory", os.Getenv("WINNOW_MEMORY"), "memory of a query in one process before it spills (default: half of what there is beyond 256MiB, at most 4GiB)")
	fs.StringVar(&f.SpillDir, "spill-dir", os.Getenv("WINNOW_SPILL_DIR"), "folder for spilled rows (default: the system's)")
	f.Cache.register(fs)
	fs.StringVar(&f.Metastore, "metastore", os.Getenv("WINNOW_METASTORE"),
		"metastore whose tables are hive.db.table: thrift://HOST:PORT of Hive, several separated by commas, a hive-site.xml with them, or glue://REGION of AWS")
	fs.BoolVar(&f.MetastoreOnly, "metastore-only", false, "the databases of --metastore are all that there are, under their own names")
	fs.StringVar(&f.Kerberos.Keytab, "kerberos-keytab", os.Getenv("WINNOW_KERBEROS_KEYTAB"), "file with the keys to log in to HDFS and Hive with (default: the tickets of kinit)")
	fs.StringVar(&f.Kerberos.Principal, "kerberos-principal", os.Getenv("WINNOW_KERBEROS_PRINCIPAL"), "who logs in with --kerberos-keytab: USER@REALM (default: the only one in it)")
	fs.StringVar(&f.Engine, "engine", os.Getenv("WINNOW_ENGINE"),
		"where queries run: local or cluster (winnow itself), trino, spark, hive, athena, or auto: in one of these if they read much (default: local)")
	f.elsewhere.register(fs)
	fs.StringVar(&f.TimeZone, "time-zone", "", "time zone of sessions (default: $TZ, else UTC)")
	fs.StringVar(&f.Dialect, "dialect", os.Getenv("WINNOW_DIALECT"), "SQL dialect of sessions: hive or athena (default: hive)")
	fs.StringSliceVar(&f.AllowTransform, "allow-transform", nil, "commands that select transform may run; * for any")
	fs.Lookup("allow-transform").NoOptDefVal = "*"
	fs.IntVar(&f.Slots, "slots", runtime.NumCPU(), "tasks that run at once in this process")
}

// Env returns the value of an environment variable, or def if it is not set.
func Env(key, def string) string {
	if v, ok := os.LookupEnv(key); ok {
		return v
	}
	return def
}

// Zone returns the time zone of --time-zone, else of TZ, else UTC.
func (f *Flags) Zone() (*time.Location, error) {
	name := f.TimeZone
	if name == "" {
		name = os.Getenv("TZ")
	}
	if name == "" {
		return time.UTC, nil
	}
	z, err := timezone.Load(name)
	if err != nil {
		return nil, diag.Errorf(diag.Config, "no time zone %q", name).WithHint("write a region such as Europe/Berlin, or UTC")
	}
	return z, nil
}

// Host checks the spill folder and returns the host.
func (f *Flags) Host() (*sys.Machine, error) {
	if f.SpillDir != "" {
		if st, err := os.Stat(f.SpillDir); err != nil || !st.IsDir() {
			return nil, diag.Errorf(diag.Config, "--spill-dir %q is not a folder", f.SpillDir)
		}
	}
	return sys.Host(f.SpillDir), nil
}

// base returns the parts that all tasks of this process share.
func (f *Flags) base(m *sys.Machine, set *connectors.Set, kept *cache.Cache) op.Env {
	return op.Env{
		Mem: vec.UninitializedAllocator{}, Machine: m, Set: set, BatchRows: 16 << 10, AllowTransform: f.AllowTransform,
		CPUSlots: &op.CPUSlots{}, Memory: op.NewBudget(QueriesMemory()), Cache: kept,
	}
}

// Engine is a coordinator with its catalog, connectors and limits.
type Engine struct {
	Coord   *coord.Coordinator
	Base    op.Env // what all tasks of this process share
	Machine *sys.Machine
	Set     *connectors.Set
	Reports *report.Runner
	Catalog *store.Store

	Warehouse string // its folder, absolute
}

// Cluster describes the other nodes of an engine, and the users of its server. The zero value is an engine of its own.
type Cluster struct {
	Members  member.Members
	Runner   func(dispatch.InProcess) dispatch.Runner
	Exchange string // address at which other nodes fetch the outputs of stages

	Running, Queued int // most statements that run, and that wait; 0: the coordinator's defaults
	History         *history.Log
	Ended           func(*history.Statement) // called after each statement

	Rights func() *rights.Policy // nil: nobody logs in
	Paths  []string              // that statements may name; nil: any
	Audit  coord.Audit           // nil: none
	Quota  coord.Quota

	Receivers, Locations *endpoint.Guard // rules for the hosts of webhooks and of locations; nil: any host
}

// Open returns an engine. version is shown to clients.
func (f *Flags) Open(version string, cl Cluster) (*Engine, error) {
	m, err := f.Host()
	if err != nil {
		return nil, err
	}
	zone, err := f.Zone()
	if err != nil {
		return nil, err
	}
	if f.Dialect != "" && settings.Dialect.Check("--dialect", f.Dialect) != nil {
		return nil, diag.Errorf(diag.Config, "--dialect is hive or athena, not %q", f.Dialect)
	}
	bytes, err := f.QueryBytes()
	if err != nil {
		return nil, err
	}
	warehouse, err := f.Folder()
	if err != nil {
		return nil, err
	}
	kept, err := f.Cache.Open(m.Now)
	if err != nil {
		return nil, err
	}
	var copies *cache.Cache
	if f.Cache.Dir != "" {
		copies = kept
	}
	source, err := store.Open(warehouse, m)
	if err != nil {
		return nil, err
	}
	login := kerberos.New(f.Kerberos, m.Now)
	var tables catalog.Warehouse = source
	attached := ""
	if f.Metastore != "" || f.MetastoreOnly {
		if tables, err = f.attach(source, m, login); err != nil {
			return nil, err
		}
		if !f.MetastoreOnly {
			attached = metastore.Catalog
		}
	}
	var roots []string
	if cl.Paths != nil {
		roots = append([]string{warehouse}, cl.Paths...)
	}
	e := &Engine{Warehouse: warehouse, Catalog: source, Machine: m, Set: connectorSet(m, copies, cl.Locations, roots, login)}
	e.Base = f.base(m, e.Set, kept)
	engines, err := f.elsewhere.open(m, version)
	if err != nil {
		return nil, err
	}
	if engines != nil {
		e.Set.Handlers[handover.Handler] = engines
	}
	here := dispatch.InProcess{Base: e.Base}
	cfg := coord.Config{
		Set: e.Set, Source: tables, Catalog: attached, Warehouse: warehouse, Machine: m, MemoryBytes: bytes, Memory: e.Base.Memory, Version: version, Zone: zone, Dialect: f.Dialect,
		Engine: f.Engine, Engines: engines, Cache: kept,
		AllowTransform: len(f.AllowTransform) > 0, Runner: here,
		Rights: cl.Rights, Paths: cl.Paths, Audit: cl.Audit, Quota: cl.Quota, Running: cl.Running, Queued: cl.Queued, History: cl.History, Ended: cl.Ended,
		Members: member.Fixed{{Name: "here", Slots: max(1, f.Slots)}},
	}
	if on, _ := f.Cache.enabled(); !on { // Cache.Open has checked the flag
		cfg.AnswerBytes = -1
	}
	if cl.Members != nil {
		cfg.Members, cfg.Runner, cfg.ExchangeAddress = cl.Members, cl.Runner(here), cl.Exchange
	}
	senders, err := report.SendersFromEnv(m.Dial)
	if err != nil {
		return nil, err
	}
	senders.Guard = cl.Receivers
	cfg.Schedules, cfg.CheckReceiver = source, senders.CheckReceiver
	e.Coord = coord.New(cfg)
	e.Reports = &report.Runner{
		Schedules: source, Coord: e.Coord, Senders: senders, Now: m.Now, Log: NewLog(os.Stderr),
		Folder: filepath.ToSlash(filepath.Join(warehouse, ".reports")), Attach: e.attachment,
	}
	return e, nil
}

// attachment returns a file with saved rows, written by the handler of tables of that kind.
func (e *Engine) attachment(ctx context.Context, kind, path string) ([]byte, error) {
	rows, err := e.Set.Handlers["saved"].Read(ctx, map[string]string{"path": path})
	if err != nil {
		return nil, err
	}
	defer rows.Release()
	handler, err := e.Set.Handler(kind)
	if err != nil {
		return nil, err
	}
	file := path + "." + kind
	_, err = handler.Append(ctx, map[string]string{"location": file}, connectors.Run{}, rows)
	b, unread := os.ReadFile(filepath.FromSlash(file))
	return b, errors.Join(err, unread, os.RemoveAll(filepath.FromSlash(file)))
}

// ReadPipes lets statements read named pipes and standard input. It is for an engine without other nodes and clients. taken says what else reads
// standard input; "" if nothing does.
func (e *Engine) ReadPipes(taken string) {
	e.Set.Stores[""].(*local.Store).Pipes = &local.Pipes{Stdin: func() (io.Reader, error) {
		const hint = "write it as in: cat a.csv | winnow sql -e 'select * from stdin'"
		switch {
		case term.IsTerminal(int(os.Stdin.Fd())):
			return nil, diag.Errorf(diag.NotFound, "standard input is a terminal, not data").WithHint(hint)
		case taken != "":
			return nil, diag.Errorf(diag.Conflict, "standard input has %s, so it cannot have data too", taken).WithHint(hint)
		}
		return os.Stdin, nil
	}}
}

// Connect opens a connection for the user of this process.
func (e *Engine) Connect() *coord.Conn { return e.Coord.Connect(UserName()) }

// UserName returns the name of the user of this process.
func UserName() string { return cmp.Or(os.Getenv("USER"), "winnow") }

// Close closes a connection and drops its temporary tables even when ctx has ended.
func Close(c *coord.Conn) error { return c.Close(context.Background()) }
