package bind

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file chooses functions by the compatibility level. Where Athena's dialect got a function of its own after
// level 0.1, that level calls Hive's.

// textLevel is the compatibility level of the text that is being bound.
type textLevel struct {
	compat.Level
	// undecided names the definition if nothing shows which release stored it. Level is then only assumed.
	undecided string
	// fitsEarlier reports whether the query of a view binds at level 0.1. It is nil outside views.
	fitsEarlier func() bool
}

// levels is what the binder knows about compatibility levels.
type levels struct {
	level       textLevel
	viewLevels  map[string]compat.Level // the results of levelByTypes, by the names of views
	guesses     map[string]compat.Level // by textLevel.undecided, if a call did not get the assumed level
	samples     map[*ast.Call]bool      // the calls in conditions such as rand(42) < 0.5
	strictCalls map[*ast.Call]bool      // the calls that earlierForm has wrapped
	tries       int                     // the number of TRY calls around the expression
	recreates   bool                    // views have only the columns that they would have if they were created again
}

func newLevels(env *Env) levels {
	return levels{
		level:      textLevel{Level: compat.Of(env.Session.Settings), undecided: env.Undecided},
		viewLevels: map[string]compat.Level{}, guesses: map[string]compat.Level{}, samples: map[*ast.Call]bool{},
		strictCalls: map[*ast.Call]bool{},
	}
}

// atLevel applies the level of the named definition until leave is called.
func (b *binder) atLevel(stored compat.Level, name string) (leave func()) {
	outer := b.level
	b.level = textLevel{Level: stored}
	if stored == compat.Unrecorded {
		b.level = textLevel{Level: b.assumedLevel(), undecided: name}
	}
	return func() { b.level = outer }
}

// assumedLevel returns the level of a text that has none. A user cannot choose it for the text of another.
func (b *binder) assumedLevel() compat.Level {
	if b.foreignText {
		return cmp.Or(b.env.ServerLevel, compat.Default)
	}
	return compat.Of(b.session.Settings)
}

// fileAtLevel infers the table of a path. A view names its columns, so an undecided one starts with the later level: if
// they do not fit, the statement falls back to the stored records. Only batches of events also differ in their rows.
func (b *binder) fileAtLevel(t *ast.Table) (*catalog.Table, *logical.Values, error) {
	level, inView := b.level.Level, b.level.fitsEarlier != nil
	if b.level.undecided != "" {
		if inView {
			level = compat.EnrichedPaths.Since
		}
		tab, rows, err := b.env.File(t, level, warning.Discard)
		if err != nil || rows != nil {
			return nil, rows, err
		}
		if hasBatches(tab) && (!inView || b.level.fitsEarlier()) {
			level = b.level.Level
			b.warnAssumed("reads batches of events by path", level)
		}
	}
	return b.env.File(t, level, b.env.Warn)
}

func hasBatches(t *catalog.Table) bool {
	e := envelope.Find(property.Envelope.Get(t.Format.Props))
	return e != nil && e.HasBatches()
}

// changeOf returns the change that concerns a call in Athena's dialect, as far as its text shows, or nil.
func changeOf(e *ast.Call) *compat.Change {
	applies := true
	switch n := len(e.Args); e.Name.Name() {
	case "rand", "random":
		applies = n == 1
	case "width_bucket":
		applies = n != 2
	case "log", "to_date", "to_timestamp":
		applies = n == 2
	case "lpad", "rpad", "repeat":
		applies = n > 1 && slices.ContainsFunc(e.Args[1:], mayBeNegativeOrEmpty)
	case "chr":
		applies = slices.ContainsFunc(e.Args, mayBeNegativeOrEmpty)
	case "array_position", "array_remove", "date_add": // see earlierCall
		applies = false
	}
	if !applies {
		return nil
	}
	return compat.OfFunction(e.Name.Name())
}

func mayBeNegativeOrEmpty(e ast.Expr) bool {
	literal, ok := e.(*ast.Literal)
	return !ok || literal.Text == "" || literal.Kind != ast.LitString && literal.Text[0] == '-'
}

// changesValue reports whether c concerns more than the width of a number.
func changesValue(c *compat.Change) bool {
	return c != nil && c != compat.BigintCounts && c != compat.RealSums
}

// findCall returns the first call in n for whose change wanted holds, or nil.
func findCall(n ast.Node, wanted func(*compat.Change) bool) (found *ast.Call) {
	ast.Walk(n, func(n ast.Node) bool {
		if call, ok := n.(*ast.Call); ok && found == nil && wanted(changeOf(call)) {
			found = call
		}
		return found == nil
	})
	return found
}

