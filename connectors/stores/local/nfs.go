package local

import (
	"os"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
)

// MountAdvice returns how the options of an NFS mount must change before several machines can share a folder on it. It
// is "" if they are right, if the folder is not on NFS, or if the system does not tell.
func MountAdvice(folder string) string {
	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		return ""
	}
	if resolved, err := real(folder); err == nil {
		folder = resolved
	}
	return mountAdvice(string(mounts), folder)
}

func mountAdvice(mounts, folder string) string {
	var point, kind string
	var options []string
	for line := range strings.Lines(mounts) {
		fields := strings.Fields(line)
		if len(fields) < 4 {
			continue
		}
		at := strings.TrimSuffix(strings.ReplaceAll(fields[1], `\040`, " "), "/")
		if contains := at == "" || connectors.Below(folder, at); contains && len(at) >= len(point) {
			point, kind, options = at, fields[2], strings.Split(fields[3], ",")
		}
	}
	if kind != "nfs" && kind != "nfs4" {
		return ""
	}
	var advice []string
	if !slices.Contains(options, "lookupcache=pos") && !slices.Contains(options, "lookupcache=none") {
		advice = append(advice, "add lookupcache=positive") // or a new partition stays missing for up to a minute
	}
	for _, harmful := range []string{"nocto", "nolock", "local_lock=all", "local_lock=posix", "local_lock=flock"} {
		if slices.Contains(options, harmful) {
			advice = append(advice, "remove "+harmful)
		}
	}
	return strings.Join(advice, ", ")
}
