package coord

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/commands"
	"github.com/winnowdb/winnow/cluster/inspect"
	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// ddlEnv returns the environment in which DDL is checked.
func (s *statement) ddlEnv(ctx context.Context) (*ddl.Env, error) {
	b, err := s.bindEnv(ctx)
	if err != nil {
		return nil, err
	}
	return &ddl.Env{
		Bind: b, Source: s.conn.source, Warehouse: s.c.cfg.Warehouse, Now: s.session.Now, Check: inspect.Check, Allow: s.allowedTable(ctx),
		Handler: func(name string) error {
			if strings.EqualFold(name, commands.SavedHandler) || strings.EqualFold(name, offload.Handler) { // winnow's own
				name = ""
			}
			_, err := s.c.cfg.Set.Handler(name)
			return err
		},
		Absolute: func(location string) (string, error) {
			if _, err := s.c.cfg.Set.Store(location); err != nil {
				return "", err
			}
			if plain := catalog.Canonical(location); connectors.Below(plain, s.c.cfg.Warehouse) && !connectors.Below(location, s.c.cfg.Warehouse) {
				location = plain // only in this spelling it follows a warehouse that is moved
			}
			return connectors.Absolute(location)
		},
		Warn: func(text string) { s.warned = append(s.warned, text) },
	}, nil
}

// command runs a statement that changes the catalog or writes files.
func (s *statement) command(ctx context.Context, st ast.Statement) (*Result, error) {
	if create, ok := st.(*ast.CreateTable); ok && create.As == nil && create.LikeFile != nil {
		if format := create.LikeFile.Format; !format.Given() || strings.EqualFold(format.Name, "parquet") {
			var err error
			if st, err = s.likeFile(ctx, create); err != nil {
				return nil, err
			}
		}
	}
	if _, ok := st.(*ast.MultiInsert); ok {
		defer s.pinPartitions()()
	}
	out, err := s.commands().Run(ctx, st)
	if err != nil {
		return nil, err
	}
	if out.Listed {
		return s.c.lines("result", out.Lines), nil
	}
	done := s.c.done()
	done.summary.Changed, done.summary.Outcome = out.Rows, out.Text
	return done, nil
}

// commands returns the part of s that changes the catalog and writes files.
func (s *statement) commands() *commands.Statement {
	if s.writes != nil {
		return s.writes
	}
	withTemporary := *s.c.trash // it leaves the folders that the temporary tables of the connection read
	withTemporary.Source = s.conn.source
	s.writes = &commands.Statement{
		Host: host{s}, Set: s.c.cfg.Set, Source: s.conn.source, Trash: &withTemporary, Session: s.session, ID: s.run.ID, NextRun: s.conn.nextRun,
	}
	if run := s.scheduled; run != nil {
		s.writes.Scheduled = &commands.Scheduled{
			Saved: run.Saved, Commit: run.Commit,
			Check:     func() error { return run.Check(Summary{Changed: s.writes.Rows, Stats: s.stats}) },
			Delivered: func() { run.Warn(s.withWarnings(&winnowpb.Stats{}).Warnings) },
		}
	}
	return s.writes
}

// maxRead is the most partitions of a scan that a write declares one by one.
const maxRead = 64

// noteRead adds the folders of a scan to those that a write declares at its commit. The folder of the table stands for all partitions in it,
// also for new ones.
func (s *statement) noteRead(scan *logical.Scan) {
	if s.writes == nil || scan.Table.Location == "" {
		return
	}
	p := scan.Pruned
	whole := p == nil || len(p.Conditions) == 0 || len(p.Partitions) > maxRead || len(p.Partitions) == p.Total || len(p.Partitions) == 0
	if whole {
		s.writes.Read = append(s.writes.Read, scan.Table.Location)
	}
	if p == nil {
		return
	}
	for _, part := range p.Partitions {
		if !whole || !connectors.Below(part.Location, scan.Table.Location) {
			s.writes.Read = append(s.writes.Read, part.Location)
		}
	}
}

// host implements commands.Host.
type host struct{ s *statement }

func (h host) Env(ctx context.Context) (*ddl.Env, error)               { return h.s.ddlEnv(ctx) }
func (h host) Snapshot(ctx context.Context) (*catalog.Snapshot, error) { return h.s.snapshot(ctx) }
func (h host) Release()                                                { h.s.release() }
func (h host) Warn(text string)                                        { h.s.warned = append(h.s.warned, text) }

func (h host) HandOver(ctx context.Context, query logical.Node) (logical.Node, error) {
	query, _, err := h.s.handOver(ctx, query)
	return query, err
}

func (h host) Execute(ctx context.Context, plan logical.Node, each func(arrow.Record)) error {
	h.s.more = true
	r, err := h.s.execute(ctx, plan)
	if err != nil {
		return err
	}
	defer r.Close()
	for {
		rec, err := r.Next(ctx)
		if errors.Is(err, io.EOF) {
			op.MergeStats(h.s.stats, r.Summary().Stats)
			return r.Close()
		}
		if err != nil {
			return err
		}
		each(rec)
		rec.Release()
	}
}
