package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"

	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/cluster/server/flightsql"
	"github.com/winnowdb/winnow/cluster/server/hiveserver2"
	"github.com/winnowdb/winnow/cluster/server/monitor"
	"github.com/winnowdb/winnow/cluster/server/trino"
	"github.com/winnowdb/winnow/cluster/server/web"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/cluster/worker"
	"github.com/winnowdb/winnow/cmd/internal/engineflags"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// serveFlags are the flags of winnow serve besides the engine's.
type serveFlags struct {
	engine                    engineflags.Flags
	security                  securityFlags
	role, name                string
	host                      string // where to listen, for those of the next line that say nothing
	flight, http, gossip, rpc string
	hive                      string // where to listen for clients of HiveServer2; "": nowhere
	advertise                 advertised
	join                      []string
	config                    string
	printConfig               bool
	readyFile                 string
	drain                     time.Duration
	running, queued           int
	historyDays               int
	names                     []string // by which browsers know the HTTP address
}

func serveCommand() *cobra.Command { return serveCommandOf(&serveFlags{}) }

func serveCommandOf(f *serveFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "run a node of a cluster: coordinator, worker or both",
		Example: "  winnow serve\n" +
			"  winnow serve --role worker --join db1 --listen 0.0.0.0\n" +
			"  winnow serve --config /etc/winnow/winnow.yaml\n" +
			"  winnow serve --flight 127.0.0.1:0 --ready-file node.json",
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s := readSettings(cmd.Flags())
			f.spreadListen(s)
			f.check(s)
			if err := s.err(); err != nil {
				return err
			}
			if f.printConfig {
				return s.print(cmd.OutOrStdout())
			}
			return f.run(cmd.Context())
		},
	}
	fs := cmd.Flags()
	f.engine.Register(fs)
	fs.StringVar(&f.role, "role", member.RoleBoth, "coordinator, worker or both")
	fs.StringVar(&f.name, "name", "", "name of this node, unique in the cluster (default: host and RPC port)")
	fs.StringVar(&f.host, "listen", "", "address for the four ports below that are not given; 0.0.0.0 is all addresses")
	fs.StringVar(&f.flight, "flight", engineflags.Env("WINNOW_FLIGHT", defaultFlight), "Arrow Flight SQL address; 0.0.0.0 listens on all, here and below")
	fs.StringVar(&f.http, "http", engineflags.Env("WINNOW_HTTP", defaultHTTP), "HTTP address: the page, health, figures, running queries, profiles")
	fs.StringVar(&f.hive, "hive-port", "", "port for clients of HiveServer2, such as 10000, where --flight listens; HOST:PORT elsewhere (default: none)")
	fs.StringSliceVar(&f.names, "http-name", nil, "host name by which browsers reach the page, such as a proxy's; may be repeated")
	fs.StringVar(&f.gossip, "gossip", engineflags.Env("WINNOW_GOSSIP", defaultGossip), "gossip address, TCP and UDP")
	fs.StringVar(&f.rpc, "rpc", engineflags.Env("WINNOW_RPC", defaultRPC), "worker RPC address")
	fs.StringSliceVar(&f.join, "join", nil, "gossip addresses of other nodes; names are looked up anew when nodes are missing")
	f.advertise.register(fs)
	f.security.register(fs)
	fs.StringVar(&f.config, "config", "", "YAML file with these flags' names as keys")
	fs.BoolVar(&f.printConfig, "print-config", false, "show each value and where it comes from, and end")
	fs.StringVar(&f.readyFile, "ready-file", "", "write the addresses as JSON here once the node serves")
	fs.IntVar(&f.running, "max-running", 64, "statements that read or write rows at once")
	fs.IntVar(&f.queued, "max-queued", 1000, "statements that may wait for their turn; more are refused")
	fs.IntVar(&f.historyDays, "history-days", 7, "how long sys.queries keeps statements; 0 keeps the latest in memory")
	fs.DurationVar(&f.drain, "drain-timeout", 30*time.Second, "how long SIGTERM waits for tasks under way")
	return cmd
}

// node is a running node.
type node struct {
	flags    *serveFlags
	log      *slog.Logger
	engine   *instance.Engine
	gossip   *member.Gossip
	peers    *worker.Peers
	worker   *worker.Server
	rpc      *grpc.Server
	inside   *grpc.Server // the same services, for this node's own calls
	flight   *grpc.Server
	http     *http.Server
	history  *history.Log // nil on a worker
	metrics  *monitor.Metrics
	traces   *monitor.Traces // nil if they go nowhere
	page     *web.Server     // nil on a worker
	ready    ready
	trino    *trino.Server
	hive     *hiveserver2.Server // nil if there is no --hive-port
	failures chan error
	users    *auth.Users // nil: nobody logs in
	tls      *tls.Config // of Flight SQL and HTTP; nil: none

	stopReports func() // ends the scheduled queries under way, which go on elsewhere
}

