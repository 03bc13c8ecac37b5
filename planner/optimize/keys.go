package optimize

import (
	"cmp"
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	// mostKeys is the most rows of an input that is evaluated to prune a table that nothing else prunes. Less is at
	// stake for other tables, and each row takes microseconds to plan, so their inputs may have fewKeys.
	mostKeys = 4096
	fewKeys  = 500
	// mostKeySteps and mostDerivedTerms bound the time and the memory that deriveKeys adds to planning.
	mostKeySteps     = 100
	mostDerivedTerms = 20_000
)

// keyLimits holds the limits of deriveKeys for one plan.
type keyLimits struct {
	fewKeys, mostKeys int   // like the constants
	terms             int   // like mostDerivedTerms
	tableBytes        int64 // like smallBytes, for a table without partitions
	cells             cellLimit
}

func usualKeyLimits() keyLimits {
	return keyLimits{
		fewKeys: fewKeys, mostKeys: mostKeys, terms: mostDerivedTerms, tableBytes: smallBytes, cells: usualCells(),
	}
}

// deriveKeys widens computeBounds to inputs of several rows. It evaluates the small input from which a join takes its
// keys or periods, puts the rows in its place, and filters the other side by what they imply. Pushdown then brings that
// filter to the scans before their files are listed. The join keeps its condition.
//
// keylinks.go finds the join conditions for which that pays, keysources.go their inputs, and keyconditions.go the filter.
func deriveKeys(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	d := &deriver{
		env: env, plan: n, limits: usualKeyLimits(), peeked: map[uint32]Peek{},
		failed: map[nodeKey]bool{}, followed: map[leadKey]bool{}, served: map[linkKey]bool{},
	}
	if err := d.findReaches(ctx); err != nil || d.reaches == nil {
		return n, err
	}
	d.plan = withStated(n)
	if slices.ContainsFunc(d.links(), (*link).looksUp) {
		d.limits = lookupLimits()
	}
	for range mostKeySteps {
		next := d.nextLead()
		if next == nil {
			break
		}
		if err := d.follow(ctx, next); err != nil {
			return nil, err
		}
	}
	return d.plan, nil
}

// deriver holds the state of deriveKeys. Each step makes new nodes, so what lasts is kept by IDs and hashes.
type deriver struct {
	env      *Env
	plan     logical.Node
	limits   keyLimits
	reaches  map[linkKey]*reach       // of single conditions
	peeked   map[uint32]Peek          // by scan
	extents  map[logical.Node]*extent // of the current plan
	failed   map[nodeKey]bool         // the inputs that could not be evaluated
	followed map[leadKey]bool
	served   map[linkKey]bool // the links that have got a filter
}

// nodeKey identifies a node, and the filters on it, by its columns.
type nodeKey struct {
	first uint32
	width int
}

func keyOf(n logical.Node) (key nodeKey) {
	if fields := n.Fields(); len(fields) > 0 {
		key = nodeKey{fields[0].ID, len(fields)}
	}
	return key
}

// nextLead returns the cheapest lead that is still open, or nil. Its filter may make the dearer ones cheap or needless.
func (d *deriver) nextLead() *lead {
	d.extents = map[logical.Node]*extent{}
	links := d.links()
	var open []*lead
	for _, l := range links {
		if l.skips != skipsRows {
			open = append(open, d.leads(l, l.other(), l.conds, nil)...)
		}
	}
	if open == nil {
		return nil
	}
	best := slices.MinFunc(open, func(a, b *lead) int {
		return cmp.Or(cmp.Compare(a.way, b.way), cmp.Compare(b.skips, a.skips), cmp.Compare(a.bytes, b.bytes))
	})
	for _, l := range links { // in a snowflake, another small table chooses the rows of a calendar
		narrowsSource := slices.ContainsFunc(Partitions(best.source), func(s *logical.Scan) bool { return l.scans[s.ID] })
		if l.skips != skipsRows || !narrowsSource || best.way != readSmall {
			continue
		}
		if first := d.leads(l, l.other(), l.conds, nil); first != nil && first[0].bytes <= best.bytes {
			return first[0]
		}
	}
	return best
}

// follow takes one step towards the filter of l: it evaluates a part of the source, or adds the filter.
func (d *deriver) follow(ctx context.Context, l *lead) (err error) {
	if !l.way.lists() && !isEvaluated(l.source) {
		return d.evaluate(ctx, l)
	}
	d.followed[l.key()] = true
	var rows *keyRows
	if s, ok := l.source.(*logical.Scan); ok {
		rows, err = d.partitionValues(ctx, s, l)
	} else {
		rows = rowsOf(l.source.(*logical.Values), l.over)
	}
	if rows == nil {
		return err
	}
	d.served[l.link.key()] = true
	rows.mostListed = d.limits.mostKeys
	conds := rows.imply(ctx, d.env.Session, l)
	conds = slices.DeleteFunc(conds, expr.SetOf(knowledge{}.predicates(l.target())).Has)
	size := terms(conds) * len(l.scans)
	if size == 0 || size > min(d.limits.terms, d.env.Meter.Spare()) {
		return nil
	}
	d.plan, err = pushDerived(ctx, d.env, replace(d.plan, l.join, l.filteredBy(conds)))
	return err
}

// evaluate replaces the source of l by its rows, or else the part of it that must come first.
func (d *deriver) evaluate(ctx context.Context, l *lead) (err error) {
	part, most := d.firstPart(l.source), d.limits.fewKeys
	isLarge := d.largePart(part) != nil
	if isLarge || l.unpruned {
		most = d.limits.mostKeys
	}
	var values *logical.Values
	switch {
	case isLarge && sharesFiles(d.plan, part): // they would be read twice
	case d.env.Rows != nil:
		values, err = evaluate(ctx, d.env, d.plan, part, most, d.limits.cells, isListOfScalars)
	case l.skips == skipsPartitions:
		d.plan = markNarrowed(d.plan, l.scans)
	}
	if values == nil {
		d.failed[keyOf(part)] = true
		return unlessRefusal(err)
	}
	d.plan = replace(d.plan, part, values)
	return nil
}

// unlessRefusal returns err, unless a limit has refused a part of the plan. The whole plan may need less of that part,
// and else meets the same limit.
func unlessRefusal(err error) error {
	if kind := diag.KindOf(err); kind == diag.Limit || kind == diag.Denied {
		return nil
	}
	return err
}

// isListOfScalars reports whether a scan decodes all of a value of the nested type t, whichever part of it is used.
func isListOfScalars(t arrow.DataType) bool {
	list, ok := t.(*arrow.ListType)
	return ok && !arrow.IsNested(list.Elem().ID())
}

// sharesFiles reports whether part and the rest of plan have a scan in common.
func sharesFiles(plan, part logical.Node) bool {
	rest := replace(plan, part, &logical.Values{Out: part.Fields()})
	return slices.ContainsFunc(Partitions(part), func(s *logical.Scan) bool { return hasScan(rest, s.ID) })
}

func hasScan(n logical.Node, id uint32) bool {
	return slices.ContainsFunc(Partitions(n), func(s *logical.Scan) bool { return s.ID == id })
}
