package property

import (
	"maps"
	"slices"
	"strings"
)

// SkipsText reports whether a table with these properties may skip lines that are not blank.
func SkipsText(props map[string]string) bool {
	return Header.Get(props) > 0 || Footer.Get(props) > 0 || CommentPrefix.Get(props) != "" ||
		slices.Contains(Detect.Get(props), DetectHeader)
}

// ForEveryLine returns a copy of props with which a table skips no line. winnow grep reads a path in this way.
func ForEveryLine(props map[string]string) map[string]string {
	props = maps.Clone(props)
	detected := slices.Clone(Detect.Get(props))
	if i := slices.Index(detected, DetectHeader); i >= 0 {
		detected[i] = DetectColumns
	}
	for _, key := range []string{Header.Key, CommentPrefix.Key, SkipBlank.Key, Detect.Key} {
		delete(props, key)
	}
	props[Footer.Key] = "0" // otherwise a row of totals is detected
	if len(detected) > 0 {
		props[Detect.Key] = strings.Join(detected, ",")
	}
	return props
}

// ShowsEveryLine reports whether props may be a result of ForEveryLine.
func ShowsEveryLine(props map[string]string) bool {
	return props[Footer.Key] == "0" && !SkipsText(props)
}
