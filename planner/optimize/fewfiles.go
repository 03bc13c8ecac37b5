package optimize

import (
	"context"
	"iter"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/settings/property"
)

const (
	// mostSought is the largest limit for which it pays to look for the files first, and so to read those twice.
	mostSought = 100_000
	// fewFiles is the number of files or partitions up to which a table is simply read.
	fewFiles = 32
	// fewProbes is the number of batches after which the probes must come close to the wanted rows to go on.
	fewProbes = 3
	// mostMatches is the number of files from which a value is never rare.
	mostMatches = 500
)

// chooseFiles narrows a scan to the files that decide a LIMIT, the newest or oldest rows, or min and max of the time.
//
// It takes files from a lazy listing and probes them in growing batches until they have enough rows. For an order by
// time, it then adds the files whose dates allow a better row than the worst one found, and those that are known to
// have one. The rest of the plan stays as it is and computes the result from these files, so ties, offsets and
// further sort keys need no care here.
//
// A rare value never gives enough rows, and a plain scan finds it with fewer requests. So there are no probes for an ID
// that the index has in few files, and they end after a few batches that fall short. For an order by time, a plain scan has to
// read all files with a match, so it replaces the probes only as a lookup; see mayLookUp.
func chooseFiles(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	if env.Rows == nil || env.Files == nil {
		return n, nil
	}
	hasOneScan := len(Partitions(n)) == 1
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		input, wants := wantsOf(n)
		s, key := scanBelow(input, wants)
		if s == nil || (key == nil && !s.Table.PathPartitioned()) {
			return n, nil
		}
		if namesFiles(s, wants[0].rows) { // each may be needed, and a probe would list and read them twice
			return n, nil
		}
		k, err := newKeyFilter(ctx, env, s, outerConditions(input)[s.ID], true)
		if err != nil {
			return nil, err
		}
		c := &chooser{keyFilter: k, input: input, isOnlyScan: hasOneScan}
		var narrowed *logical.Scan
		if key == nil {
			narrowed, err = c.firstPartitions(ctx, wants[0])
		} else {
			narrowed, err = c.endFiles(ctx, key, wants)
		}
		if narrowed == nil || err != nil {
			return n, err
		}
		return withScan(n, narrowed), nil
	})
}

// want stands for the first rows of an input.
type want struct {
	rows int64
	keys []logical.SortKey // nil: any rows will do
}

// wantsOf returns the input of which n needs only a few rows, or nil.
func wantsOf(n logical.Node) (input logical.Node, wants []want) {
	switch n := n.(type) {
	case *logical.Limit:
		if n.Count <= 0 || n.Offset > mostSought-n.Count {
			return nil, nil
		}
		if sort, ok := belowProjects(n.Input).(*logical.Sort); ok && len(sort.Keys) > 0 && !volatileIn(sort) {
			return sort.Input, []want{{n.Offset + n.Count, sort.Keys}}
		}
		return belowProjects(n.Input), []want{{rows: n.Offset + n.Count}}
	case *logical.Window: // the check of a later sort key stands between a LIMIT and the ranking by the earlier keys
		if f, ok := belowProjects(n.Input).(*logical.Filter); ok && len(n.Calls) == 1 && n.Calls[0].Name == funcs.GroupOrderCheck {
			return wantsOfRanks(f)
		}
	case *logical.Aggregate:
		for _, call := range n.Calls {
			if len(n.Keys) > 0 || !isExtreme(call) || call.Filter != nil || !expr.Equal(call.Args[0], n.Calls[0].Args[0]) {
				return nil, nil
			}
			input = n.Input
			key := logical.SortKey{Expr: call.Args[0], Descending: call.Traits().Extreme == funcs.Largest}
			wants = append(wants, want{1, []logical.SortKey{key}})
		}
	}
	return input, wants
}

// wantsOfRanks is wantsOf for a filter that keeps the first ranks of all rows.
func wantsOfRanks(f *logical.Filter) (input logical.Node, wants []want) {
	w, ok := f.Input.(*logical.Window)
	ranksAll := ok && len(w.PartitionBy) == 0 && len(w.OrderBy) > 0
	if !ranksAll || len(w.Calls) != 1 || volatileIn(w) {
		return nil, nil
	}
	rank := w.Calls[0]
	bound, ok := f.Conds[0].(*expr.Call)
	if isBound := ok && bound.Name == "<=" && expr.Equal(bound.Args[0], rank.Out.Column(rank.At)); !isBound {
		return nil, nil
	}
	if rows, _ := expr.IntOf(bound.Args[1]); rank.Name == "rank" && rows > 0 && rows <= mostSought {
		return w.Input, []want{{rows, w.OrderBy}}
	}
	return nil, nil
}

func belowProjects(n logical.Node) logical.Node {
	for p, ok := n.(*logical.Project); ok; p, ok = n.(*logical.Project) {
		n = p.Input
	}
	return n
}