// ready is the content of --ready-file.
type ready struct {
	Role   string `json:"role"`
	Name   string `json:"name"`
	Flight string `json:"flight,omitempty"`
	HTTP   string `json:"http,omitempty"`
	Hive   string `json:"hive,omitempty"`
	Gossip string `json:"gossip"`
	RPC    string `json:"rpc"`
}

func (f *serveFlags) run(ctx context.Context) error {
	n := &node{flags: f, log: instance.NewLog(os.Stderr), failures: make(chan error, 4)}
	defer n.close()
	if err := n.start(); err != nil {
		return err
	}
	if err := n.announce(); err != nil {
		return err
	}
	if open := f.security.open(f.beyond()); open != "" {
		n.log.Warn("open to the network: " + open)
	}
	n.log.Info("serving", "role", f.role, "flight", n.ready.Flight, "http", n.ready.HTTP, "hive", cmp.Or(n.ready.Hive, "off"), "gossip", n.ready.Gossip, "rpc", n.ready.RPC)
	select {
	case err := <-n.failures:
		return err
	case <-ctx.Done():
	}
	n.shutdown()
	return nil
}

func (n *node) start() error {
	listeners, err := n.flags.listen()
	if err != nil {
		return err
	}
	at, err := n.flags.addresses(listeners)
	if err != nil {
		return err
	}
	n.ready = ready{Role: n.flags.role, RPC: at.rpc.String(), HTTP: at.http, Name: n.flags.name}
	if n.ready.Name == "" {
		host, err := os.Hostname()
		if err != nil {
			host = "node"
		}
		n.ready.Name = fmt.Sprintf("%s-%d", host, at.rpc.Port())
	}
	machine, err := n.flags.engine.Host()
	if err != nil {
		return err
	}
	if err := n.flags.engine.BoundHeap(false); err != nil {
		return err
	}
	if text := n.flags.engine.TooMuch(); text != "" {
		n.log.Warn(text)
	}
	options := append(wire.Guard(), grpc.MaxRecvMsgSize(wire.MaxMessage), grpc.MaxSendMsgSize(wire.MaxMessage), wire.Pings())
	key, err := n.flags.security.key()
	if err != nil {
		return err
	}
	n.inside = grpc.NewServer(options...)
	var nodeTLS *tls.Config // between nodes; nil: in clear
	var gossipKeys func() [][]byte
	if key != nil {
		nodeTLS, gossipKeys = key.TLS(), key.Gossip
		options = append(options, grpc.Creds(credentials.NewTLS(nodeTLS)))
	}
	n.rpc = grpc.NewServer(options...)
	healthpb.RegisterHealthServer(n.rpc, health.NewServer())
	if listeners.flight != nil {
		n.ready.Flight, n.ready.Hive = at.flight, at.hive
	}
	if !at.gossip.Addr().IsLoopback() && at.rpc.Addr().IsLoopback() {
		n.log.Warn("--rpc listens on loopback and --gossip does not: nodes on other machines cannot work with this one", "rpc", at.rpc, "do", "--rpc 0.0.0.0")
	}
	n.gossip, err = member.Join(member.GossipConfig{
		Name: n.ready.Name, Bind: listeners.gossip, Advertise: at.gossip, Join: n.flags.join, Role: n.flags.role, RPC: n.ready.RPC,
		Flight: n.ready.Flight, Slots: max(1, n.flags.engine.Slots), Memory: instance.QueriesMemory(), Version: version, Protocol: worker.Protocol, Keys: gossipKeys, Log: n.log,
	})
	if err != nil {
		return err
	}
	n.peers = worker.NewPeers(machine, n.gossip.Known)
	n.peers.TLS = nodeTLS
	own := n.peers.Inside(n.ready.RPC)
	n.ready.Gossip = n.gossip.Address()
	if err := n.services(listeners); err != nil {
		return err
	}
	go n.watch("rpc", func() error { return n.rpc.Serve(listeners.rpc) })
	go n.watch("inside", func() error { return n.inside.Serve(own) })
	if err := n.startHTTP(listeners.http); err != nil {
		return err
	}
	n.gossip.Ready()
	return nil
}

