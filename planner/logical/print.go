package logical

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
)

// Print returns a plan as EXPLAIN shows it: one line per node, with its inputs indented below it. A Shared subtree is printed once.
func Print(n Node) string {
	p := printer{shared: map[uint32]bool{}}
	p.node(n, 0)
	return p.b.String()
}

type printer struct {
	b      strings.Builder
	shared map[uint32]bool // IDs of subtrees that are already printed
}

func (p *printer) node(n Node, depth int) {
	p.b.Grow(2 * depth) // it doubles the buffer, whereas writing adds a quarter
	p.b.WriteString(strings.Repeat("  ", depth))
	p.b.WriteString(Describe(n))
	if s, ok := n.(*Shared); ok {
		if p.shared[s.ID] {
			p.b.WriteString(" (drawn above)\n")
			return
		}
		p.shared[s.ID] = true
	}
	p.b.WriteByte('\n')
	for _, in := range n.Inputs() {
		p.node(in, depth+1)
	}
}

// Describe returns the line that Print writes for n.
func Describe(n Node) string {
	//exhaustive:logical.Node
	switch n := n.(type) {
	case *Scan:
		return describeScan(n)
	case *Values:
		return fmt.Sprintf("Values %s [%s]", Plural(len(n.Rows), "row"), names(n.Out))
	case *Filter:
		return "Filter " + conjuncts(n.Conds)
	case *Project:
		return "Project [" + projections(n) + "]"
	case *Aggregate:
		return describeAggregate(n)
	case *GroupingSets:
		return describeSets(n)
	case *Join:
		return describeJoin(n)
	case *Sort:
		return "Sort " + sortKeys(n.Keys) + number(" limit ", n.Limit)
	case *Limit:
		return describeLimit(n)
	case *Window:
		return describeWindow(n)
	case *Union:
		return "Union [" + names(n.Out) + "]"
	case *SetOp:
		return describeSetOp(n)
	case *Generate:
		return describeGenerate(n)
	case *Transform:
		return fmt.Sprintf("Transform [%s] using %s as [%s]", list(n.Args), strings.Join(quoted(n.Command), " "), names(n.Out))
	case *EnforceSingleRow:
		return "EnforceSingleRow"
	case *SampleRows:
		return "Sample " + describeSample(&n.Sample)
	case *Shared:
		return fmt.Sprintf("Shared #%d [%s]", n.ID, names(n.Out))
	case *Write:
		return fmt.Sprintf("Write %s%s", n.Table.FullName(), number(" dynamic ", int64(n.Dynamic)))
	}
	return fmt.Sprintf("%T", n)
}

func describeScan(n *Scan) string {
	var b strings.Builder
	b.WriteString("Scan " + n.Table.FullName())
	if n.Alias != "" && n.Alias != n.Table.Name {
		b.WriteString(" as " + n.Alias)
	}
	var shown []Field
	for _, c := range n.Columns {
		if c.Field.Hidden {
			continue
		}
		f := c.Field
		if len(c.Path) > 0 && !c.Entry {
			f.Name += "{" + strings.ReplaceAll(strings.Join(c.Path, " "), "\x00", "") + "}" // see serde.IntoEntry
		}
		shown = append(shown, f)
	}
	b.WriteString(" [" + names(shown) + "]")
	if len(n.Filters) > 0 {
		b.WriteString(" where " + conjuncts(n.Filters))
	}
	if n.Pruned != nil && n.Pruned.Listed != nil {
		b.WriteString(describeListed(n.Table.Version, n.Pruned.Listed))
	} else if n.Pruned != nil {
		b.WriteString(" partitions " + strconv.Itoa(len(n.Pruned.Partitions)))
		if n.Pruned.Total >= 0 {
			b.WriteString("/" + strconv.Itoa(n.Pruned.Total))
		}
		if n.Pruned.Time != "" {
			b.WriteString(" by the time in " + n.Pruned.Time)
		}
	}
	if n.Narrowed {
		b.WriteString(" narrowed at run time")
	}
	if len(n.ColocateBy) > 0 {
		var by []Field
		for _, c := range n.Columns {
			if slices.Contains(n.ColocateBy, c.Field.ID) {
				by = append(by, c.Field)
			}
		}
		b.WriteString(" colocated by [" + names(by) + "]")
	}
	if n.Sample != nil {
		b.WriteString(" sample " + describeSample(n.Sample))
	}
	b.WriteString(number(" limit ", n.Limit))
	if n.Limit > 0 && n.Pruned != nil && len(n.Pruned.Partitions) > 0 && n.Pruned.Partitions[0].Group > 0 {
		b.WriteString(" for each value")
	}
	return b.String()
}

