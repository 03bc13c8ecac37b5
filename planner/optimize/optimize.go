// Package optimize makes a logical plan faster without changing its rows. It runs a list of rules in order. A rule is a function from plan
// to plan and has a file of its own. The plan is correct without any of them,
// except those that always run.
//
// Read Rule first.
package optimize

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/effort"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/warning"
)

// Env holds the data that rules use besides the plan.
type Env struct {
	Source  catalog.Source
	Session *funcs.Session
	// Size returns the estimated bytes in the pruned partitions of a scan. ok is false if they are not known.
	Size func(ctx context.Context, s *logical.Scan) (bytes int64, ok bool)
	// IsSheet reports whether s reads a spreadsheet, which is taken to be small. It may be nil.
	IsSheet func(s *logical.Scan) bool
	// Statistics returns the statistics stored in the files of a scan, or nil. The function itself may be nil.
	Statistics func(ctx context.Context, s *logical.Scan) *Statistics
	// Sizes returns the bytes of each pruned partition of a scan, in their order. ok is false if it would take too long to list them. If Sizes is nil,
	// sizes are not known.
	Sizes func(ctx context.Context, s *logical.Scan) (bytes []int64, ok bool)
	// Rows runs n, a part of the plan, and returns its rows as literals. ok is false if there are too many or n fails; n
	// must then stay in the plan. A returned error fails the statement. Rows is nil if no data may be read.
	Rows RowsFunc
	// Slots is the number of tasks that can run at the same time, or 0 if unknown.
	Slots int
	// BroadcastBytes is the size of the largest right side of a join that is broadcast.
	BroadcastBytes int64
	// Workers is the number of workers.
	Workers int
	// NewID returns a column ID that the plan does not use.
	NewID func() uint32
	// Files is nil if no files may be listed.
	Files Files
	// Warn adds a warning to the result. It is nil if the user sees none; Files then infers no times.
	Warn warning.Func
	// WarnValues receives the warnings of expressions that are computed in planning, for every user. It may be nil.
	WarnValues warning.Func
	// Meter stops the rules. It may be nil.
	Meter *effort.Meter

	folder expr.Folder
	pinned map[uint32]pinnedList // by scan
	// pushesFurther is set once the rule "pushfurther" has found something to pass.
	pushesFurther bool
}

// RowsFunc is the type of Env.Rows.
type RowsFunc func(ctx context.Context, n logical.Node, most Allowance) (rows [][]expr.Expr, ok bool, err error)

// hidesData reports whether the user may see only a part of what the plan reads.
func (env *Env) hidesData() bool { return env.Warn == nil }

// Files lists the files of scans as far as a rule reads on. The scans have a logical.FileFilter.
type Files interface {
	// Partitions yields the partitions of s in the order of their folders.
	Partitions(ctx context.Context, s *logical.Scan) iter.Seq2[*catalog.PartitionSpec, error]
	// ByTime yields the files of s without a date, and then the others from the newest or from the oldest.
	ByTime(ctx context.Context, s *logical.Scan, newest bool) iter.Seq2[logical.File, error]
	// Known returns the files of s in which earlier scans have seen wanted times, among others.
	Known(ctx context.Context, s *logical.Scan, wanted timecolumn.Wanted) ([]timecolumn.File, error)
	// Explores reports whether a person looks at the rows of s and at its warnings, and nothing else relies on them.
	Explores(s *logical.Scan) bool
	// InferTime returns a time column that a sample of the files supports, or nil if s may not guess or need not.
	// byStatistics says that file statistics could skip the same files.
	InferTime(ctx context.Context, s *logical.Scan, byStatistics bool) (*timecolumn.Column, error)
	// Deferred reports whether whoever runs the plan finds the partitions of t, so that the plan needs none.
	Deferred(t *catalog.Table) bool
	// Peek counts the first files of s. If its table has no partitions, s need not be pruned. Calls may overlap.
	Peek(ctx context.Context, s *logical.Scan) Peek
	// Measure prepares Env.Statistics for all scans below the joins of a plan. Further calls do nothing.
	Measure(ctx context.Context, scans []*logical.Scan, joins int)
	// KeepsStatistics reports whether the files of t can have statistics by which the statement skips them.
	KeepsStatistics(t *catalog.Table) bool
	// HasIndex reports whether the statement looks up the words and values of t in a shared index.
	HasIndex(t *catalog.Table) bool
	// HasFewMatches reports whether that index rules out all but most of its files for s, which has no partitions.
	HasFewMatches(ctx context.Context, s *logical.Scan, most int) bool
	// MayTryLookup reports whether the statement can still be planned again if a logical.Scan.Lookup fails.
	MayTryLookup() bool
}

