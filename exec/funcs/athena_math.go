package funcs

import (
	"math"
	"math/rand/v2"
	"slices"
	"sort"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// athenaMathematics lists the mathematical functions of Athena's dialect. Outside their domain they return NaN or an
// infinity, where Hive's return NULL.
var athenaMathematics = []Scalar{
	anyDouble("sqrt", "", math.Sqrt),
	anyDouble("ln", "", math.Log),
	anyDouble("log2", "", math.Log2),
	anyDouble("log10", "", log10),
	anyDouble("asin", "", math.Asin),
	anyDouble("acos", "", math.Acos),
	anyDouble("degrees", "", func(x float64) float64 { return x * (180 / math.Pi) }),
	anyDouble("radians", "", func(x float64) float64 { return x * (math.Pi / 180) }),
	{Name: "log", Bind: bindAthenaLog},
	{Name: "negative", Bind: bindAthenaNegative, Traits: Traits{Order: negativeOrder, Implies: linearNegation}},
	{Name: "rand", Volatile: true, Bind: bindRandomInteger("rand")},
	{Name: "random", Volatile: true, Bind: bindRandomInteger("random")},
	{Name: "width_bucket", Bind: bindAthenaWidthBucket},
	{Name: "cosine_similarity", Bind: bindCosine(false)},
	ofBigints("bitwise_and"),
	ofBigints("bitwise_or"),
	ofBigints("bitwise_xor"),
	ofBigints("bitwise_not"),
}

func bindAthenaLog(args []Arg) (Bound, error) {
	b, err := bindLog(args)
	b.Plain = len(args) == 1
	if !b.Plain {
		b.Kernel = tryFixed2(datatype.Double, func(base, x float64) (float64, bool) {
			return math.Log(x) / math.Log(base), true
		})
	}
	return b, err
}

// bindAthenaNegative binds -x, which fails for the least value of an integer type.
func bindAthenaNegative(args []Arg) (Bound, error) {
	b, err := bindSign("negative")(args)
	mayOverflow := err == nil && datatype.IsInteger(b.Type) && (args[0].Const == nil || isLeastInteger(args[0].Const))
	if !mayOverflow {
		b.Plain = true
		return b, err
	}
	return ofInteger("the negative", b.Type, 1, func(v, _ int64) (int64, bool) { return -v, v != math.MinInt64 }), nil
}

func isLeastInteger(a arrow.Array) bool {
	return int64At(a, 0) == -1<<(a.DataType().(arrow.FixedWidthDataType).BitWidth()-1)
}

// ofBigints returns Hive's function of integers with its arguments widened to bigint.
func ofBigints(name string) Scalar {
	return Scalar{Name: name, Bind: func(args []Arg) (Bound, error) {
		if _, err := intArgs(name, args); err != nil {
			return Bound{}, err
		}
		b, err := hiveBind(name)(slices.Repeat([]Arg{{Type: datatype.BigInt}}, len(args)))
		b.Casts, b.Plain = castsTo(datatype.BigInt, len(args)), true
		return b, err
	}}
}

// bindRandomInteger binds random([[from,] to]). With arguments, it is an integer in [from, to) that has their type.
func bindRandomInteger(name string) bindFunc {
	return func(args []Arg) (Bound, error) {
		if len(args) == 0 {
			b, err := bindRand(args)
			b.Plain = true
			return b, err
		}
		casts, err := takes(name, args, []param{whole.optional(), whole.optional()})
		if err != nil {
			return Bound{}, err
		}
		t, err := intArgs(name, args)
		if err != nil || isVoid(t) {
			return Bound{Type: datatype.Int, Kernel: nullKernel(datatype.Int)}, err
		}
		k := then(randomIntegers, castKernel(datatype.BigInt, t))
		return castInside(Bound{Casts: casts, Type: t, Kernel: k}, args, len(args))
	}
}

func randomIntegers(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	first, last := fixedOf[int64](args[0]), fixedOf[int64](args[len(args)-1])
	return numberRows(c, datatype.BigInt, args, n, func(i int) (int64, bool, error) {
		from, to := int64(0), last.at(i)
		if len(args) == 2 {
			from = first.at(i)
		}
		if from >= to {
			return 0, false, diag.Errorf(diag.BadValue, "the upper bound of random must be above %d, not %d", from, to)
		}
		return from + int64(rand.Uint64N(uint64(to-from))), true, nil
	})
}

// bindAthenaWidthBucket binds width_bucket(x, from, to, n) and width_bucket(x, bounds).
func bindAthenaWidthBucket(args []Arg) (Bound, error) {
	if len(args) == 2 {
		return strict("width_bucket", "", datatype.BigInt, bucketByBounds, numeric, vector).Bind(args)
	}
	return strict("width_bucket", "", datatype.BigInt, bucketByWidth, numeric, numeric, numeric, whole).Bind(args)
}

func badBuckets(wanted string) error {
	return diag.Errorf(diag.BadValue, "width_bucket takes %s", wanted)
}

func isFiniteDouble(v float64) bool { return math.Abs(v) <= math.MaxFloat64 }

func bucketByWidth(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	xs, counts := fixedOf[float64](args[0]), fixedOf[int64](args[3])
	from, to := fixedOf[float64](args[1]), fixedOf[float64](args[2])
	return numberRows(c, datatype.BigInt, args, n, func(i int) (bucket int64, ok bool, err error) {
		x, count := xs.at(i), counts.at(i)
		lo, hi := min(from.at(i), to.at(i)), max(from.at(i), to.at(i))
		switch {
		case math.IsNaN(x):
			return 0, false, badBuckets("a number, not NaN")
		case lo == hi || !isFiniteDouble(lo) || !isFiniteDouble(hi):
			return 0, false, badBuckets("two finite bounds that differ")
		case count < 1 || count == math.MaxInt64:
			return 0, false, badBuckets("at least one bucket, and fewer than the largest bigint")
		case x >= hi:
			bucket = count + 1
		case x >= lo:
			bucket = saturate(float64(count)*(x-lo)/(hi-lo)+1, 64)
		}
		if descends := from.at(i) > to.at(i); descends {
			bucket = count + 1 - bucket
		}
		return bucket, true, nil
	})
}

func bucketByBounds(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	xs, boundsAt := fixedOf[float64](args[0]), vectorsOf(args[1])
	return numberRows(c, datatype.BigInt, args, n, func(i int) (int64, bool, error) {
		x := xs.at(i)
		if math.IsNaN(x) {
			return 0, false, badBuckets("a number, not NaN")
		}
		bounds, complete := boundsAt(i)
		ascends := complete && len(bounds) > 0 && slices.IsSorted(bounds)
		if !ascends || !isFiniteDouble(bounds[0]) || !isFiniteDouble(bounds[len(bounds)-1]) {
			return 0, false, badBuckets("one or more finite bounds in ascending order")
		}
		return int64(sort.Search(len(bounds), func(k int) bool { return bounds[k] > x })), true, nil
	})
}
