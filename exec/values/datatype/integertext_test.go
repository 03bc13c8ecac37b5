package datatype

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestAppendInt(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	values := []int64{math.MinInt64, math.MaxInt64}
	for v := int64(1); v < 1e18; v *= 10 {
		values = append(values, v-1, v, -v)
	}
	for v := range int64(10000) {
		values = append(values, v*10001, r.Int64()>>r.IntN(64))
	}
	for _, v := range values {
		if got := string(AppendInt([]byte("x"), v)); got != "x"+strconv.FormatInt(v, 10) {
			t.Fatalf("%d is written as %s", v, got)
		}
	}
}