// Peek describes the first files of a scan.
type Peek struct {
	Files    int
	Bytes    int64
	Complete bool // there are no others
}

// Rule rewrites a plan. It is idempotent.
type Rule struct {
	Name  string
	Doc   string // one line for EXPLAIN RULES and the manual
	Apply func(ctx context.Context, env *Env, n logical.Node) (logical.Node, error)
	// Off runs instead of Apply if the rule is turned off. It may be nil.
	Off func(ctx context.Context, env *Env, n logical.Node) (logical.Node, error)
}

// Rules returns the rules in the order they run.
func Rules() []Rule { return append(conditionRules(), laterRules()...) }

// DerivingRules returns the names of the rules that give scans conditions which the author of a query may not expect.
func DerivingRules() []string { return []string{"pushfurther", "unshare", "keys", "union"} }

// conditionRules bring the conditions to the scans.
func conditionRules() []Rule {
	return []Rule{
		{Name: "now", Doc: "compare times that had an offset with the current time as instants; always runs", Apply: compareWithNow, Off: compareWithNow},
		{Name: "zip", Doc: "unnest several arrays side by side instead of looking up each element", Apply: zipArrays},
		{Name: "fold", Doc: "compute constant expressions once", Apply: fold},
		{Name: "bounds", Doc: "evaluate a single-row input, such as a scalar subquery, first if it determines which partitions are read", Apply: computeBounds},
		{Name: "factor", Doc: "factor out conditions that are common to all branches of an OR", Apply: factor},
		{Name: "innerjoin", Doc: "convert an outer join to an inner join if a condition rejects its NULL-extended rows", Apply: makeInner},
		{Name: "pushdown", Doc: "push filters down as close to the scans as possible (predicate pushdown)", Apply: pushDown},
		{Name: "infer", Doc: "filter each side of a join by the conditions on the other", Apply: inferPredicates},
		{Name: "pushdown", Doc: "push down the filters that infer added", Apply: pushDown},
		{Name: "fold", Doc: "compute the constants that pushdown put into conditions", Apply: fold},
	}
}

