package main

import "math"

// rng is SplitMix64 (Steele, Lea, Flood 2014): tiny, and the same everywhere.
type rng uint64

func newRNG(seed uint64, set string, part int) *rng {
	h := seed*0x9e3779b97f4a7c15 + uint64(part)*0xbf58476d1ce4e5b9
	for _, c := range []byte(set) {
		h = (h ^ uint64(c)) * 0x100000001b3
	}
	r := rng(h)
	r.next()
	return &r
}

func (r *rng) next() uint64 {
	*r += 0x9e3779b97f4a7c15
	z := uint64(*r)
	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9
	z = (z ^ (z >> 27)) * 0x94d049bb133111eb
	return z ^ (z >> 31)
}
func (r *rng) f() float64           { return float64(r.next()>>11) / (1 << 53) }
func (r *rng) n(n int) int          { return int(r.next() % uint64(n)) }
func (r *rng) p(p float64) bool     { return r.f() < p }
func (r *rng) of(s []string) string { return s[r.n(len(s))] }

// zipf draws a rank in [0,n), P(k) about 1/(k+1) (log-uniform).
func (r *rng) zipf(n int) int {
	k := int(math.Exp(r.f()*math.Log(float64(n)+1))) - 1
	if k >= n {
		k = n - 1
	}
	return k
}

// lognormal with the given median.
func (r *rng) lognormal(median, sigma float64) float64 {
	u := math.Sqrt(-2*math.Log(1-r.f())) * math.Cos(2*math.Pi*r.f())
	return median * math.Exp(sigma*u)
}
