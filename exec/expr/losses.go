package expr

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file warns of the strings that implicit casts have turned into NULL, unless their rows did not need them. The
// evaluator computes operands in any order and for more rows than necessary, so it only notes that a batch has such
// strings. A second pass over that batch then follows the conditions.

// loss is the rows of a batch in which a checked call loses its string.
type loss struct {
	call *Call
	rows truth
}

func (l loss) warning(example []byte) warning.Warning {
	at, to := l.call.conversion()
	column := Written(l.call.Args[at])
	if !l.call.parsesTime() {
		return warning.Unconverted(column, datatype.Name(to), example)
	}
	// The statement has asked for this conversion, and may rely on its NULLs, so strict mode accepts it.
	const text = "values of %s that %s cannot read count as NULL, such as %.60q: " +
		"parse them with a pattern that fits, or accept that with try(…)"
	return warning.SuspiciousSQL.Newf(text, column, l.call.Name, example).OfColumn(column)
}

// lossFinder is the second pass.
type lossFinder struct {
	c     *funcs.Ctx // without warnings, which the first pass has given
	batch *input
	err   error
}

// evalAndWarn is eval for a whole batch.
func evalAndWarn(c *funcs.Ctx, e Expr, batch *input) (funcs.Vec, error) {
	v, err := eval(c, e, batch)
	if err != nil {
		return v, err
	}
	if err := warnOfLosses(c, e, batch); err != nil {
		v.Release()
		return funcs.Vec{}, err
	}
	return v, nil
}

// warnOfLosses gives the warnings of e, which has been computed for batch. They have no count, because an expression
// is not always computed once for each row.
func warnOfLosses(c *funcs.Ctx, e Expr, batch *input) error {
	if !batch.hasLosses {
		return nil
	}
	quiet := *c
	quiet.Warn = warning.Discard
	f := lossFinder{c: &quiet, batch: batch}
	for _, l := range f.find(e, allTrue(batch.n)) {
		if _, example := f.convert(l.call, l.rows); example != nil {
			c.Warn(l.warning(example))
		}
	}
	return f.err
}

// find returns the losses that affect the value of e in the given rows.
func (f *lossFinder) find(e Expr, rows truth) (losses []loss) {
	if f.err != nil || rows.count() == 0 || !ChecksCasts(e) {
		return nil
	}
	call, ok := e.(*Call)
	if !ok {
		return f.inCase(e.(*Case), rows)
	}
	switch call.Name {
	case "and", "or":
		return f.inConnective(call, rows)
	case "isnull", "isnotnull", "try": // they expect failures: x + 0 IS NULL asks whether x is a number
		return nil
	}
	for i, arg := range call.Args {
		losses = append(losses, f.find(arg, rows)...)
		if hasFallback := call.Name == "coalesce" && i+1 < len(call.Args); hasFallback {
			// This is the usual way to try several patterns.
			losses = slices.DeleteFunc(losses, func(l loss) bool { return l.call.parsesTime() })
			_, rows = f.split(mustCall("isnotnull", []Expr{arg}), rows)
		}
	}
	if call.check != noCheck {
		lost, _ := f.convert(call, rows)
		losses = append(losses, loss{call, lost})
	}
	return losses
}

func (f *lossFinder) inCase(e *Case, rows truth) (losses []loss) {
	for _, w := range e.Whens {
		taken, others := f.split(w.Cond, rows)
		losses = slices.Concat(losses, f.find(w.Cond, rows), f.find(w.Then, taken))
		rows = others
	}
	return append(losses, f.find(e.Else, rows)...)
}

// inConnective leaves out the rows that any operand decides without a loss of its own.
func (f *lossFinder) inConnective(e *Call, open truth) (losses []loss) {
	for _, operand := range e.Args {
		own := f.find(operand, open)
		holds, others := f.split(operand, open)
		open = holds
		if e.Name == "or" {
			open = others
		}
		for _, l := range own {
			open.or(l.rows)
		}
		losses = append(losses, own...)
	}
	for _, l := range losses {
		l.rows.and(open)
	}
	return losses
}

// split divides rows into those for which cond may be true, and those for which it may not.
func (f *lossFinder) split(cond Expr, rows truth) (holds, others truth) {
	if f.err != nil || rows.count() == 0 || IsVolatile(cond) {
		return rows, rows
	}
	in := f.batch.sub(rows.rows())
	defer in.release()
	kept, err := unrejected(f.c, cond, in)
	if err != nil {
		f.err = err
		return rows, rows
	}
	holds = allFalse(rows.n)
	for _, i := range kept.rows() {
		holds.set(in.sel[i])
	}
	return holds, rows.without(holds)
}

// convert returns those of the rows in which call loses its string, and the least of these strings.
func (f *lossFinder) convert(call *Call, rows truth) (lost truth, least []byte) {
	lost = allFalse(rows.n)
	at, _ := call.conversion()
	if f.err != nil || rows.count() == 0 || IsVolatile(call.Args[at]) {
		return lost, nil
	}
	f.err = f.eachLost(call, rows.rows(), func(row int32, text []byte) {
		lost.set(row)
		if least == nil || bytes.Compare(text, least) < 0 {
			least = append(least[:0], text...)
		}
	})
	return lost, least
}

// eachLost visits the strings that call loses. If computing a string fails, the first pass has not needed its row.
func (f *lossFinder) eachLost(call *Call, rows []int32, visit func(row int32, text []byte)) error {
	in := f.batch.sub(rows)
	defer in.release()
	at, _ := call.conversion()
	v, err := eval(f.c, call.Args[at], in)
	switch half := len(rows) / 2; {
	case failsOnRow(err) && half == 0:
		return nil
	case failsOnRow(err):
		return cmp.Or(f.eachLost(call, rows[:half], visit), f.eachLost(call, rows[half:], visit))
	case err != nil:
		return err
	}
	defer v.Release()
	texts, err := Expand(f.c, v, in.n)
	if err != nil {
		return err
	}
	defer texts.Release()
	values, err := f.converted(call, texts, in)
	if failsOnRow(err) { // an invalid pattern, which the first pass has not needed
		return nil
	}
	if err != nil {
		return err
	}
	defer values.Release()
	for i, text := range call.unconverted(texts, values) {
		visit(rows[i], text)
	}
	return nil
}

// converted returns what call makes of texts, which are its strings for the rows of in. The caller releases it.
func (f *lossFinder) converted(call *Call, texts arrow.Array, in *input) (arrow.Array, error) {
	if !call.parsesTime() {
		return call.convert(f.c, texts)
	}
	v, err := eval(f.c, call, in)
	if err != nil {
		return nil, err
	}
	defer v.Release()
	return Expand(f.c, v, in.n)
}