func laterRules() []Rule {
	return []Rule{
		{Name: "pushfurther", Doc: "push conditions on keys through full joins and grouping sets", Apply: pushFurther},
		{Name: "unshare", Doc: "read the partition values of a WITH query apart from its other uses", Apply: unshare},
		{Name: "keys", Doc: "evaluate a small input of a join first, and skip what cannot match; needs bounds", Apply: deriveKeys},
		{Name: "distinct", Doc: "compute count(distinct x) by grouping twice", Apply: splitDistinct},
		{Name: "fewfiles", Doc: "read only the files that decide a LIMIT, or the newest or oldest rows", Apply: chooseFiles},
		{Name: "prunepartitions", Doc: "read only the partitions that can match (partition pruning)", Apply: prunePartitions, Off: keepPartitions},
		{Name: "eventtime", Doc: "compute $time from its columns; always runs", Apply: expandEventTime, Off: expandEventTime},
		{Name: "semijoin", Doc: "apply IN (SELECT …) to a table before the table is joined", Apply: sinkSemiJoins},
		{Name: "joinorder", Doc: "order joins so that each has a condition and few rows", Apply: orderJoins},
		{Name: "preaggregate", Doc: "group the rows of a table before they are joined to the strings that they are grouped by", Apply: preaggregate},
		{Name: "generate", Doc: "read nested json_tuple in one pass, and explode columns without building arrays", Apply: simplifyGenerate},
		{Name: "prunecolumns", Doc: "read only the columns that are used", Apply: pruneColumns, Off: pruneLineColumns},
		{Name: "prunefields", Doc: "read only the used parts of structs, maps and JSON strings", Apply: pruneFields},
		{Name: "nested", Doc: "build only the parts of arrays, maps and JSON strings that are used", Apply: shortenNested},
		{Name: "mapentries", Doc: "read m['k'] as a column if the query uses nothing else of the map", Apply: readEntries},
		{Name: "joinside", Doc: "build the hash table of a join from its smaller side", Apply: chooseSides},
		{Name: "reduce", Doc: "skip rows during the scan if a join has no match for them", Apply: filterDynamically},
		{Name: "joinsearch", Doc: "find the matches of ranges, ORs, NOT IN and patterns without testing all pairs", Apply: searchCandidates, Off: testAllPairs},
		{Name: "firstrow", Doc: "read one row of the partitions that decide min, max or distinct of partition columns", Apply: readFirstRows},
		{Name: "together", Doc: "read a partition in one task if rows are grouped by partition columns", Apply: colocatePartitions},
		{Name: "groupkeys", Doc: "compute constant keys, and those that follow from others, after grouping", Apply: deriveGroupKeys},
		{Name: "rollup", Doc: "compute each grouping set from the groups of a set with more keys", Apply: mergeGroupingSets},
		{Name: "patterns", Doc: "search a value once for several patterns, or for several groups of one", Apply: mergePatterns},
		{Name: "union", Doc: "share one scan among the branches of a union that read the same files", Apply: shareUnionScans},
		{Name: "arguments", Doc: "evaluate string functions before the rows of a DISTINCT aggregate are sent to other tasks, and the order of strings before a join", Apply: projectArguments},
		{Name: "limit", Doc: "read no more than a limit needs", Apply: pushLimit},
		{Name: "topn", Doc: "keep only the first rows when sorting for ORDER BY with LIMIT", Apply: topN},
	}
}

// Step is the plan after a rule, for EXPLAIN RULES.
type Step struct {
	Rule string
	Plan logical.Node
}

// Run applies all rules except those in off. each is called after every rule; it may be nil.
func Run(ctx context.Context, env *Env, n logical.Node, off []string, each func(Step)) (logical.Node, error) {
	if slices.Contains(off, "bounds") { // whoever turns it off wants no input evaluated first
		off = append(slices.Clip(off), "keys")
	}
	for _, r := range Rules() {
		if slices.Contains(off, r.Name) {
			if r.Off == nil {
				continue
			}
			r.Apply = r.Off
		}
		var err error
		n, err = r.Apply(ctx, env, n)
		if err = cmp.Or(err, env.Meter.Err()); err != nil { // a rule that the meter has stopped returns any plan
			return nil, err
		}
		if each != nil {
			each(Step{r.Name, n})
		}
	}
	return openSources(ctx, env, n)
}

// applyAll applies some rules in order, as part of another.
func applyAll(
	ctx context.Context, env *Env, n logical.Node, rules ...func(context.Context, *Env, logical.Node) (logical.Node, error),
) (_ logical.Node, err error) {
	for _, rule := range rules {
		if n, err = rule(ctx, env, n); err != nil {
			return nil, err
		}
	}
	return n, nil
}

// rewrite applies f to every node, inputs first. A shared subtree is rewritten once, so that all its uses stay the same.
func rewrite(n logical.Node, f func(logical.Node) (logical.Node, error)) (logical.Node, error) {
	return (&rewriter{f: f, shared: map[uint32]logical.Node{}}).node(n)
}