// services registers the gRPC services for the node's role.
func (n *node) services(l listeners) error {
	f := n.flags
	if err := n.watched(); err != nil {
		return err
	}
	quota, err := f.security.quotas()
	if err != nil {
		return err
	}
	var decides func() *privileges.Policy
	if f.security.users != "" {
		if n.users, err = f.security.logins(n.log); err != nil {
			return err
		}
		p, err := f.security.policy(n.users, n.log)
		if err != nil {
			return err
		}
		decides = p.current
	}
	var written coord.Audit
	if f.security.audit != "" {
		a, err := openAudit(f.security.audit)
		if err != nil {
			return err
		}
		written = a
		if n.users != nil {
			n.users.Heard = a.login
		}
	}
	if n.tls, err = f.security.tls(); err != nil {
		return err
	}
	receivers, locations, err := f.security.guards(f.beyond())
	if err != nil {
		return err
	}
	n.engine, err = f.engine.Open(version, instance.Cluster{
		Rights: decides, Paths: f.security.paths, Audit: written, Receivers: receivers, Locations: locations, Quota: quota,
		Members:  n.gossip,
		Runner:   func(here dispatch.InProcess) dispatch.Runner { return dispatch.Remote{Here: here, Peers: n.peers} },
		Exchange: n.ready.RPC, Running: f.running, Queued: f.queued,
		History: n.history, Ended: n.ended,
	})
	if err != nil {
		return err
	}
	if n.users != nil {
		n.users.Learn = n.engine.Coord.Learn
	}
	slots := max(1, f.engine.Slots)
	if f.role == member.RoleCoordinator {
		slots = 0
	}
	n.worker = worker.NewServer(n.engine.Base, n.ready.Name, version, slots, n.peers)
	winnowpb.RegisterWorkerServiceServer(n.rpc, n.worker)
	winnowpb.RegisterWorkerServiceServer(n.inside, n.worker)
	if f.role == member.RoleWorker {
		return nil
	}
	winnowpb.RegisterExchangeServiceServer(n.rpc, dispatch.ExchangeServer{Running: n.engine.Coord.Running})
	winnowpb.RegisterExchangeServiceServer(n.inside, dispatch.ExchangeServer{Running: n.engine.Coord.Running})
	var options []grpc.ServerOption
	if n.tls != nil {
		options = append(options, grpc.Creds(credentials.NewTLS(n.tls)))
	}
	n.flight = flightsql.NewServer(n.engine.Coord, version, n.users, options...)
	go n.watch("flight", func() error { return n.flight.Serve(l.flight) })
	if l.hive != nil {
		n.hive = hiveserver2.New(hiveserver2.Config{Coordinator: n.engine.Coord, Version: version, Users: n.users, TLS: n.tls, Now: n.engine.Machine.Now})
		go n.watch("hive", func() error { return n.hive.Serve(l.hive) })
	}
	n.engine.Reports.Log = n.log
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		n.engine.Reports.Serve(ctx, reportsAtOnce)
	}()
	n.stopReports = func() {
		stop()
		<-done
	}
	return nil
}

// reportsAtOnce is how many scheduled queries a coordinator runs at once.
const reportsAtOnce = 4

// watch runs a server and reports its failure; the ordinary end is none.
func (n *node) watch(what string, serve func() error) {
	if err := serve(); err != nil && !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, grpc.ErrServerStopped) {
		n.failures <- fmt.Errorf("%s server: %w", what, err)
	}
}

func (n *node) startHTTP(l net.Listener) error {
	mux := http.NewServeMux()
	if n.flags.role != member.RoleWorker {
		var err error
		n.page, err = web.New(web.Config{Coordinator: n.engine.Coord, Machine: n.engine.Machine, User: instance.UserName(), Logins: n.users != nil, Hosts: n.flags.names})
		if err != nil {
			return err
		}
		n.page.Register(mux)
	}
	ok := func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "ok\n") }
	mux.HandleFunc("GET /healthz", ok)
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		if n.flight != nil && n.engine.Catalog.Ready(r.Context()) != nil { // workers use no catalog; the reason is not for callers without a login
			http.Error(w, "not ready: the catalog cannot be read, or is older than its files; a query of the tables says what to do", http.StatusServiceUnavailable)
			return
		}
		ok(w, r)
	})
	mux.HandleFunc("GET /v1/nodes", func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, n.gossip.Status()) })
	mux.HandleFunc("GET /v1/queries", n.listRunning)
	mux.Handle("GET /metrics", n.figures())
	if n.flight != nil {
		n.trino = trino.New(n.engine.Coord, version, n.engine.Machine.Now)
		n.trino.Logins = n.users != nil
		n.trino.Register(mux)
		mux.HandleFunc("POST /v1/query", n.askedByHTTP)
	}
	mux.HandleFunc("/debug/pprof/", loopbackOnly(pprof.Index))
	mux.HandleFunc("/debug/pprof/profile", loopbackOnly(pprof.Profile))
	mux.HandleFunc("/debug/pprof/trace", loopbackOnly(pprof.Trace))
	n.http = &http.Server{Handler: web.GuardPrograms(n.flags.names, auth.Handler(n.users, mux)), ReadHeaderTimeout: 10 * time.Second, TLSConfig: n.tls}
	go n.watch("http", func() error {
		if n.tls != nil {
			return n.http.ServeTLS(l, "", "")
		}
		return n.http.Serve(l)
	})
	return nil
}

