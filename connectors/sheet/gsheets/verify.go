package gsheets

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/proto/diag"
)

// namedCells limits the cells that a message lists.
const namedCells = 10

// verify fails if the updates of p have missed their rows. People take no turns, so they can sort the worksheet between
// the scan and the batch. Its errors are of a kind that is not retried, since a retry would find the chunk done.
func (a *appender) verify(ctx context.Context, p *placement) error {
	missed, err := a.missedCells(ctx, p)
	switch {
	case err == nil && missed == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case p.updates == nil: // only the next chunk is in doubt
		return err
	case err != nil:
		return diag.Errorf(diag.BadFile, "rows of %s were updated, but cannot be verified: %s", a.where(), err).
			WithHint("if somebody has moved cells meanwhile, restore the spreadsheet from its version history")
	case len(missed) > namedCells:
		missed = append(missed[:namedCells], "…")
	}
	const text = "the rows of %s were moved during the INSERT, so it may have overwritten other rows in %s"
	return diag.Errorf(diag.BadFile, text, a.where(), strings.Join(missed, ", ")).
		WithHint("restore the spreadsheet from its version history, and insert the rows again")
}

// missedCells returns the cells that were written for rows which are now gone, or elsewhere and without their new
// values. A row that has only moved, or only other values, was changed after the batch.
func (a *appender) missedCells(ctx context.Context, p *placement) (cells []string, err error) {
	if a.survey != nil {
		a.advance(p)
		if holds, err := a.surveyHolds(ctx, p); holds || err != nil {
			return nil, err
		}
		a.survey = nil
	}
	if p.updates == nil {
		return nil, nil
	}
	if err := a.scan(ctx); err != nil {
		return nil, err
	}
	for _, u := range p.updates {
		now, found := a.survey.matches[u.index]
		if found && (now.number == u.old.number || a.changes(now, a.rows[u.index-a.before]) == nil) {
			continue
		}
		for _, w := range u.writes {
			cells = append(cells, sheet.CellName(w.column, w.row))
		}
	}
	return cells, nil
}

// surveyHolds reports whether the rows that p has updated, and those that the next chunk can write to, are where the
// survey has them. The next batch follows at once, so the same reads serve both.
func (a *appender) surveyHolds(ctx context.Context, p *placement) (bool, error) {
	targets := slices.Clone(p.updates)
	next, appends := a.before+len(a.rows), 0
	for i := next; i < min(next+chunkRows, a.total); i++ {
		if row, isKnown := a.survey.matches[i]; isKnown {
			targets = append(targets, rowUpdate{old: row})
		} else {
			appends++
		}
	}
	if targets == nil && appends == 0 {
		return true, nil
	}
	if err := a.rereadHead(ctx); err != nil {
		return false, err
	}
	holds, err := a.endHolds(ctx, appends)
	if holds {
		holds, err = a.keysHold(ctx, targets)
	}
	var api *apiError
	if isBeyondGrid := errors.As(err, &api) && api.Code == http.StatusBadRequest; isBeyondGrid { // rows were deleted
		return false, nil
	}
	return holds, err
}

// cell returns a cell as the update leaves it. Even that of a key can change, from the number 7 to the text "7".
func (u rowUpdate) cell(column int) sheet.Cell {
	if i := slices.IndexFunc(u.writes, func(w cellWrite) bool { return w.column == column }); i >= 0 {
		return u.writes[i].data.Value.cell()
	}
	return cellOf(at(u.old.raw, column))
}

// keysHold reports whether rows still have their keys.
func (a *appender) keysHold(ctx context.Context, rows []rowUpdate) (bool, error) {
	if rows == nil {
		return true, nil
	}
	slices.SortFunc(rows, func(x, y rowUpdate) int { return x.old.number - y.old.number })
	top, bottom := rows[0].old.number, rows[len(rows)-1].old.number
	left, cells := 0, fmt.Sprintf("%d:%d", top, bottom)
	if isLong := bottom-top >= chunkRows; isLong { // scattered rows can span the whole worksheet
		left = slices.Min(a.keyColumns)
		cells = sheet.CellName(left, top) + ":" + sheet.CellName(slices.Max(a.keyColumns), bottom)
	}
	values, err := a.values(ctx, quote(a.props.Title)+"!"+cells, asNumbers)
	if err != nil {
		return false, err
	}
	for _, row := range rows {
		for _, column := range a.keyColumns {
			if cellOf(at(at(values, row.old.number-top), column-left)) != row.cell(column) {
				return false, nil
			}
		}
	}
	return true, nil
}

// endHolds reports whether the last row of data is in its place, with n free rows below it.
func (a *appender) endHolds(ctx context.Context, n int) (bool, error) {
	if n == 0 {
		return true, nil
	}
	s := a.survey
	bottom := min(s.Last+n, int(a.props.GridProperties.RowCount))
	values, err := a.values(ctx, fmt.Sprintf("%s!%d:%d", quote(a.props.Title), s.Last, bottom), asNumbers)
	if err != nil || len(values) == 0 {
		return false, err
	}
	empty := a.tableCells(nil)
	isFilled := func(row []any) bool { return !slices.Equal(a.tableCells(row), empty) }
	return slices.Equal(a.tableCells(values[0]), s.lastRow) && !slices.ContainsFunc(values[1:], isFilled), nil
}
