package deparse

import (
	"maps"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/logical"
)

func (p *printer) aggregate(n *logical.Aggregate) (*block, error) {
	if sets, ok := n.Input.(*logical.GroupingSets); ok && n.Always != nil && p.groupingID != "" {
		return p.groupingSets(n, sets)
	}
	b, err := p.groupInput(n, n.Input)
	if err != nil {
		return nil, err
	}
	keys, err := p.exprs(n.Keys, b.source)
	if err != nil {
		return nil, err
	}
	out := *b
	out.stage, out.cols = grouped, map[uint32]value{}
	for i, key := range keys {
		out.cols[n.Out[i].ID] = value{text: key}
		if _, constant := n.Keys[i].(*expr.Literal); !constant && !isPosition(key) {
			out.groupBy = append(out.groupBy, key)
		}
	}
	if len(keys) > 0 && len(out.groupBy) == 0 { // the groups of constants: none without rows
		out.having = []string{"count(*) > 0"}
	}
	if err := p.calls(n, b, &out); err != nil || n.Always == nil {
		return &out, err
	}
	return p.orTotal(n, b, &out)
}

// groupInput returns the block for the input node of the aggregate n. It wraps the block in a subquery where necessary, so that the SQL text of its
// columns can be inlined in the expressions of n.
func (p *printer) groupInput(n *logical.Aggregate, in logical.Node) (*block, error) {
	b, err := p.node(in)
	if err != nil {
		return nil, err
	}
	if b.stage > filtered {
		return p.nested(b, in.Fields())
	}
	es := append([]expr.Expr{}, n.Keys...)
	for _, c := range n.Calls {
		es = append(es, c.Args...)
		if c.Filter != nil {
			es = append(es, c.Filter)
		}
	}
	return p.readable(b, in, es)
}

// calls translates the aggregate function calls of n and adds them as columns to the block out.
func (p *printer) calls(n *logical.Aggregate, in, out *block) error {
	for _, c := range n.Calls {
		u := use{name: c.Name, exprs: c.Args, t: c.Out.T, at: c.At, aggregate: true, distinct: c.Distinct && !ignoresDistinct(c.Name)}
		text, err := p.aggregateCall(u, c.Filter, in)
		if err != nil {
			return err
		}
		out.cols[c.Out.ID] = value{text: text}
	}
	return nil
}

func ignoresDistinct(name string) bool {
	f := funcs.FindAggregate(name)
	return f != nil && f.IgnoresDistinct
}

func (p *printer) aggregateCall(u use, filter expr.Expr, in *block) (string, error) {
	var err error
	if u.args, err = p.exprs(u.exprs, in.source); err != nil {
		return "", err
	}
	if filter != nil {
		if u.filter, err = p.expr(filter, in.source); err != nil {
			return "", err
		}
	}
	h := p.functions().find("aggregate", u.name, u.exprs)
	if p.hiveQL && u.filter != "" { // the aggregates in its table leave out the rows whose first argument is NULL
		if len(u.args) == 0 {
			u.args, h.text = []string{"1"}, "count($1)"
		}
		u.args[0], u.filter = "CASE WHEN "+u.filter+" THEN "+u.args[0]+" END", ""
	}
	return p.write(h, u)
}

// groupingSets writes GROUP BY with grouping sets that include (), whose group exists even for empty input.
func (p *printer) groupingSets(n *logical.Aggregate, sets *logical.GroupingSets) (*block, error) {
	b, err := p.groupInput(n, sets.Input)
	if err != nil {
		return nil, err
	}
	keys := make([]string, len(sets.Keys))
	for i, id := range sets.Keys {
		keys[i] = b.cols[id].text
		if !isColumn(keys[i]) {
			if b, err = p.nested(b, sets.Input.Fields()); err != nil {
				return nil, err
			}
			return p.groupSets(n, sets, b)
		}
	}
	return p.groupSets(n, sets, b)
}

