package funcs

import (
	"cmp"
	"encoding/binary"
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/funcs/sketch"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// sketchAggregates build and merge the sketches that can be stored.
var sketchAggregates = []Aggregate{
	{
		Name: "approx_set", Uses: Grouped.first, IgnoresDistinct: true, Bind: bindApproxSet,
		Doc:    "approx_set(x): a HyperLogLog of numbers or strings, for merge and cardinality (standard error 1.6%)",
		Traits: AggTraits{IgnoresOrder: true},
	},
	{
		Name: "tdigest_agg", Bind: bindTDigestAgg,
		Doc: "tdigest_agg(x[, weight]): a tdigest of the numbers, for merge and value_at_quantile",
	},
	{
		Name: "qdigest_agg", Bind: bindQDigestAgg,
		Doc: "qdigest_agg(x[, weight[, accuracy]]): a qdigest, whose quantiles are within accuracy (default 0.01)",
	},
	{
		Name: "merge", Bind: bindMergeSketches,
		Doc: "merge(sketch): the union of HyperLogLogs, tdigests or qdigests",
	},
}

// sketchAdder returns a function that adds row i of a batch, in which no argument is NULL, to a sketch.
type sketchAdder func(args []Vec) func(to sketch.Sketch, i int) error

func sketchBound(t arrow.DataType, casts []arrow.DataType, adder sketchAdder) AggBound {
	return AggBound{Casts: casts, Type: t, Partial: t, New: func(c *Ctx) State {
		return &sketchState{c: c, t: t, adder: adder}
	}}
}

func bindApproxSet(args []Arg) (AggBound, error) {
	value := param{what: "a number or a string", cast: func(t arrow.DataType) arrow.DataType {
		return cmp.Or(whole.cast(t), onlyBytes.cast(t), numeric.cast(t))
	}}
	casts, err := takes("approx_set", args, []param{value})
	return sketchBound(datatype.HyperLogLog, casts, func(args []Vec) func(sketch.Sketch, int) error {
		value := hashedBytes(args[0])
		return func(to sketch.Sketch, i int) error {
			to.(*sketch.HyperLogLog).Add(value(i))
			return nil
		}
	}), err
}

// hashedBytes returns a function that returns the bytes by which a HyperLogLog knows a value of v.
func hashedBytes(v Vec) func(i int) []byte {
	word := make([]byte, 0, 8)
	switch a := v.Array.(type) {
	case *array.Int64:
		return func(i int) []byte { return binary.LittleEndian.AppendUint64(word, uint64(a.Value(v.At(i)))) }
	case *array.Float64:
		return func(i int) []byte {
			return binary.LittleEndian.AppendUint64(word, uint64(javaDoubleBits(a.Value(v.At(i)))))
		}
	}
	return bytesReader(v)
}

// javaDoubleBits returns the bits of v, with Java's for every NaN.
func javaDoubleBits(v float64) int64 {
	if v != v {
		return 0x7ff8 << 48
	}
	return int64(math.Float64bits(v))
}

func javaFloatBits(v float32) int32 {
	if v != v {
		return 0x7fc0 << 16
	}
	return int32(math.Float32bits(v))
}

func bindTDigestAgg(args []Arg) (AggBound, error) {
	const name = "tdigest_agg"
	casts, err := takes(name, args, []param{numeric, numeric.optional()})
	return sketchBound(datatype.TDigest, casts, func(args []Vec) func(sketch.Sketch, int) error {
		values, weights := fixedOf[float64](args[0]), argumentOr(args, 1, 1.0)
		return func(to sketch.Sketch, i int) error {
			if v := values.at(i); math.IsNaN(v) || math.IsInf(v, 0) {
				return diag.Errorf(diag.BadValue, "%s takes finite values, not %g", name, v)
			}
			if err := checkWeight(name, weights.at(i)); err != nil {
				return err
			}
			to.(*sketch.TDigest).Add(values.at(i), weights.at(i))
			return nil
		}
	}), err
}

func bindQDigestAgg(args []Arg) (AggBound, error) {
	const name = "qdigest_agg"
	casts, err := takes(name, args, []param{numeric, whole.optional(), numeric.optional()})
	if err != nil {
		return AggBound{}, err
	}
	switch of := args[0].Type; {
	case datatype.IsInteger(of):
		casts[0] = datatype.BigInt
	case of.ID() == arrow.FLOAT32, datatype.IsDecimal(of): // as in Trino, whose stored digests must fit
		casts[0] = datatype.Float
	}
	t, err := datatype.QDigest(casts[0])
	return sketchBound(t, casts, func(args []Vec) func(sketch.Sketch, int) error {
		weights, accuracies := argumentOr[int64](args, 1, 1), argumentOr(args, 2, sketch.UsualAccuracy)
		return func(to sketch.Sketch, i int) error {
			digest, weight := to.(*sketch.QDigest), float64(weights.at(i))
			if err := cmp.Or(checkWeight(name, weight), checkAccuracy(name, accuracies.at(i))); err != nil {
				return err
			}
			digest.Accuracy = cmp.Or(digest.Accuracy, accuracies.at(i))
			digest.Add(digestKey(args[0], i), weight)
			return nil
		}
	}), err
}

func bindMergeSketches(args []Arg) (AggBound, error) {
	if err := wantArgs("merge", args, 1, 1); err != nil {
		return AggBound{}, err
	}
	t := args[0].Type
	if isHyperLogLog(t) {
		t = datatype.HyperLogLog
	}
	if !datatype.IsSketch(t) {
		return AggBound{}, diag.Errorf(diag.Type, "merge takes a HyperLogLog, tdigest or qdigest, not %s", datatype.Name(t)).
			WithHint("cast a stored sketch to its type: merge(cast(x as HyperLogLog))")
	}
	return sketchBound(t, nil, mergingSketches), nil
}

func mergingSketches(args []Vec) func(sketch.Sketch, int) error {
	in := bytesOf(args[0])
	return func(to sketch.Sketch, i int) error { return to.Merge(in.at(i)) }
}

// sketchState has a sketch for each group with values.
type sketchState struct {
	c     *Ctx
	t     arrow.DataType
	adder sketchAdder
	of    []sketch.Sketch
	bytes int
}

func (s *sketchState) Grow(n int) { s.of = grow(s.of, n) }

func (s *sketchState) Update(groups []uint32, args []Vec) error { return s.add(groups, args, s.adder) }

func (s *sketchState) Merge(groups []uint32, partial arrow.Array) error {
	return s.add(groups, []Vec{{Array: partial}}, mergingSketches)
}

func (s *sketchState) add(groups []uint32, args []Vec, adder sketchAdder) error {
	nulls, add := nullViews(args), adder(args)
	for i, g := range groups {
		s.c.everyFewRows(i)
		switch {
		case anyNull(nulls, i):
			continue
		case s.of[g] == nil:
			s.of[g] = emptySketch(s.t)
		default:
			s.bytes -= s.of[g].Size()
		}
		if err := add(s.of[g], i); err != nil {
			return err
		}
		s.bytes += s.of[g].Size()
	}
	return nil
}

func (s *sketchState) Partial(mem memory.Allocator) (arrow.Array, error) { return s.Final(mem) }

func (s *sketchState) Final(mem memory.Allocator) (arrow.Array, error) {
	values, valid := make([][]byte, len(s.of)), make([]bool, len(s.of))
	for g, one := range s.of {
		if one != nil {
			values[g], valid[g] = one.Append(nil), true
		}
	}
	return bytesArray(mem, s.t, values, valid)
}

func (s *sketchState) Size() int64 { return sizeOf(s.of) + int64(s.bytes) }
