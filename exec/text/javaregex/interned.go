package javaregex

import (
	"runtime"
	"strings"
	"sync"
	"weak"
)

// interned maps a source to a weak pointer to its Regexp, for the long patterns that are in use. Each task binds its
// expressions anew, a statement compiles the pattern of a log a dozen times, and that can take longer than the rest.
// Like package unique, the map keeps nothing alive and changes no result.
var interned sync.Map

// leastInterned is the length of a pattern from which an entry costs little beside compiling it.
const leastInterned = 100

type source struct {
	pattern string
	flags   Flags
}

// compileOnce is Compile for long patterns.
func compileOnce(key source) (*Regexp, error) {
	var re *Regexp
	if known, ok := interned.Load(key); ok {
		re = known.(weak.Pointer[Regexp]).Value()
	}
	if re == nil {
		key.pattern = strings.Clone(key.pattern) // it may be a part of a batch
		var err error
		if re, err = compile(key.pattern, key.flags); err != nil {
			return re, err
		}
		pointer := weak.Make(re)
		interned.Store(key, pointer)
		runtime.AddCleanup(re, func(key source) { interned.CompareAndDelete(key, pointer) }, key)
	}
	own := *re // the caller may set Written. The engines refer to re, which keeps it interned.
	return &own, nil
}