func describeListed(v catalog.Version, list *catalog.FileList) string {
	text := fmt.Sprintf(" %s manifests %d/%d files %d", v, list.Manifests, list.TotalManifests, len(list.Files))
	if list.TotalFiles >= 0 {
		text += "/" + strconv.Itoa(list.TotalFiles)
	}
	return text + number(" delete files ", int64(list.DeleteFiles))
}

func describeSample(s *Sample) string {
	switch {
	case s.Buckets > 0:
		on := "rand()"
		if len(s.On) > 0 {
			on = list(s.On)
		}
		return fmt.Sprintf("bucket %d of %d on %s", s.Bucket, s.Buckets, on)
	case s.Rows > 0:
		return Plural(int(s.Rows), "row")
	case s.Bytes > 0:
		return fmt.Sprintf("%d bytes", s.Bytes)
	}
	return strconv.FormatFloat(s.Percent, 'g', -1, 64) + " percent"
}

func projections(n *Project) string {
	var parts []string
	for i, e := range n.Exprs {
		c, ok := e.(*expr.Column)
		switch {
		case ok && n.Out[i].Hidden:
		case ok && (c.Name == n.Out[i].Name || strings.HasSuffix(c.Name, "."+n.Out[i].Name)):
			parts = append(parts, expr.Print(e))
		default:
			parts = append(parts, expr.Print(e)+" as "+n.Out[i].Name)
		}
	}
	return strings.Join(parts, ", ")
}

func describeAggregate(n *Aggregate) string {
	calls := make([]string, len(n.Calls))
	for i, c := range n.Calls {
		calls[i] = DescribeCall(c)
	}
	s := "Aggregate"
	if len(n.Keys) > 0 {
		s += " by [" + list(n.Keys) + "]"
	}
	if len(calls) > 0 {
		s += " [" + strings.Join(calls, ", ") + "]"
	}
	return s
}

// DescribeCall returns the text of an aggregate call, such as count(distinct a).
func DescribeCall(c AggCall) string { return call(c.Name, c.Args, c.Distinct, c.Filter) }

func call(name string, args []expr.Expr, distinct bool, filter expr.Expr) string {
	text := list(args)
	if len(args) == 0 && name == "count" {
		text = "*"
	}
	if distinct {
		text = "distinct " + text
	}
	s := name + "(" + text + ")"
	if filter != nil {
		s += " filter (where " + expr.Print(filter) + ")"
	}
	return s
}

func describeSets(n *GroupingSets) string {
	sets := make([]string, len(n.Sets))
	for i, set := range n.Sets {
		in := make([]Field, len(set))
		for j, k := range set {
			in[j] = n.Out[k]
		}
		sets[i] = "(" + names(in) + ")"
	}
	if n.Merged {
		return "GroupingSets merged " + strings.Join(sets, ", ")
	}
	return "GroupingSets " + strings.Join(sets, ", ")
}

var joinNames = [...]string{
	Inner: "Join", Left: "LeftJoin", Right: "RightJoin", Full: "FullJoin", Semi: "SemiJoin", Anti: "AntiJoin",
	NullAwareAnti: "NullAwareAntiJoin", Mark: "MarkJoin", RightSemi: "RightSemiJoin", RightAnti: "RightAntiJoin", KeyFilter: "KeyFilter",
}

