package funcs

import (
	"cmp"
	"math"
)

// betaDistributions lists the functions of the beta distribution and of Student's t, which derives from it.
var betaDistributions = []Scalar{
	ofDoubles("beta_cdf", "beta_cdf(a, b, x): the cumulative distribution function of the beta distribution at x; "+
		"round(beta_cdf(2, 1, 0.5), 6) is 0.25D", 3, ofBeta(incompleteBeta)),
	ofDoubles("inverse_beta_cdf", "inverse_beta_cdf(a, b, p): the x for which beta_cdf is p; "+
		"round(inverse_beta_cdf(2, 1, 0.25), 6) is 0.5D", 3, ofBeta(inverseBeta)),
	ofDoubles("t_cdf", "t_cdf(x, df): the cumulative distribution function of Student's t with df degrees of freedom; "+
		"round(t_cdf(1, 1), 6) is 0.75D", 2, ofStudent(studentCDF)),
	ofDoubles("t_pdf", "t_pdf(x, df): the density of Student's t with df degrees of freedom; "+
		"round(t_pdf(0, 4), 6) is 0.375D", 2, ofStudent(studentDensity)),
}

// mostShape bounds the parameters. Beyond it, logBeta loses too many digits to cancellation.
const mostShape = 1e10

func ofBeta(f func(a, b, x float64) float64) func(v []float64) (float64, string) {
	return func(v []float64) (float64, string) {
		a, b, x := v[0], v[1], v[2]
		if valid := min(a, b) > 0 && max(a, b) <= mostShape && x >= 0 && x <= 1; !valid {
			return 0, "two parameters above 0 and up to 1e10, and a value of 0 to 1"
		}
		return f(a, b, x), ""
	}
}

func ofStudent(f func(x, df float64) float64) func(v []float64) (float64, string) {
	return func(v []float64) (float64, string) {
		if valid := v[1] >= 1 && v[1] <= mostShape; !valid {
			return 0, "1 to 1e10 degrees of freedom"
		}
		return f(v[0], v[1]), ""
	}
}

func logBeta(a, b float64) float64 {
	x, _ := math.Lgamma(a)
	y, _ := math.Lgamma(b)
	both, _ := math.Lgamma(a + b)
	return x + y - both
}

// incompleteBeta is the regularized incomplete beta function.
func incompleteBeta(a, b, x float64) float64 {
	if x == 0 || x == 1 || math.IsNaN(x) {
		return x
	}
	factor := math.Exp(a*math.Log(x) + b*math.Log1p(-x) - logBeta(a, b))
	if convergesFast := x < (a+1)/(a+b+2); convergesFast {
		return factor / (a * betaFraction(a, b, x))
	}
	return 1 - factor/(b*betaFraction(b, a, 1-x))
}

// betaFraction evaluates the continued fraction 1 + d1/(1 + d2/(1 + …)) of that function by Lentz's method.
func betaFraction(a, b, x float64) float64 {
	const tiny, mostSteps = 1e-300, 100_000 // the steps grow at most as the square root of the parameters
	value, c, d := 1.0, 1.0, 0.0
	extend := func(term float64) {
		c = cmp.Or(1+term/c, tiny)
		d = 1 / cmp.Or(1+term*d, tiny)
		value *= c * d
	}
	for m := 0.0; m < mostSteps; m++ {
		before := value
		extend(-(a + m) * (a + b + m) * x / ((a + 2*m) * (a + 2*m + 1)))
		extend((m + 1) * (b - m - 1) * x / ((a + 2*m + 1) * (a + 2*m + 2)))
		if math.Abs(value/before-1) < 1e-15 {
			break
		}
	}
	return value
}

// inverseBeta bisects the doubles between 0 and 1, which have the order of their bits.
func inverseBeta(a, b, p float64) float64 {
	if p == 0 || p == 1 {
		return p
	}
	lo, hi := uint64(0), math.Float64bits(1)
	for lo < hi {
		if middle := (lo + hi) / 2; incompleteBeta(a, b, math.Float64frombits(middle)) < p {
			lo = middle + 1
		} else {
			hi = middle
		}
	}
	return math.Float64frombits(lo)
}

func studentCDF(x, df float64) float64 {
	tail := incompleteBeta(df/2, 0.5, df/(df+x*x)) / 2
	if x < 0 {
		return tail
	}
	return 1 - tail
}

func studentDensity(x, df float64) float64 {
	return math.Exp(-(df+1)/2*math.Log1p(x*x/df)-logBeta(df/2, 0.5)) / math.Sqrt(df)
}