// EarlierCall returns a call in n, which is in Athena's dialect, whose value at level l is not Athena's, or nil.
func EarlierCall(n ast.Node, l compat.Level) *ast.Call {
	return findCall(n, func(c *compat.Change) bool { return changesValue(c) && !l.Has(c) })
}

// callsHives reports whether the level makes e a call of Hive's function, although the dialect is Athena's.
func (b *binder) callsHives(e *ast.Call) bool {
	c, name := changeOf(e), e.Name.Name()
	switch {
	case b.d.Functions == "" || c == nil || b.strictCalls[e] || slices.Contains(chosenByArguments, name):
		return false
	case b.samples[e] && b.level.undecided != "": // the later meaning makes no sense
		b.warnAssumed("calls "+name, compat.V01)
		return true
	case b.samples[e] && b.level.Has(c):
		b.warn(warning.SuspiciousSQL.Newf("%s(n) is an integer below n, but is compared with a fraction: write %[1]s(), "+
			"or set %s=%s, at which n is a seed", name, settings.Compatibility.Key, compat.V01))
	}
	return b.lacks(c, name)
}

// lacks reports whether a call of function has its meaning from before c, which may be nil. An undecided definition
// gets a warning, and the earlier meaning where the later one could only add an error.
func (b *binder) lacks(c *compat.Change, function string) bool {
	if c == nil {
		return false
	}
	level := b.level.Level
	if b.level.undecided != "" && c != compat.BigintCounts {
		if c == compat.StrictArguments && b.tries == 0 {
			level = compat.V01
		}
		b.warnAssumed("calls "+function, level)
	}
	return !level.Has(c)
}

// warnAssumed warns that an action of the undecided definition gets the given level, and notes that for CurrentView.
func (b *binder) warnAssumed(action string, level compat.Level) {
	what := b.level.undecided
	if level != b.level.Level {
		b.guesses[what] = level
	}
	if b.foreignText && len(b.views) > 0 { // the user may not know the text
		what, action = "view "+b.views[0], "has a query"
	}
	b.warn(warning.Definition.Newf("%s has no compatibility level, and %s, which differs between the releases: "+
		"level %s is assumed; set %s and create it again", what, action, level, settings.Compatibility.Key))
}

// scalarName returns the name under which the scalar function of e is registered.
func (b *binder) scalarName(e *ast.Call) string {
	if b.callsHives(e) {
		return e.Name.Name()
	}
	return b.own(e.Name.Name())
}

// leveledCall is like call, and keeps the count of TRY calls.
func (p *exprContext) leveledCall(e *ast.Call) (expr.Expr, error) {
	if e.Name.Name() == "try" {
		p.b.tries++
		defer func() { p.b.tries-- }()
	}
	return p.call(e)
}

// noteSample notes if e compares rand(n) with a fraction.
func (b *binder) noteSample(e *ast.Binary) {
	switch e.Op {
	case ast.OpLt, ast.OpLe, ast.OpGt, ast.OpGe:
		for _, sides := range [][2]ast.Expr{{e.L, e.R}, {e.R, e.L}} {
			if call, ok := sides[0].(*ast.Call); ok && changeOf(call) == compat.RandomIntegers && isProperFraction(sides[1]) {
				b.samples[call] = true
			}
		}
	}
}

func isProperFraction(e ast.Expr) bool {
	literal, ok := e.(*ast.Literal)
	if !ok {
		return false
	}
	v, err := strconv.ParseFloat(literal.Text, 64)
	return err == nil && 0 < v && v < 1
}

// widenReals makes the arguments of an aggregate doubles, if the level has no real results for it.
func (b *binder) widenReals(e *ast.Call, args []expr.Expr) error {
	if b.d.Functions == "" || changeOf(e) != compat.RealSums {
		return nil
	}
	m := build(e.Span())
	for i, x := range args {
		if x.Type().ID() == arrow.FLOAT32 && b.lacks(compat.RealSums, e.Name.Name()) {
			args[i] = m.Cast(x, datatype.Double)
		}
	}
	return m.Err
}

// TableAtLevel returns t with the level l as a property, if l changes how t is read and t has no level of its own.
func TableAtLevel(t *catalog.Table, l compat.Level) *catalog.Table {
	if l.Has(compat.DetectionKeepsEscapes) || !serde.NeedsLevel(t.Format.Reader(), t.Properties()) {
		return t
	}
	t = t.Clone()
	if t.Props == nil {
		t.Props = map[string]string{}
	}
	t.Props[property.Compatibility.Key] = string(l)
	return t
}