// scanBelow returns the scan from which input computes its rows one by one, or nil. key is the first sort key of wants
// in terms of that scan.
func scanBelow(input logical.Node, wants []want) (s *logical.Scan, key expr.Expr) {
	if input != nil && wants[0].keys != nil {
		key = wants[0].keys[0].Expr
	}
	for input != nil && !volatileIn(input) {
		switch n := input.(type) {
		case *logical.Scan:
			if n.Pruned != nil || n.Sample != nil || n.Table.Handler != "" || n.Table.Version != nil {
				return nil, nil
			}
			return n, key
		case *logical.Project:
			if key == nil {
				break
			}
			var ok bool
			if key, ok = inline(key, n.Out, n.Exprs); !ok {
				return nil, nil
			}
		case *logical.Filter:
		default:
			return nil, nil
		}
		input = input.Inputs()[0]
	}
	return nil, nil
}

// withScan returns n with s in place of its only scan.
func withScan(n logical.Node, s *logical.Scan) logical.Node {
	if _, ok := n.(*logical.Scan); ok {
		return s
	}
	return n.With(withScan(n.Inputs()[0], s))
}

// chooser narrows one scan. Its methods return nil if all files must be read.
type chooser struct {
	*keyFilter
	input      logical.Node // computes rows from the scan
	isOnlyScan bool         // the plan has no other, so a sort above it returns no row before the scan has ended
	gaveUp     bool         // the probes have fallen short, and a lookup is to replace them
}

// isRare reports whether the index has a sought ID in so few files that probes would go far to find the rows of w.
func (c *chooser) isRare(ctx context.Context, w want) bool {
	seeksID := func(cond expr.Expr) bool { // other values are rarely worth the requests
		return !c.takes(cond) && bounds.SeemsToSeek(cond, bounds.LooksLikeID)
	}
	if !c.env.Files.HasIndex(c.scan.Table) || !slices.ContainsFunc(c.scan.Filters, seeksID) {
		return false
	}
	return c.env.Files.HasFewMatches(ctx, c.over(nil), int(min(max(w.rows, fewFiles), mostMatches)))
}

// fallsShort reports whether a few probes have run, and two more at the rate of the last would not find the missing rows.
func fallsShort(probes int, found, missing int64) bool {
	return probes >= fewProbes && (4+16)*found < missing
}

// firstPartitions returns a scan of the first partitions that have the wanted number of rows.
func (c *chooser) firstPartitions(ctx context.Context, w want) (*logical.Scan, error) {
	t := c.scan.Table
	if property.Layout.Get(t.Props) != "" && !strings.Contains(t.Location, "://") {
		return nil, nil // two probes could count the same rows through a link
	}
	if c.isRare(ctx, w) { // a plain scan too stops when it has enough rows
		return nil, nil
	}
	if err := c.relyOnConditions(ctx); err != nil {
		return nil, err
	}
	all := newQueue(c.env.Files.Partitions(ctx, c.unlisted()))
	defer all.stop()
	if few, err := all.peek(fewFiles + 1); len(few) <= fewFiles || err != nil {
		return nil, err
	}
	out := c.over(nil)
	for size, probes := 1, 1; w.rows > 0; probes++ {
		batch, err := all.take(size)
		if len(batch) == 0 || err != nil {
			return out, err
		}
		s := c.over(batch)
		found, err := c.probe(ctx, s, w, logical.PartitionName)
		if found == nil {
			return nil, err
		}
		size = c.nextSize(size, found)
		w.rows -= found.rows
		if fallsShort(probes, found.rows, w.rows) && c.seeksWords() && c.env.Files.HasIndex(t) { // few files are read again
			return nil, nil
		}
		for _, p := range s.Pruned.Partitions {
			if found.origins[p.Name] {
				out.Pruned.Partitions = append(out.Pruned.Partitions, p)
			}
		}
	}
	return out, nil
}

// nextSize returns the size of the batch that follows one in which a probe has found too little.
func (c *chooser) nextSize(size int, found *probed) int {
	isIndexed := c.seeksWords() && c.env.Files.HasIndex(c.scan.Table)
	if found.rows == 0 && isIndexed && c.env.Files.MayTryLookup() { // after a failed lookup, the index may lack many files
		return 16 * size // each probe pays for a lookup in the index, but nothing for the files without the words
	}
	return 4 * size
}

// over returns the scan of some partitions.
func (c *chooser) over(parts []*catalog.PartitionSpec) *logical.Scan {
	s := c.unlisted()
	s.Pruned.Unlisted = false
	for _, p := range parts {
		s.Pruned.Partitions = append(s.Pruned.Partitions, logical.PartitionOf(s.Table, *p))
	}
	return s
}

func (c *chooser) overFiles(files []logical.File) *logical.Scan { return c.unlisted().Over(files) }

// queue reads a lazy listing in batches.
type queue[T any] struct {
	next  func() (T, error, bool)
	stop  func()
	ahead []T
}

func newQueue[T any](all iter.Seq2[T, error]) *queue[T] {
	next, stop := iter.Pull2(all)
	return &queue[T]{next: next, stop: stop}
}

// peek returns the next n items, or fewer at the end.
func (q *queue[T]) peek(n int) ([]T, error) {
	for len(q.ahead) < n {
		item, err, ok := q.next()
		if err != nil {
			return nil, err
		}
		if !ok {
			return q.ahead, nil
		}
		q.ahead = append(q.ahead, item)
	}
	return q.ahead[:n:n], nil
}

// take is like peek, but removes the items.
func (q *queue[T]) take(n int) ([]T, error) {
	items, err := q.peek(n)
	q.ahead = q.ahead[len(items):]
	return items, err
}
