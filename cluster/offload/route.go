package offload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/inspect"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/planner/deparse"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// The values of the setting winnow.engine besides the names of engines.
const (
	Local   = "local"   // winnow itself
	Cluster = "cluster" // the same: it uses all workers that there are
	Auto    = "auto"    // what reads much goes to another engine
)

// Route says where a query runs.
type Route struct {
	Engine *Engine // nil: winnow runs it
	SQL    string  // that Engine gets
	Why    string
}

// Query is a query for which Route looks for an engine.
type Query struct {
	Plan    logical.Node // as the binder makes it
	Session *funcs.Session
	Source  catalog.Source
	// Replaced lists the canonical folders in which replaced files are still in place; it may be nil.
	Replaced func() ([]string, error)
	// Foreign says why winnow cannot read a table of the query; nil: it reads all.
	Foreign error
	// Sample looks at files of a table in some of its folders. It may be nil.
	Sample func(t *catalog.Table, folders []string) (inspect.Unportable, error)
	// Own names something in the query that only winnow has, such as a file or sys.queries; "": nothing.
	Own string
	// Bytes returns how many bytes of files winnow would read.
	Bytes func() (int64, error)
	// MaxLocalBytes is how many bytes winnow reads itself under Auto.
	MaxLocalBytes int64
	// Billed: Auto may choose an engine that charges for the bytes that it reads.
	Billed bool
}

// IsLocal reports whether a value of winnow.engine means winnow itself.
func IsLocal(to string) bool { return to == Local || to == Cluster }

// Route decides where q runs. to is the value of winnow.engine in lower case.
func (e *Engines) Route(ctx context.Context, to string, q *Query) (*Route, error) {
	switch {
	case IsLocal(to):
		return &Route{Why: "winnow.engine is " + to}, nil
	case to == Auto:
		return e.auto(ctx, q)
	}
	x, err := e.find(to)
	if err != nil {
		return nil, err
	}
	if q.Own != "" && !scans(q.Plan) {
		return &Route{Why: q.Own + " is winnow's own"}, nil
	}
	r, err := e.to(ctx, x, q)
	if err != nil {
		return nil, err
	}
	r.Why = "winnow.engine is " + to
	return r, nil
}

// WithOffloadHint returns err, with the hint that other engines take larger queries if it says that one is too large for winnow.
func (e *Engines) WithOffloadHint(err error) error {
	var d *diag.Error
	if !errors.As(err, &d) || d.Kind != diag.Limit || !strings.Contains(d.Hint, op.MoreMemory) && !strings.Contains(d.Hint, op.FewerRows) {
		return err
	}
	out := *d
	how := "winnow help engines"
	if e != nil {
		how = "set winnow.engine=" + e.list[0].Name()
	}
	out.Hint += ", or let another engine run the query: " + how
	return &out
}

// scans reports whether n reads a table.
func scans(n logical.Node) bool {
	if _, ok := n.(*logical.Scan); ok {
		return true
	}
	for _, in := range n.Inputs() {
		if scans(in) {
			return true
		}
	}
	return false
}

func (e *Engines) auto(ctx context.Context, q *Query) (*Route, error) {
	if e == nil || len(e.list) == 0 {
		return &Route{Why: "no other engine is set"}, nil
	}
	why, away, err := q.beyond()
	if err != nil || !away {
		return &Route{Why: why}, err
	}
	var not []string
	for _, x := range e.list {
		if x.Billed() && !q.Billed {
			not = append(not, x.Name()+" charges for what it reads, and winnow.engine.auto.billed is false")
			continue
		}
		r, err := e.to(ctx, x, q)
		if err == nil {
			r.Why = why
			return r, nil
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		not = append(not, reason(err))
	}
	why += ", but " + strings.Join(not, "; ")
	if q.Foreign != nil {
		return nil, diag.Errorf(diag.Unsupported, "%s", why)
	}
	return &Route{Why: why}, nil
}

// beyond reports whether Auto looks for another engine, and why or why not.
func (q *Query) beyond() (why string, is bool, err error) {
	if q.Foreign != nil {
		return reason(q.Foreign), true, nil
	}
	n, err := q.Bytes()
	if n <= q.MaxLocalBytes {
		return fmt.Sprintf("it reads %d bytes, not more than the %d of winnow.engine.auto.bytes", n, q.MaxLocalBytes), false, err
	}
	return fmt.Sprintf("it reads %d bytes, more than the %d of winnow.engine.auto.bytes", n, q.MaxLocalBytes), true, err
}

// reason returns err without its kind.
func reason(err error) string {
	var d *diag.Error
	if errors.As(err, &d) {
		return d.Msg
	}
	return err.Error()
}

// to returns the way of q to x, or why x cannot run it.
func (e *Engines) to(ctx context.Context, x *Engine, q *Query) (*Route, error) {
	if q.Own != "" {
		return nil, diag.Errorf(diag.Unsupported, "%s cannot be asked in %s: only winnow has it", q.Own, x.Name()).WithHint("set winnow.engine=local")
	}
	for _, f := range q.Plan.Fields() {
		if datatype.IsNested(f.T) && (datatype.IsZoned(f.T) || strings.Contains(datatype.Name(f.T), "binary")) {
			return nil, diag.Errorf(diag.Unsupported, "%s does not give column %s: bytes and times with a zone within %s", x.Name(), f.Name, datatype.Name(f.T))
		}
	}
	to := x.Target()
	to.Session = q.Session
	var last usable
	to.Table = func(t *catalog.Table) (_ string, err error) {
		last, err = e.table(ctx, x, q, t)
		return last.from, err
	}
	to.Column = func(t *catalog.Table, name string) error {
		if x.Tables.Texts != nil && slices.ContainsFunc(x.Tables.Texts(t), func(c catalog.Column) bool { return c.Name == name }) {
			return diag.Errorf(diag.Unsupported, "column %s of %s has delimiters of its own, so it is a text in %s", name, t.FullName(), x.Name()).
				WithHint("keep the table in the metastore of that engine, or copy it to Parquet")
		}
		if !slices.Contains(last.misread, name) {
			return nil
		}
		return diag.Errorf(diag.Unsupported, "column %s of %s has dates or times in a form that %s may read as NULL", name, t.FullName(), x.Name()).
			WithHint("declare it as string and convert it in the query, or copy the table to Parquet")
	}
	sql, err := deparse.SQL(q.Plan, to)
	if err != nil {
		return nil, err
	}
	return &Route{Engine: x, SQL: sql}, nil
}
