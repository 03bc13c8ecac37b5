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

var (
	ballast        []byte
	isCollectorOff bool
)

// IsCollectorOff reports whether the start has left the collector off, for package heap to schedule its first run.
func IsCollectorOff() bool { return isCollectorOff }

// HasBallast is false if GOGC is set, and on systems that account for memory before it is touched.
func HasBallast() bool { return ballast != nil }

func init() {
	if percent, _ := syscall.Getenv("GOGC"); percent != "" || !reservable() {
		return
	}
	usual := setGCPercent(-1) // each allocation would start a collection
	ballast = make([]byte, BallastBytes)
	if askForHugePages() {
		runtime.GC()
		setGCPercent(usual)
		return
	}
	isCollectorOff = true
}

// setGCPercent is debug.SetGCPercent, whose package imports os.
//
//go:linkname setGCPercent runtime/debug.setGCPercent
func setGCPercent(percent int32) int32
