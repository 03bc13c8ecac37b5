package funcs

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// distributions lists Trino's statistical and distance functions.
var distributions = []Scalar{
	strict("atan2", "atan2(y, x): the angle in radians of the point x, y; atan2(0, 1) is 0.0", datatype.Double,
		tryFixed2(datatype.Double, func(y, x float64) (float64, bool) { return math.Atan2(y, x), true }), numeric, numeric),
	ofDoubles("normal_cdf", "normal_cdf(mean, sd, x): the cumulative distribution function of the normal distribution at x; normal_cdf(0, 1, 0) is 0.5", 3, func(v []float64) (float64, string) {
		if v[1] <= 0 {
			return 0, "a standard deviation above 0"
		}
		return math.Erfc((v[0]-v[2])/(v[1]*math.Sqrt2)) / 2, ""
	}),
	ofDoubles("inverse_normal_cdf", "inverse_normal_cdf(mean, sd, p): the x for which normal_cdf is p; inverse_normal_cdf(3, 1, 0.5) is 3.0", 3, func(v []float64) (float64, string) {
		if v[1] <= 0 || v[2] <= 0 || v[2] >= 1 {
			return 0, "a standard deviation above 0 and a probability between 0 and 1"
		}
		return v[0] + v[1]*math.Sqrt2*math.Erfinv(2*v[2]-1), ""
	}),
	ofDoubles("wilson_interval_lower", "wilson_interval_lower(successes, trials, z): the lower bound of the Wilson score interval, at z standard deviations", 3, wilson(-1)),
	ofDoubles("wilson_interval_upper", "wilson_interval_upper(successes, trials, z): the upper bound of the Wilson score interval", 3, wilson(1)),
	ofDoubles("great_circle_distance", "great_circle_distance(lat1, lon1, lat2, lon2): the distance in kilometres between two points on Earth, given in degrees; round(great_circle_distance(52.5, 13.4, 48.9, 2.3)) is 877.0", 4, greatCircle),
	{Name: "cosine_similarity", Doc: "cosine_similarity(a, b): the cosine of the angle between two vectors, given as maps of numbers; cosine_similarity(map('x', 1.0), map('x', 2.0)) is 1.0", Bind: bindCosine},
}

// ofDoubles returns the definition of a SQL function of n double arguments. If the arguments are invalid, f returns a description of the valid values as
// its second result.
func ofDoubles(name, doc string, n int, f func(v []float64) (float64, string)) Scalar {
	return Scalar{Name: name, Doc: doc, Bind: doubles(name, n, datatype.Double, func(c *Ctx, args []Vec, rows int) (arrow.Array, error) {
		o := newFixed[float64](c, datatype.Double, rows, args...)
		in, v := make([]fixed[float64], n), make([]float64, n)
		for k, a := range args {
			in[k] = fixedOf[float64](a)
		}
		for i := range o.vals {
			if o.null(i) {
				continue
			}
			for k := range v {
				v[k] = in[k].at(i)
			}
			x, wanted := f(v)
			if wanted != "" {
				o.discard()
				return nil, diag.Errorf(diag.BadValue, "%s takes %s", name, wanted)
			}
			o.vals[i] = x
		}
		return o.finish(), nil
	})}
}

// wilson returns a function that computes the lower or upper bound of the Wilson score interval, depending on sign.
func wilson(sign float64) func(v []float64) (float64, string) {
	return func(v []float64) (float64, string) {
		s, n, z := v[0], v[1], v[2]
		if s < 0 || n <= 0 || s > n || z < 0 {
			return 0, "successes between 0 and the number of trials, at least one trial, and a z that is not negative"
		}
		p := s / n
		return (p + z*z/(2*n) + sign*z*math.Sqrt(p*(1-p)/n+z*z/(4*n*n))) / (1 + z*z/n), ""
	}
}

// earthRadius is the mean radius in kilometres that Trino uses.
const earthRadius = 6371.01

func greatCircle(v []float64) (float64, string) {
	if math.Abs(v[0]) > 90 || math.Abs(v[2]) > 90 || math.Abs(v[1]) > 180 || math.Abs(v[3]) > 180 {
		return 0, "latitudes of -90 to 90 and longitudes of -180 to 180"
	}
	const degree = math.Pi / 180
	sin1, cos1 := math.Sincos(v[0] * degree)
	sin2, cos2 := math.Sincos(v[2] * degree)
	sin, cos := math.Sincos((v[1] - v[3]) * degree)
	across, along := cos2*sin, cos1*sin2-sin1*cos2*cos
	return math.Atan2(math.Hypot(across, along), sin1*sin2+cos1*cos2*cos) * earthRadius, ""
}

// bindCosine binds cosine_similarity(a, b) for two maps from names to numbers. A missing key counts as 0.
func bindCosine(args []Arg) (Bound, error) {
	const name = "cosine_similarity"
	if err := wantArgs(name, args, 2, 2); err != nil {
		return Bound{}, err
	}
	casts := make([]arrow.DataType, 2)
	for i, a := range args {
		m, ok := a.Type.(*arrow.MapType)
		if !ok || !datatype.IsNumeric(m.ItemType()) || !datatype.Equal(m.KeyType(), args[0].Type.(*arrow.MapType).KeyType()) {
			return Bound{}, badArg(name, i, "a map of numbers", a.Type)
		}
		casts[i] = datatype.Map(m.KeyType(), datatype.Double)
	}
	return Bound{Casts: casts, Type: datatype.Double, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		o := newFixed[float64](c, datatype.Double, n, args...)
		a, b := args[0].Array.(*array.Map), args[1].Array.(*array.Map)
		x, y := a.Items().(*array.Float64), b.Items().(*array.Float64)
		for i := range o.vals {
			if o.null(i) {
				continue
			}
			var dot, aa, bb float64
			from, to := a.ValueOffsets(args[0].At(i))
			first, last := b.ValueOffsets(args[1].At(i))
			for j := from; j < to; j++ {
				aa += x.Value(int(j)) * x.Value(int(j))
				for k := first; k < last; k++ {
					if vec.Equal(a.Keys(), int(j), b.Keys(), int(k)) {
						dot += x.Value(int(j)) * y.Value(int(k))
					}
				}
			}
			for k := first; k < last; k++ {
				bb += y.Value(int(k)) * y.Value(int(k))
			}
			if aa == 0 || bb == 0 {
				o.setNull(i)
				continue
			}
			o.vals[i] = dot / (math.Sqrt(aa) * math.Sqrt(bb))
		}
		return o.finish(), nil
	}}, nil
}