// mapScans returns n with a changed copy of each scan.
func mapScans(n logical.Node, change func(*logical.Scan)) logical.Node {
	n, _ = rewrite(n, func(n logical.Node) (logical.Node, error) { // it returns no error
		s, ok := n.(*logical.Scan)
		if !ok {
			return n, nil
		}
		s = new(*s)
		change(s)
		return s, nil
	})
	return n
}

// rewriteUses is like rewrite, but applies f to every Shared node, and not only to the first of each subtree.
func rewriteUses(n logical.Node, f func(logical.Node) (logical.Node, error)) (logical.Node, error) {
	return (&rewriter{f: f, shared: map[uint32]logical.Node{}, everyUse: true}).node(n)
}

type rewriter struct {
	everyUse bool
	f        func(logical.Node) (logical.Node, error)
	shared   map[uint32]logical.Node
}

func (r *rewriter) node(n logical.Node) (logical.Node, error) {
	if s, ok := n.(*logical.Shared); ok {
		if done := r.shared[s.ID]; done != nil && r.everyUse {
			return r.f(s.With(done))
		} else if done != nil {
			return s.With(done), nil
		}
	}
	in := n.Inputs()
	if len(in) > 0 {
		out := make([]logical.Node, len(in))
		for i, c := range in {
			m, err := r.node(c)
			if err != nil {
				return nil, err
			}
			out[i] = m
		}
		n = n.With(out...)
	}
	if s, ok := n.(*logical.Shared); ok {
		r.shared[s.ID] = s.Input
	}
	return r.f(n)
}

// withInputs is like n.With, but returns n itself if nothing changes, so that what is known about n remains so.
func withInputs(n logical.Node, inputs ...logical.Node) logical.Node {
	if slices.Equal(n.Inputs(), inputs) {
		return n
	}
	return n.With(inputs...)
}

// overInputs returns n with f applied to each of its inputs.
func overInputs(n logical.Node, f func(logical.Node) logical.Node) logical.Node {
	in := n.Inputs()
	if len(in) == 0 {
		return n
	}
	out := make([]logical.Node, len(in))
	for i, c := range in {
		out[i] = f(c)
	}
	return n.With(out...)
}

// covers reports whether all columns of e are in fields.
func covers(fields []logical.Field, e expr.Expr) bool { return logical.SchemaOf(fields).Covers(e) }

// substitute returns e with column fields[i] replaced by values[i], where that is not done repeatedly.
func substitute(e expr.Expr, fields []logical.Field, values []expr.Expr) expr.Expr {
	e, _ = inline(e, fields, values)
	return e
}

// inline is substitute for chains of projections. ok is false if the result is too large to go on with.
func inline(e expr.Expr, fields []logical.Field, values []expr.Expr) (_ expr.Expr, ok bool) {
	return expr.Inline(e, valuesOf(fields, values))
}

// valuesOf returns a function for expr.Inline that replaces column fields[i] by values[i]. It serves many expressions.
func valuesOf(fields []logical.Field, values []expr.Expr) func(*expr.Column) expr.Expr {
	schema := logical.SchemaOf(fields)
	return func(col *expr.Column) expr.Expr {
		if i := schema.Index(col.ID); i >= 0 {
			return values[i]
		}
		return col
	}
}

// substituteAll is substitute for a list.
func substituteAll(list []expr.Expr, fields []logical.Field, values []expr.Expr) []expr.Expr {
	value := valuesOf(fields, values)
	return logical.MapList(list, func(e expr.Expr) expr.Expr {
		e, _ = expr.Inline(e, value)
		return e
	})
}

// terms returns the size of list for a Meter.
func terms(list []expr.Expr) (n int) {
	for _, e := range list {
		n += expr.Size(e, effort.MaxTerms-n)
	}
	return n
}

// filtered returns n with a Filter, or n itself if there are no conditions.
func filtered(n logical.Node, conds []expr.Expr) logical.Node {
	if len(conds) == 0 {
		return n
	}
	return &logical.Filter{Input: n, Conds: withoutCopies(conds)}
}
