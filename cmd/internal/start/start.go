// Package start lays out the heap before libraries build their tables. That may take a garbage collection, which costs
// little only while the heap is empty. The package does not even import os, so that it is initialised first.
package start

import (
	"runtime"
	"syscall"
	_ "unsafe" // for go:linkname
)

// BallastBytes is the size of the ballast: an allocation that is never touched, so that the operating system gives it
// no memory. Package heap paces the collector by it.
const BallastBytes = 256 << 20

// firstBytes is the size of the heap that every command fills.
const firstBytes = 3 << 20

var (
	profileRate    = runtime.MemProfileRate
	ballast        []byte
	isCollectorOff bool
)

// IsCollectorOff reports whether the start has left the collector off, for package heap to schedule its first run.
func IsCollectorOff() bool { return isCollectorOff }

// HasBallast is false if GOGC is set, and on systems that account for memory before it is touched.
func HasBallast() bool { return ballast != nil }

// ProfileHeap starts to sample allocations for the heap profile. The first samples would slow a short command.
func ProfileHeap() { runtime.MemProfileRate = profileRate }

func init() {
	runtime.MemProfileRate = 0 // until ProfileHeap
	if percent, _ := syscall.Getenv("GOGC"); percent != "" || !reservable() {
		return
	}
	usual := setGCPercent(-1) // each allocation would start a collection
	// The runtime maps the heap in steps of 4 MiB, so one more byte leaves room for firstBytes behind the ballast.
	ballast = make([]byte, BallastBytes+1)
	if askForHugePages() {
		runtime.GC()
		setGCPercent(usual)
		return
	}
	isCollectorOff = true
	_ = populateBehind(ballast, firstBytes) // otherwise the pages come on demand
}

// setGCPercent is debug.SetGCPercent, whose package imports os.
//
//go:linkname setGCPercent runtime/debug.setGCPercent
func setGCPercent(percent int32) int32
