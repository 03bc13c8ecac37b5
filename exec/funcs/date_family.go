package funcs

import (
	"slices"
	"sync"

	"github.com/winnowdb/winnow/exec/dialect"
)

func timeFuncs() []Scalar {
	return slices.Concat(dateParts, dateShifts, dateFloors, dateFormats, dateZones)
}

var ofTimes = sync.OnceValue(func() map[string]*Scalar {
	return index([]family[Scalar]{{list: timeFuncs()}, {list: formattedCasts}}, Scalar.names)
})

// IsOfTimes reports whether a scalar function parses, formats or computes dates and times. Such a function returns NULL
// only for an argument that is NULL or invalid.
func IsOfTimes(name string) bool { return ofTimes()[dialect.PlainName(name)] != nil }