func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(v); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// loopbackOnly refuses callers from other machines.
func loopbackOnly(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		host, _, err := net.SplitHostPort(r.RemoteAddr)
		if ip := net.ParseIP(host); err != nil || ip == nil || !ip.IsLoopback() {
			http.Error(w, "profiles are served to this machine only", http.StatusForbidden)
			return
		}
		h(w, r)
	}
}

// runningQuery is one line of /v1/queries.
type runningQuery struct {
	ID        string    `json:"id"`
	User      string    `json:"user"`
	SQL       string    `json:"sql"`
	Started   time.Time `json:"started"`
	Splits    int       `json:"splits"`
	Done      int       `json:"splits_done"`
	BytesRead int64     `json:"bytes_read"`
}

// listRunning handles /v1/queries. Users see their own statements, and an administrator sees all.
func (n *node) listRunning(w http.ResponseWriter, r *http.Request) {
	user, _, _ := r.BasicAuth()
	all := n.users == nil
	if !all && n.engine != nil {
		conn := n.engine.Coord.Connect(user)
		defer instance.Close(conn)
		var err error
		if all, err = conn.Admin(r.Context()); err != nil {
			http.Error(w, "the catalog cannot be read", http.StatusServiceUnavailable)
			return
		}
	}
	writeJSON(w, n.running(user, all))
}

// running returns the statements of a user, or all of them for an administrator.
func (n *node) running(user string, all bool) []runningQuery {
	out := []runningQuery{}
	if n.engine == nil {
		return out
	}
	for _, r := range n.engine.Coord.Queries() {
		if !all && r.User != user {
			continue
		}
		p := r.Shown()
		if all {
			p = r.Progress()
		}
		q := runningQuery{ID: r.ID, User: r.User, SQL: r.SQL(), Started: r.Started, Splits: p.SplitsTotal, Done: p.SplitsDone}
		if p.Stats != nil {
			q.BytesRead = p.Stats.BytesRead
		}
		out = append(out, q)
	}
	return out
}

// announce writes the ready file in one step, because scripts wait for it.
func (n *node) announce() error {
	if n.flags.readyFile == "" {
		return nil
	}
	b, err := json.Marshal(n.ready)
	if err != nil {
		return fmt.Errorf("--ready-file: %w", err)
	}
	tmp := filepath.Join(filepath.Dir(n.flags.readyFile), "."+filepath.Base(n.flags.readyFile)+".tmp")
	if err := os.WriteFile(tmp, append(b, '\n'), 0o644); err != nil {
		return diag.Errorf(diag.Config, "--ready-file: %w", err)
	}
	return os.Rename(tmp, n.flags.readyFile)
}

// shutdown refuses new tasks, waits for the running ones, and then leaves the cluster.
func (n *node) shutdown() {
	n.log.Info("draining")
	if err := n.gossip.Drain(); err != nil {
		n.log.Warn("tell the others of draining", "err", err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), n.flags.drain)
	defer cancel()
	if n.worker != nil {
		n.worker.Drain(ctx)
	}
	if n.hive != nil {
		n.hive.Drain(ctx)
	}
	if n.flight != nil {
		stopped := make(chan struct{})
		go func() {
			n.flight.GracefulStop()
			close(stopped)
		}()
		select {
		case <-stopped:
		case <-ctx.Done():
		}
	}
}

func (n *node) close() {
	if n.gossip != nil {
		if err := n.gossip.Leave(); err != nil {
			n.log.Warn("leave the cluster", "err", err)
		}
	}
	if n.stopReports != nil {
		n.stopReports()
	}
	if n.page != nil {
		n.page.Close()
	}
	if n.trino != nil {
		n.trino.Close()
	}
	if n.hive != nil {
		n.hive.Close()
	}
	if n.flight != nil {
		n.flight.Stop()
		if err := n.engine.Coord.Disconnect(context.Background()); err != nil {
			n.log.Warn("remove temporary tables", "err", err)
		}
	}
	n.closeWatched()
	if n.rpc != nil {
		n.inside.Stop()
		n.rpc.Stop()
	}
	if n.http != nil {
		n.http.Close()
	}
	if n.peers != nil {
		n.peers.Close()
	}
}