func describeJoin(n *Join) string {
	s := joinNames[n.Kind]
	if n.Kind == Inner && len(n.On) == 0 {
		s = "CrossJoin"
	}
	if len(n.On) > 0 {
		s += " on " + conjuncts(n.On)
	}
	if n.Kind == Mark {
		s += " as " + n.MarkOut.Name
	}
	if n.Broadcast {
		s += " broadcast"
	}
	reduced := make([]expr.Expr, len(n.Reduces))
	for i, c := range n.Reduces {
		reduced[i] = c
	}
	if len(reduced) > 0 {
		s += " reducing " + list(reduced)
	}
	if n.NoLookup {
		s += " testing all pairs"
	}
	return s
}

func describeLimit(n *Limit) string {
	s := "Limit"
	if n.Count >= 0 {
		s += " " + strconv.FormatInt(n.Count, 10)
	}
	return s + number(" offset ", n.Offset)
}

func describeWindow(n *Window) string {
	calls := make([]string, len(n.Calls))
	for i, c := range n.Calls {
		calls[i] = call(c.Name, c.Args, c.Distinct, c.Filter)
		if c.IgnoreNulls {
			calls[i] += " ignore nulls"
		}
		if funcs.FindWindow(c.Name) == nil { // functions such as rank have no frame
			calls[i] += " " + describeFrame(c.Frame)
		}
	}
	s := "Window"
	if len(n.PartitionBy) > 0 {
		s += " partition by [" + list(n.PartitionBy) + "]"
	}
	if len(n.OrderBy) > 0 {
		s += " order by " + sortKeys(n.OrderBy)
	}
	if n.Pattern != nil {
		return s + " " + n.Pattern.describe()
	}
	return s + " [" + strings.Join(calls, ", ") + "]"
}

var frameUnits = [...]string{Rows: "rows", Range: "range", Groups: "groups"}

var exclusions = [...]string{ExcludeCurrentRow: " without the row", ExcludeGroup: " without the row's group", ExcludeTies: " without ties"}

func describeFrame(f Frame) string {
	return frameUnits[f.Unit] + " " + describeBound(f.Start) + ".." + describeBound(f.End) + exclusions[f.Exclude]
}

func describeBound(b FrameBound) string {
	switch b.Kind {
	case Preceding:
		return expr.Print(b.Offset) + " preceding"
	case Following:
		return expr.Print(b.Offset) + " following"
	case CurrentRow:
		return "current"
	}
	return "unbounded"
}

func describeSetOp(n *SetOp) string {
	s := "Intersect"
	if n.Except {
		s = "Except"
	}
	if n.All {
		s += "All"
	}
	return s + " [" + names(n.Out) + "]"
}

func describeGenerate(n *Generate) string {
	s := "Generate"
	if n.Outer {
		s += " outer"
	}
	return s + " " + call(n.Function, n.Args, false, nil) + " as [" + names(n.Out) + "]"
}

func names(fields []Field) string {
	parts := make([]string, len(fields))
	for i, f := range fields {
		parts[i] = f.Name
	}
	return strings.Join(parts, ", ")
}

func list(exprs []expr.Expr) string {
	parts := make([]string, len(exprs))
	for i, e := range exprs {
		parts[i] = expr.Print(e)
	}
	return strings.Join(parts, ", ")
}

func conjuncts(exprs []expr.Expr) string {
	parts := make([]string, len(exprs))
	for i, e := range exprs {
		parts[i] = expr.Print(e)
	}
	return strings.Join(parts, " and ")
}

func sortKeys(keys []SortKey) string {
	parts := make([]string, len(keys))
	for i, k := range keys {
		parts[i] = expr.Print(k.Expr)
		if k.Descending {
			parts[i] += " desc"
		}
		if k.NullsFirst {
			parts[i] += " nulls first"
		}
	}
	return "[" + strings.Join(parts, ", ") + "]"
}

func quoted(args []string) []string {
	out := make([]string, len(args))
	for i, a := range args {
		out[i] = strconv.Quote(a)
	}
	return out
}

// number returns label followed by n, or "" if n is 0.
func number(label string, n int64) string {
	if n == 0 {
		return ""
	}
	return label + strconv.FormatInt(n, 10)
}

// Plural returns a count with its noun, such as "1 row" or "2 rows".
func Plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}
