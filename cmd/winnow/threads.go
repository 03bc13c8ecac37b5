package main

import (
	"os"
	"runtime"
)

// spareThreads is the amount by which a server's GOMAXPROCS exceeds the number of cores.
const spareThreads = 2

// addSpareThreads keeps a server responsive while tasks keep all cores busy. Without spare threads, Go polls the network and switches goroutines only
// every 10 ms, and a small query would wait that long at each of its steps. The system's scheduler, by contrast, prefers a thread that wakes up.
// GOMAXPROCS overrides this if it is set.
func addSpareThreads() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + spareThreads)
	}
}
