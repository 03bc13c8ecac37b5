package answertest

import (
	"math"
	"slices"
	"strings"
)

var statisticalModels = []model{
	{names: "var_pop var_samp variance", args: "$finite", of: variance},
	{names: "stddev_pop stddev_samp stddev std", args: "$finite", of: variance},
	{names: "skewness", args: "$finite", of: func(in input) any {
		n := in.moment()
		return when(n > 2, math.Sqrt(n)*in.moment(3)/math.Pow(in.moment(2), 1.5))
	}},
	{names: "kurtosis", args: "$finite", of: func(in input) any {
		n := in.moment()
		excess := n*in.moment(4)/(in.moment(2)*in.moment(2)) - 3
		return when(n > 3, ((n+1)*excess+6)*(n-1)/(n-2)/(n-3))
	}},
	{names: "geometric_mean", args: "$positive", of: func(in input) any {
		values, product := in.values(), 1.0
		for _, v := range values {
			product *= math.Pow(float(v), 1/float64(len(values)))
		}
		return when(len(values) > 0, product)
	}},
	ofPairs("covar_pop", func(p pairs) any { return p.xy / p.n }),
	ofPairs("covar_samp", func(p pairs) any { return when(p.n > 1, p.xy/(p.n-1)) }),
	ofPairs("corr", func(p pairs) any { return when(p.xx*p.yy > 0, p.xy/math.Sqrt(p.xx*p.yy)) }),
	ofPairs("regr_slope", func(p pairs) any { return when(p.xx > 0, p.xy/p.xx) }),
	ofPairs("regr_intercept", func(p pairs) any { return when(p.xx > 0, p.y-p.x*p.xy/p.xx) }),
	ofPairs("regr_r2", func(p pairs) any {
		if p.yy == 0 {
			return when(p.xx > 0, 1.0)
		}
		return when(p.xx > 0, p.xy*p.xy/(p.xx*p.yy))
	}),
	ofPairs("regr_sxx", func(p pairs) any { return p.xx }),
	ofPairs("regr_syy", func(p pairs) any { return p.yy }),
	ofPairs("regr_sxy", func(p pairs) any { return p.xy }),
	{names: "regr_avgy", args: "$number, $number", of: average},
	{names: "regr_avgx", args: "$number, $number", of: func(in input) any {
		in.args = in.args[1:]
		in.rows = each(in.complete(), func(r []any) []any { return r[1:] })
		return average(in)
	}},
	{names: "median", args: "$finite", of: percentiles(0.5)},
	{names: "percentile", args: "$int, 0.25", of: percentiles(0.25)},
	{names: "percentile", args: "$int, [0.0, 0.5, 1.0]", of: percentiles(0, 0.5, 1)},
	{names: "percentile_cont percentile_disc", args: "$finite, 0.75", of: percentiles(0.75)},
	{names: "percentile_cont percentile_disc", args: "0.25", withinGroup: true, of: percentiles(0.25)},
	{names: "approx_percentile percentile_approx", args: "$finite, 0.5", of: percentiles(0.5)},
	{names: "approx_percentile percentile_approx", args: "$finite, [0.25, 0.75]", of: percentiles(0.25, 0.75)},
	{names: "approx_percentile", only: "athena", args: "$finite, $weight, 0.5", of: weighted(percentiles(0.5))},
	{names: "tdigest_agg qdigest_agg", args: "$int", read: "value_at_quantile(%s, 0.5)", of: nearMedian},
	{names: "tdigest_agg qdigest_agg", args: "$int, $weight", read: "value_at_quantile(%s, 0.5)", of: weighted(nearMedian)},
}

func mean(values []any) (total float64) {
	for _, v := range values {
		total += float(v)
	}
	return total / float64(len(values))
}

// moment sums, over the complete rows, the product of the given powers of the arguments' deviations from their means.
func (in input) moment(powers ...float64) (total float64) {
	rows := in.complete()
	var means []float64
	for i := range powers {
		means = append(means, mean(at(rows, i)))
	}
	for _, r := range rows {
		product := 1.0
		for i, power := range powers {
			product *= math.Pow(float(r[i])-means[i], power)
		}
		total += product
	}
	return total
}

func variance(in input) any {
	sampleInAthena := in.name == "variance" || in.name == "stddev"
	n := in.moment()
	if strings.HasSuffix(in.name, "_samp") || in.athena && sampleInAthena {
		n--
	}
	if strings.HasPrefix(in.name, "std") {
		return when(n > 0, math.Sqrt(in.moment(2)/n))
	}
	return when(n > 0, in.moment(2)/n)
}

// pairs has the count, the means and the second moments of the arguments (y, x).
type pairs struct{ n, y, x, yy, xx, xy float64 }

func ofPairs(name string, f func(pairs) any) model {
	return model{names: name, args: "$finite, $finite", of: func(in input) any {
		rows := in.complete()
		p := pairs{in.moment(), mean(at(rows, 0)), mean(at(rows, 1)), in.moment(2), in.moment(0, 2), in.moment(1, 1)}
		return when(p.n > 0, f(p))
	}}
}

// weighted repeats each value as often as the second argument says.
func weighted(of func(input) any) func(input) any {
	return func(in input) any {
		in.rows = slices.Concat(each(in.complete(), func(r []any) [][]any {
			return slices.Repeat([][]any{r[:1]}, int(r[1].(int64)))
		})...)
		return of(in)
	}
}

// nearMedian allows a digest to be off by 10% of the ranks, and by half the greatest weight if it has weights. It adds
// 1% of the range of the values, because a t-digest interpolates between means of neighbouring values.
func nearMedian(in input) any {
	values := each(sorted(in.values()), float)
	n := len(values)
	if n == 0 {
		return nil
	}
	slack := n/10 + 2*(len(in.args)-1)
	blur := (values[n-1] - values[0]) / 100
	return between{values[max((n-1)/2-slack, 0)] - blur, values[min(n/2+slack, n-1)] + blur}
}

// percentiles expects one percentile, or an array of several.
func percentiles(fractions ...float64) func(input) any {
	return func(in input) any {
		values := each(sorted(in.values()), float)
		if len(values) == 0 {
			return nil
		}
		if in.descending {
			slices.Reverse(values)
		}
		list := each(fractions, func(p float64) any { return in.percentile(values, p) })
		if len(list) == 1 {
			return list[0]
		}
		return list
	}
}

func (in input) percentile(values []float64, p float64) any {
	n := float64(len(values))
	reached := values[max(int(math.Ceil(p*n))-1, 0)]
	switch {
	case in.name == "percentile_disc" && in.athena:
		return reached
	case in.name == "percentile_disc": // Hive departs from the standard.
		return values[int(math.Ceil(p*(n-1)))]
	case in.name == "approx_percentile" && in.athena:
		return values[int(p*n)]
	case strings.Contains(in.name, "approx"): // Hive interpolates from the next smaller value.
		return between{values[max(slices.Index(values, reached)-1, 0)], reached}
	}
	place := p * (n - 1)
	low, high := values[int(place)], values[int(math.Ceil(place))]
	return low + (high-low)*(place-math.Floor(place))
}
