package ddl

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file judges removed partitions by their periods, and never by the condition that has chosen them.

// CheckKept refuses the removal of partitions that 'winnow.keep' protects. A table without partitions counts as one.
func (e *Env) CheckKept(ctx context.Context, t *catalog.Table, removed []catalog.PartitionSpec) error {
	text, isSet := property.Keep.Text(t.Props)
	if !isSet || len(removed) == 0 {
		return nil
	}
	keep, err := property.Keep.Read(t.Props)
	if err != nil {
		return err
	}
	declares := fmt.Sprintf("%s has '%s'=%s", t.FullName(), property.Keep.Key, ast.Quote(text))
	lift := fmt.Sprintf("to remove it on purpose, first run ALTER TABLE %s UNSET TBLPROPERTIES ('%s')",
		ast.QuoteTable(t.Database, t.Name), property.Keep.Key)
	periodOf := timecolumn.Periods(t)
	floor := e.Bind.Session.Now.Add(-keep)
	var protected [][]catalog.Value
	var firstEnd time.Time
	for _, p := range removed {
		end := periodOf(p.Values).To
		if !end.After(floor) {
			continue
		}
		if protected == nil || end.Before(firstEnd) {
			firstEnd = end
		}
		protected = append(protected, p.Values)
	}
	if len(protected) > 0 {
		// The end shows a period that is longer than the user thinks, as when only the year is understood.
		what := RangeOf(t, protected).String() + "; the earliest of their periods ends at " + firstEnd.Format(time.RFC3339)
		if rights := e.Bind.Rights; rights != nil && !rights.SeesAll(t) {
			what = "some partitions"
		}
		return diag.Errorf(diag.Denied, "nothing was removed: %s, which protects %s", declares, what).
			WithHint("check the condition, and set '%s' if a period is misread; %s", property.TimePattern.Key, lift)
	}
	if dated, err := e.hasDates(ctx, t, removed); dated || err != nil {
		return err
	}
	return diag.Errorf(diag.Denied, "nothing was removed: %s, but no partition has a date by which to tell its age", declares).
		WithHint("if their values are dates, set '%s' to their pattern, such as dd-MM-yyyy; %s",
			property.TimePattern.Key, lift)
}

// hasDates reports whether any partition of t has a period. Those without one are then strays, which may go.
func (e *Env) hasDates(ctx context.Context, t *catalog.Table, removed []catalog.PartitionSpec) (bool, error) {
	periodOf := timecolumn.Periods(t)
	isDated := func(p catalog.PartitionSpec) bool { return periodOf(p.Values).Known() }
	if dated := slices.ContainsFunc(removed, isDated); dated || !t.IsPartitioned() {
		return dated, nil
	}
	all, err := e.Partitions(ctx, t.ForNames()) // a metastore can take minutes, so this comes last
	return slices.ContainsFunc(all, isDated), err
}

// PartitionRange describes a set of partitions by its ends.
type PartitionRange struct {
	Count       int
	First, Last string // names; by their periods if any has one, and otherwise by their values
	Undated     int    // partitions that are outside this order, because they lack a period while others have one
}

// RangeOf returns the range of the partitions of t with the given values. There must be one.
func RangeOf(t *catalog.Table, partitions [][]catalog.Value) PartitionRange {
	type period struct {
		from   time.Time
		values []catalog.Value
	}
	var dated, undated []period
	periodOf := timecolumn.Periods(t)
	for _, values := range partitions {
		if r := periodOf(values); r.Known() {
			dated = append(dated, period{r.From, values})
		} else {
			undated = append(undated, period{values: values})
		}
	}
	if len(dated) == 0 {
		dated, undated = undated, nil
	}
	order := func(a, b period) int {
		return cmp.Or(a.from.Compare(b.from), slices.CompareFunc(a.values, b.values, compareNumbersFirst))
	}
	return PartitionRange{
		Count: len(partitions), Undated: len(undated),
		First: t.PartitionName(slices.MinFunc(dated, order).values),
		Last:  t.PartitionName(slices.MaxFunc(dated, order).values),
	}
}

// compareNumbersFirst orders partition values so that 10 follows 9.
func compareNumbersFirst(a, b catalog.Value) int {
	x, errX := strconv.ParseInt(a.Text, 10, 64)
	y, errY := strconv.ParseInt(b.Text, 10, 64)
	if errX == nil && errY == nil {
		return cmp.Compare(x, y)
	}
	return cmp.Compare(a.Text, b.Text)
}

// String returns a text such as "3 partitions, day=2024-05-01 to day=2024-05-03".
func (r PartitionRange) String() string {
	text := logical.Plural(r.Count, "partition") + ", " + r.First
	if r.Last != r.First {
		text += " to " + r.Last
	}
	if r.Undated > 0 {
		text += fmt.Sprintf(" and %d without a date", r.Undated)
	}
	return text
}
