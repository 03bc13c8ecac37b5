package funcs

import (
	"bytes"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/text/textorder"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// The functions that warn if the order as text chooses wrongly among the strings of a group, or of an array. They return
// true. A plan makes the chosen value depend on that result, so that the check runs exactly if the value is used.
const (
	GroupOrderCheck = "$check_group_order"
	ArrayOrderCheck = "$check_array_order"
)

var groupOrderChecks = []Aggregate{{
	Name: GroupOrderCheck, Bind: bindGroupOrderCheck, Traits: AggTraits{IgnoresOrder: true},
	Doc: GroupOrderCheck + "(s, column, chosen): true, with a warning if the values of s have another order than " +
		"their texts. If chosen is 'min' or 'max', only that end of the order counts",
}}

// orderCheck is the state of GroupOrderCheck. Its partial result has a line for each candidate.
type orderCheck struct {
	ctx       *Ctx
	column    string
	end       int // end is 1 for max, -1 for min, and 0 if the whole order counts
	groups    []textorder.Candidates
	held      int64 // the bytes of the groups' candidates
	hasWarned bool
}

func newOrderCheck(function string, args []Arg) (func(*Ctx) *orderCheck, error) {
	options, err := optionsOf(function, args, 2)
	return func(c *Ctx) *orderCheck {
		return &orderCheck{ctx: c, column: options[0], end: b2i(options[1] == "max") - b2i(options[1] == "min")}
	}, err
}

func bindGroupOrderCheck(args []Arg) (AggBound, error) {
	newCheck, err := newOrderCheck(GroupOrderCheck, args)
	return AggBound{Casts: []arrow.DataType{datatype.String}, Type: datatype.Bool, Partial: datatype.Binary,
		New: func(c *Ctx) State { return newCheck(c) }}, err
}

func bindArrayOrderCheck(args []Arg) (Bound, error) {
	newCheck, err := newOrderCheck(ArrayOrderCheck, args)
	kernel := func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		elements, offset := listOf(args[0].Array)
		check, texts := newCheck(c), bytesOf(Vec{Array: elements})
		var candidates textorder.Candidates
		for i := range args[0].Len() {
			candidates.Reset()
			for at, end := offset(i); at < end && !args[0].Null(i); at++ {
				if !texts.nulls.at(at) {
					candidates.Add(texts.at(at))
				}
			}
			check.judge(&candidates)
		}
		return allTrue(c.Mem, n), nil
	}
	return Bound{Casts: []arrow.DataType{datatype.Array(datatype.String)}, Type: datatype.Bool, Kernel: kernel}, err
}

func (s *orderCheck) judge(candidates *textorder.Candidates) {
	if s.hasWarned {
		return
	}
	if x, y := candidates.Misordered(s.end); x != nil {
		s.hasWarned = true
		s.ctx.Warn(textorder.Check{Column: s.column, Selects: true}.Warning(x, y))
	}
}

func (s *orderCheck) Grow(n int)  { s.groups = grow(s.groups, n) }
func (s *orderCheck) Size() int64 { return sizeOf(s.groups) + s.held }

func (s *orderCheck) Update(groups []uint32, args []Vec) error {
	texts := bytesOf(args[0])
	for i, g := range groups {
		if texts.nulls.at(i) {
			continue
		}
		s.held -= s.groups[g].Size()
		for line := range bytes.SplitSeq(texts.at(i), []byte("\n")) {
			s.groups[g].Add(line)
		}
		s.held += s.groups[g].Size()
	}
	return nil
}

func (s *orderCheck) Merge(groups []uint32, partial arrow.Array) error {
	return s.Update(groups, []Vec{{Array: partial}})
}

func (s *orderCheck) Partial(mem memory.Allocator) (arrow.Array, error) {
	var all []byte
	lines := make([][]byte, len(s.groups))
	for g := range s.groups {
		from := len(all)
		for text := range s.groups[g].All {
			all = append(append(all, text...), '\n')
		}
		lines[g] = all[from:]
	}
	return bytesArray(mem, datatype.Binary, lines, nil)
}

func (s *orderCheck) Final(mem memory.Allocator) (arrow.Array, error) {
	for g := range s.groups {
		s.judge(&s.groups[g])
	}
	return allTrue(mem, len(s.groups)), nil
}

func allTrue(mem memory.Allocator, n int) arrow.Array {
	out := newBools(&Ctx{Mem: mem}, n)
	memory.Set(out.bits, 0xff)
	return out.finish()
}