// groupSets is groupingSets for keys that are columns of b.
func (p *printer) groupSets(n *logical.Aggregate, sets *logical.GroupingSets, b *block) (*block, error) {
	keys := make([]string, len(sets.Keys))
	in := *b
	in.cols = maps.Clone(b.cols)
	for i, id := range sets.Keys {
		keys[i] = b.cols[id].text
		in.cols[sets.Out[i].ID] = value{text: keys[i]}
	}
	// GROUPING has one bit per key, with the first key in the highest bit. A bit is 1 if the set omits the key.
	id := "CASE " + p.groupingID + "(" + strings.Join(keys, ", ") + ")"
	var lists []string
	for i, set := range sets.Sets {
		mask := 1<<len(keys) - 1
		names := make([]string, len(set))
		for j, k := range set {
			mask &^= 1 << (len(keys) - 1 - k)
			names[j] = keys[k]
		}
		lists = append(lists, "("+strings.Join(names, ", ")+")")
		id += " WHEN " + strconv.Itoa(mask) + " THEN " + strconv.FormatInt(sets.GID[i], 10)
	}
	in.cols[sets.ID.ID] = value{text: id + " END"}
	out := in
	out.stage, out.cols = grouped, map[uint32]value{}
	out.groupBy = []string{"GROUPING SETS (" + strings.Join(lists, ", ") + ")"}
	for i, key := range n.Keys {
		text, err := p.expr(key, in.source)
		if err != nil {
			return nil, err
		}
		out.cols[n.Out[i].ID] = value{text: text}
	}
	for _, c := range n.Calls {
		for _, a := range append(c.Args[:len(c.Args):len(c.Args)], c.Filter) {
			if a != nil && (reads(a, sets.Out) || reads(a, []logical.Field{sets.ID})) {
				return nil, p.refuse(c.At, c.Name+" of a key of grouping sets", "the engine would use the key's value from the table")
			}
		}
	}
	if err := p.calls(n, &in, &out); err != nil || p.setsOfNoRows {
		return &out, err
	}
	return p.orTotal(n, &in, &out)
}

// orTotal returns the union of the given groups and a fallback row. The fallback row is the total for the empty grouping set (), and appears only if the
// input has no rows.
func (p *printer) orTotal(n *logical.Aggregate, in, groups *block) (*block, error) {
	total := *in
	total.stage, total.cols, total.having = grouped, map[uint32]value{}, []string{"count(*) = 0"}
	for i, key := range n.Always {
		text, err := p.expr(key, in.source)
		if err != nil {
			return nil, err
		}
		total.cols[n.Out[i].ID] = value{text: text}
	}
	if err := p.calls(n, in, &total); err != nil {
		return nil, err
	}
	fields := n.Fields()
	names := p.columnNames(fields)
	var parts []string
	for _, b := range []*block{groups, &total} {
		text, err := b.text(fields, names)
		if err != nil {
			return nil, err
		}
		parts = append(parts, text)
	}
	return p.combined(parts, " UNION ALL ", fields, names), nil
}

// repeated returns a block that repeats each input row of n once for each grouping set.
func (p *printer) repeated(n *logical.GroupingSets) (*block, error) {
	b, err := p.node(n.Input)
	if err != nil {
		return nil, err
	}
	if b, err = p.upTo(filtered, b, n.Input); err != nil {
		return nil, err
	}
	sets := p.name(p.alias("sets"))
	rows := make([][]string, len(n.Sets))
	for i, id := range n.GID {
		rows[i] = []string{strconv.Itoa(i), strconv.FormatInt(id, 10)}
	}
	out := *b
	if out.from != "" {
		out.from += " CROSS JOIN "
	}
	out.from += p.values(rows, sets, "nr", "id")
	out.joined = true
	out.cols = maps.Clone(b.cols)
	number := column(sets, "nr")
	for i, f := range n.Out {
		var in []string
		for s, set := range n.Sets {
			for _, k := range set {
				if k == i {
					in = append(in, strconv.Itoa(s))
				}
			}
		}
		old := b.cols[n.Keys[i]]
		v := value{err: old.err, once: old.once}
		if len(in) == 0 {
			v.text = "NULL"
		} else {
			v.text = "CASE WHEN " + number + " IN (" + strings.Join(in, ", ") + ") THEN " + old.text + " END"
		}
		out.cols[f.ID] = v
	}
	out.cols[n.ID.ID] = value{text: column(sets, "id")}
	return &out, nil
}
