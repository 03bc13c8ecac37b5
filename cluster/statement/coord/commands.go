package coord

import (
	"context"

	"github.com/winnowdb/winnow/cluster/statement/execution"
	"github.com/winnowdb/winnow/cluster/warehouse/commands"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// commands returns the commands.Statement through which s changes the catalog and writes files. It is created on first use.
func (s *statement) commands() *commands.Statement {
	if s.writes != nil {
		return s.writes
	}
	withTemporary := *s.conn.coord.trash // it leaves the folders that the temporary tables of the connection read
	withTemporary.Source = s.Source
	s.writes = &commands.Statement{
		Host: commandHost{s}, Set: s.Set, Source: s.Source, Trash: &withTemporary, Session: s.Session,
		ID: s.Tracked.ID, NextRun: s.conn.Session.NextRun, Inferred: s.InferenceCache(), Meter: &s.Tracked.Meter,
	}
	if run := s.scheduled; run != nil {
		s.writes.Scheduled = &commands.Scheduled{
			Key: run.Key, Saved: run.Saved, Commit: run.Commit, Verdict: run.Verdict, Caveats: run.Caveats,
			Again: run.Again,
			Check: func() error {
				return run.Check(Evidence{
					Rows: s.writes.Rows, Empty: s.writes.Empty(), Stats: s.AddStats(&winnowpb.Stats{}), Hidden: s.Hidden(),
					Gaps: s.Gaps, Inputs: s.Counted, MayReplace: s.writes.MayReplace(), Overwrites: s.writes.Overwrites,
				})
			},
			Delivered: func(sheets []commands.Sheet) error {
				return run.Delivered(sheets, s.VisibleWarnings())
			},
		}
	}
	return s.writes
}

// commandHost implements commands.Host.
type commandHost struct{ *statement }

// Offload implements commands.Host. Deciding whether to offload the query to another engine may produce a plan. Offload discards that plan, because a
// command plans the query again together with its write.
func (h commandHost) Offload(ctx context.Context, query logical.Node) (logical.Node, error) {
	query, _, err := h.statement.Offload(ctx, query)
	return query, err
}

// noteRead adds the folders of a scan to the statement's read set, if the statement writes. The read set is used to detect conflicts at commit.
func (s *statement) noteRead(scan *logical.Scan) {
	if s.writes != nil {
		s.writes.NoteRead(scan)
	}
}

// commandResult converts the outcome and the error of a command to the result of the statement.
func (s *statement) commandResult(out commands.Outcome, err error) (*Result, error) {
	if err != nil {
		return nil, err
	}
	if out.Column != "" {
		return s.lines(out.Column, out.Lines), nil
	}
	res := s.result(execution.NoRows())
	res.summary.Changed, res.summary.Outcome = out.Rows, out.Text
	res.Written = Written{Rows: max(out.Rows, s.writes.Rows), Files: s.writes.Files}
	return res, nil
}
