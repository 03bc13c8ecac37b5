// Package hive runs queries in Spark, Kyuubi and Hive over the HiveServer2 protocol. It supports binary Thrift, with SASL PLAIN or without
// authentication, and Thrift over HTTP, each with or without TLS.
//
// Read Engine first.
package hive

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"net"

	"github.com/winnowdb/winnow/connectors/remote"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hiveserver2pb"
)

// Config holds the address of an engine and the credentials for it.
type Config struct {
	Product  Product
	URL      string // hive2://user@host:10000/database;transportMode=http;httpPath=cliservice;ssl=true, or JDBC's form of it
	User     string // used if the URL names no user
	Password string // "": none
	Dial     func(ctx context.Context, network, addr string) (net.Conn, error)
	TLS      *tls.Config // nil uses the system's certificate authorities
}

// Engine is a remote.Engine for a server that speaks the HiveServer2 protocol.
type Engine struct {
	cfg Config
	at  *address
}

// New returns an engine. It does not connect.
func New(cfg Config) (*Engine, error) {
	at, err := parse(cfg.URL)
	if err != nil {
		return nil, err
	}
	cfg.User = cmp.Or(at.user, cfg.User)
	return &Engine{cfg: cfg, at: at}, nil
}

// Name implements remote.Engine.
func (e *Engine) Name() string { return string(e.cfg.Product) }

// Billed implements remote.Engine.
func (e *Engine) Billed() bool { return false }

// Run implements remote.Engine. Each statement runs in its own session, always in UTC: Spark's timestamps are instants, and only in UTC does every
// wall-clock time correspond to exactly one instant. Expressions specify their time zone explicitly.
func (e *Engine) Run(ctx context.Context, sql string) (remote.Answer, error) {
	c, err := e.connect(ctx)
	if err != nil {
		return nil, err
	}
	a := &answer{e: e, conn: c}
	if err := a.begin(ctx, sql); err != nil {
		a.Close() // err is the error to report
		return nil, err
	}
	return a, nil
}

// begin opens a session and starts the statement.
func (a *answer) begin(ctx context.Context, sql string) error {
	conf := map[string]string{"use:database": a.e.at.database}
	for _, list := range []map[string]string{settings[a.e.cfg.Product], a.e.at.settings} {
		for name, value := range list {
			conf["set:hiveconf:"+name] = value
		}
	}
	maps.DeleteFunc(conf, func(_, value string) bool { return value == "" })
	open := hiveserver2pb.TOpenSessionReq{ClientProtocol: hiveserver2pb.TProtocolVersion_V10, Configuration: conf}
	if a.e.cfg.User != "" {
		open.Username = &a.e.cfg.User
	}
	var session hiveserver2pb.TOpenSessionResp
	if err := a.call(ctx, "OpenSession", &open, &session); err != nil {
		return a.e.noSession(err)
	}
	if session.SessionHandle == nil || session.SessionHandle.SessionId == nil {
		return a.e.garbage("it did not open a session")
	}
	a.session = session.SessionHandle
	if session.ServerProtocolVersion < hiveserver2pb.TProtocolVersion_V6 {
		return diag.Errorf(diag.Unsupported, "the server at %s is older than Hive 0.13, and its result format is not supported", a.e.at.host)
	}
	if err := a.identify(ctx); err != nil {
		return err
	}
	async := true
	var started hiveserver2pb.TOperationResp
	err := a.call(ctx, "ExecuteStatement", &hiveserver2pb.TExecuteStatementReq{SessionHandle: a.session, Statement: sql, RunAsync: &async}, &started)
	if err != nil {
		return err
	}
	if started.OperationHandle == nil || started.OperationHandle.OperationId == nil {
		return a.e.garbage("it returned no handle for the statement")
	}
	a.operation = started.OperationHandle
	if id := a.operation.OperationId.GUID; len(id) == 16 { // formatted as in Spark's web UI
		a.id = fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
	}
	return nil
}
