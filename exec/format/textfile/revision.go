package textfile

import (
	"slices"
	"strings"
)

var (
	tarNames     = []string{"tar", "tgz", "tbz", "tbz2", "txz", "tzst"}
	revisedNames = append([]string{"deflate", "zip"}, tarNames...)
)

// Revision counts the changes to the text that is read from files with a name like path. It is part of the version of
// a file in stored statistics, so raising it for some names leaves the statistics of all other files valid.
//
// Revision 1 reads the zlib streams and the archives that follow the first one.
func Revision(path string) uint8 {
	_, extensions, _ := strings.Cut(path[strings.LastIndexByte(path, '/')+1:], ".")
	for extension := range strings.SplitSeq(extensions, ".") { // a.tar.gz.1 has three
		if slices.ContainsFunc(revisedNames, func(name string) bool { return strings.EqualFold(name, extension) }) {
			return 1
		}
	}
	return 0
}
