package sample

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
)

// thinned is a bounded sample of a sorted file listing of any length. It retains a few thousand evenly spaced files, plus the newest file and the last
// one.
type thinned struct {
	files        []connectors.Object
	count        int  // of the files that were added
	halved       uint // how often every second file was dropped
	newest, last connectors.Object
}

func (t *thinned) add(o connectors.Object) {
	if len(t.files) == 2*maxListed {
		for i := range maxListed {
			t.files[i] = t.files[2*i]
		}
		t.files, t.halved = t.files[:maxListed], t.halved+1
	}
	if t.count%(1<<t.halved) == 0 {
		t.files = append(t.files, o)
	}
	if t.count == 0 || !o.ModTime.Before(t.newest.ModTime) {
		t.newest = o
	}
	t.count, t.last = t.count+1, o
}

// all returns the retained files in order.
func (t *thinned) all() []connectors.Object {
	if t.count == 0 {
		return nil
	}
	for _, o := range []connectors.Object{t.newest, t.last} {
		if i, kept := slices.BinarySearchFunc(t.files, o, func(a, b connectors.Object) int { return strings.Compare(a.Path, b.Path) }); !kept {
			t.files = slices.Insert(t.files, i, o)
		}
	}
	return t.files
}
