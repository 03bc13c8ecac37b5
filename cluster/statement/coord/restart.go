package coord

import (
	"context"
	"errors"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// maxPlans is the maximum number of times that a statement is replanned because another statement altered a table that it reads.
const maxPlans = 10

// withRetries calls run, and calls it again after a failure that had no effect: if the catalog or the files have
// changed, or if the schema inferred for a path does not match the files.
func (s *statement) withRetries(ctx context.Context, run func() (*Result, error)) (*Result, error) {
	warnings, rewind := s.Warnings, s.conn.Session.MarkRun()
	for try := 1; ; {
		res, err := run()
		switch {
		case err == nil:
			return s.accept(res)
		case errors.Is(err, catalog.ErrStale) || s.Outdated():
			if try++; try > maxPlans || s.writes != nil && s.writes.Rows > 0 {
				return nil, diag.Errorf(diag.Conflict, "%w", err).WithHint("run the statement again")
			}
		case s.writes != nil && s.writes.Handed:
			return res, err
		default:
			tookEffect := s.writes != nil && s.writes.Changed
			if err := s.Correct(ctx, err, tookEffect); err != nil {
				return res, err
			}
			if s.writes != nil {
				s.writes = nil
				rewind()
			}
		}
		s.Restart(warnings)
	}
}

// restartOf returns Result.restart for the query q, which is about to be bound. ctx is the context of the statement.
func (s *statement) restartOf(ctx context.Context, q *ast.Query) restart {
	warnings, params := slices.Clone(s.Warnings), s.params
	return func(reader context.Context, r *Result, failed error) error {
		if !s.MayRestart(failed) {
			return failed
		}
		ctx, cancel := context.WithCancelCause(ctx) // it ends with the statement
		defer context.AfterFunc(reader, func() { cancel(context.Cause(reader)) })()
		again, err := s.conclude(ctx, func() (*Result, error) {
			if err := s.ForgetFiles(ctx); err != nil {
				return nil, err
			}
			s.Restart(warnings)
			s.params = params
			again, err := s.withRetries(ctx, func() (*Result, error) { return s.query(ctx, q) })
			if err == nil && !again.Schema.Equal(r.Schema) { // the client already has the columns
				cancel(failed)
				again.Close() // failed is the error to report
				return nil, failed
			}
			return again, err
		})
		if err != nil {
			r.restart = nil
			return err
		}
		r.out.Store(again.out.Load())
		return nil
	}
}

// restart runs a query again whose rows have ended with the error failed, and gives r the new rows. It returns an
// error if that is not possible.
type restart func(reader context.Context, r *Result, failed error) error
