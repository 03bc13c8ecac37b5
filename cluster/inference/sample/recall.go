package sample

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file uses the corrections of earlier statements, when a query is about to return its first row.
//
// They must not change the types of a query that skips the file or ends before it. So a correction is repeated only for
// a scan that is certain to stop at the same records. Any other scan that reads what was corrected holds its rows back,
// and finds out. That includes one which skips the file: a read reports only the first file with each kind of misfit.

// Recall reports whether the rows must be held back for the sake of scan. readsAll says that it reads every record of
// its table. The error is for Correct, and may be a misfit that the scan has yet to reach.
func (g *Guesses) Recall(
	ctx context.Context, scan *logical.Scan, readsAll bool, index *sharedindex.Index,
) (hold bool, err error) {
	for _, t := range g.list {
		if t.bound == nil || !t.bound.Guessed || t.bound.Location != scan.Table.Location {
			continue
		}
		known, err := g.Cache.known(t, index)
		if err != nil {
			return false, err
		}
		if len(known) == 0 {
			continue
		}
		now := t.outline()
		for _, c := range known {
			if !t.mayStop(scan, c, now, known) {
				continue
			}
			isSame, mayHold, err := t.verify(ctx, c)
			if err != nil {
				return false, err
			}
			g.expectsMore = g.expectsMore || (mayHold && c.Late)
			if isSame && readsAll && c.Table == t.identity() && g.mustStop(scan, c, now) {
				stop := diag.Errorf(diag.BadValue, "%s has records that the sample lacked", c.File.Path)
				stop.Misfit = c.Misfit
				return false, stop
			}
			hold = hold || mayHold
		}
	}
	return hold || g.expectsMore, nil
}

// mayStop reports whether scan reads something that c corrects, and that the outline now still lacks.
func (t *guessed) mayStop(scan *logical.Scan, c correction, now outline, known []correction) bool {
	for path, ch := range c.Changes {
		isStated := func(column infer.Column) bool { return column.Stated && isWithin(path, column.Name) }
		if leadsTo(known, path, ch.After, now[path]) || slices.ContainsFunc(t.Columns, isStated) {
			continue
		}
		if c.StopsAny || path == wholeTable || takesNewColumns(scan) || readsPath(scan, path) {
			return true
		}
	}
	return len(c.Changes) == 0
}

// leadsTo reports whether the digest to of a path equals from, or is what further corrections have made of it.
func leadsTo(known []correction, path string, from, to uint64) bool {
	reached := []uint64{from}
	for i := 0; i < len(reached) && from != to; i++ {
		for _, c := range known {
			if ch, ok := c.Changes[path]; ok && ch.Before == reached[i] && !slices.Contains(reached, ch.After) {
				reached = append(reached, ch.After)
			}
		}
	}
	return slices.Contains(reached, to)
}

// mustStop reports whether scan checks all that c has changed, and reads it as the scan that found c did.
func (g *Guesses) mustStop(scan *logical.Scan, c correction, now outline) bool {
	for path, ch := range c.Changes {
		at := slices.IndexFunc(scan.Columns, func(read logical.ScanColumn) bool {
			return read.Source == logical.Data && isWithin(path, scan.Table.Columns[read.Index].Name)
		})
		isChecked := takesNewColumns(scan)
		if at >= 0 {
			read := scan.Columns[at]
			mayBeSettled := g.settled && datatype.IsNested(read.Field.T) && ch.Before != 0
			isChecked = len(read.Path) == 0 && !datatype.IsText(read.Field.T) && !mayBeSettled
		}
		if !isChecked || now[path] != ch.Before {
			return false
		}
	}
	return c.Misfit != nil && len(c.Changes) > 0
}

// takesNewColumns reports whether a further column of the table would be in the result of scan.
func takesNewColumns(scan *logical.Scan) bool {
	read := map[int]bool{}
	for _, c := range scan.Columns {
		if c.Source == logical.Data {
			read[c.Index] = true
		}
	}
	return len(read) == len(scan.Table.Columns) && !scan.Table.Named
}

func readsPath(scan *logical.Scan, path string) bool {
	return slices.ContainsFunc(scan.Columns, func(c logical.ScanColumn) bool {
		if c.Source != logical.Data {
			return false
		}
		name := strings.ToLower(scan.Table.Columns[c.Index].Name)
		overlaps := func(field string) bool { return isWithin(path, name+"."+field) || isWithin(name+"."+field, path) }
		return isWithin(path, name) && (len(c.Path) == 0 || slices.ContainsFunc(c.Path, overlaps))
	})
}

// isWithin reports whether a dotted path is outer or a part of it.
func isWithin(path, outer string) bool { return strings.HasPrefix(path+".", outer+".") }
