//go:build unix

package planner_test

import (
	"math"
	"runtime"
	"runtime/debug"
	"syscall"
	"testing"
)

// BenchmarkGrowth reports the CPU time of each shape, and its ratio to that of a tenth of the size.
func BenchmarkGrowth(b *testing.B) {
	// As in the binary, the collector does not run while the heap is small.
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(256 << 20))
	for _, s := range append(readShapes(b, "shapes.txt"), readShapes(b, "quadratic.txt")...) {
		b.Run(s.name, func(b *testing.B) {
			small, large := s.at(s.size/10), s.at(s.size)
			short, long := math.Inf(1), math.Inf(1)
			for b.Loop() {
				short = min(short, small.milliseconds(b, 10))
				long = min(long, large.milliseconds(b, 1))
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(long, "cpu-ms")
			b.ReportMetric(long/short, "ratio")
		})
	}
}

// milliseconds returns the mean CPU time of explain.
func (s statement) milliseconds(b *testing.B, runs int) float64 {
	used := func() float64 {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			b.Fatal(err)
		}
		return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e6
	}
	runtime.GC()
	before := used()
	for range runs {
		done := make(chan error)
		go func() { done <- s.explain(b.Context()) }() // each statement has to grow its stack
		if err := <-done; err != nil {
			b.Fatal(err)
		}
	}
	return (used() - before) / float64(runs)
}
