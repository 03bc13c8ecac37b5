// Package buildinfo holds the version of winnow.
package buildinfo

// Version is the latest release, and Commit is empty, unless the linker sets them, as it does for packages.
var (
	Version = "0.1.0"
	Commit  = ""
)
