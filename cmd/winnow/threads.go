package main

import (
	"os"
	"runtime"
)

// spareThreads is how many more goroutines than cores a server runs at once.
const spareThreads = 2

// addSpareThreads lets a server answer while tasks keep all cores busy. Go then polls the network and switches goroutines only every 10 ms, and a
// small query would wait that long at each of its steps. The system's scheduler prefers a thread that wakes up. GOMAXPROCS decides if it is set.
//
// It is called after the engine has been opened, whose pool of slots counts the real cores.
func addSpareThreads() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + spareThreads)
	}
}
