// Package buildinfo has the version of winnow.
package buildinfo

// Version and Commit are set by the linker for release packages.
var (
	Version = "0.1.0-dev"
	Commit  = ""
)
