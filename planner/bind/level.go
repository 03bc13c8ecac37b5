package bind

import (
	"cmp"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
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
}

// levels is what the binder knows about compatibility levels.
type levels struct {
	level      textLevel
	viewLevels map[string]compat.Level // the results of levelByTypes, by the names of views
	guesses    map[string]compat.Level // by textLevel.undecided, if a call did not get the assumed level
	samples    map[*ast.Call]bool      // the calls in conditions such as rand(42) < 0.5
	tries      int                     // the number of TRY calls around the expression
	recreates  bool                    // views have only the columns that they would have if they were created again
}

func newLevels(env *Env) levels {
	return levels{
		level:      textLevel{compat.Of(env.Session.Settings), env.Undecided},
		viewLevels: map[string]compat.Level{}, guesses: map[string]compat.Level{}, samples: map[*ast.Call]bool{},
	}
}

// atLevel applies the level of the named definition until leave is called.
func (b *binder) atLevel(stored compat.Level, name string) (leave func()) {
	outer := b.level
	b.level = textLevel{Level: stored}
	if stored == compat.Unrecorded {
		b.level = textLevel{b.assumedLevel(), name}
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

// pathLevel returns the level at which paths are inferred. A view names its columns, so that of an undecided one may
// be the later level: if they do not fit, the statement falls back to the stored records.
func (b *binder) pathLevel() compat.Level {
	if b.level.undecided != "" && len(b.views) > 0 {
		return compat.EnrichedPaths.Since
	}
	return b.level.Level
}

// changeOf returns the change that concerns a call in Athena's dialect, or nil.
func changeOf(e *ast.Call) *compat.Change {
	c := compat.OfFunction(e.Name.Name())
	hasNoSeed := c == compat.RandomIntegers && len(e.Args) != 1
	hasBins := e.Name.Name() == "width_bucket" && len(e.Args) == 2
	if hasNoSeed || hasBins {
		return nil
	}
	return c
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
	c := changeOf(e)
	differsByCast := c == compat.RealSums || e.Name.Name() == "length" // see widenReals and textOverload
	if b.d.Functions == "" || c == nil || differsByCast {
		return false
	}
	if b.level.undecided != "" && changesValue(c) {
		return !b.guessLevel(e, c).Has(c)
	}
	if b.samples[e] && b.level.Has(c) {
		b.warn(warning.SuspiciousSQL.Newf("%s(n) is an integer below n, but is compared with a fraction: write %[1]s(), "+
			"or set %s=%s, at which n is a seed", e.Name.Name(), settings.Compatibility.Key, compat.V01))
	}
	return !b.level.Has(c)
}

// guessLevel returns the level for a call in an undecided definition, and warns. It prefers the earlier meaning where
// the later one makes no sense, or could only add an error.
func (b *binder) guessLevel(e *ast.Call, c *compat.Change) compat.Level {
	level := b.level.Level
	if wouldFail := c == compat.StrictDecoders && b.tries == 0; wouldFail || b.samples[e] {
		level = compat.V01
		b.guesses[b.level.undecided] = level
	}
	what, function := b.level.undecided, e.Name.Name()
	if b.foreignText && len(b.views) > 0 { // the user may not know the text
		what, function = "view "+b.views[0], "a function"
	}
	b.warn(warning.Definition.Newf("%s has no compatibility level, and calls %s, which differs between the releases: "+
		"level %s is assumed; set %s and create it again", what, function, level, settings.Compatibility.Key))
	return level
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
	if b.d.Functions == "" || changeOf(e) != compat.RealSums || b.level.Has(compat.RealSums) {
		return nil
	}
	m := build(e.Span())
	for i, x := range args {
		if x.Type().ID() == arrow.FLOAT32 {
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
