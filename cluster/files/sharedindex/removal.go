package sharedindex

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/connectors"
)

// This file removes segments, also from a bucket that forbids deletion. The package comment describes tombstones.

const (
	tombstonePrefix = "_0_"
	tombstoneIDs    = 10 // more would make the name too long for a file system
)

// id identifies a segment in a tombstone.
func (n name) id() uint64 { return xxh3.HashString(n.String()) }

// remove gives up a segment, unless its replacement may be missing.
func (x *Index) remove(f *segmentFile) {
	if x.writeError() != nil {
		return
	}
	x.givenUp[f.id()] = true
	if err := x.delete(f.object); err != nil {
		x.refusal, x.undeleted = err, append(x.undeleted, f.id())
	}
	if len(x.undeleted) == tombstoneIDs {
		x.writeTombstone()
	}
}

func (x *Index) delete(o connectors.Object) error {
	if remover, ok := x.store.(connectors.Remover); ok {
		return remover.Remove(x.ctx, o.Path)
	}
	return errors.ErrUnsupported
}

// writeTombstone tells other processes of the segments that the store has refused to delete.
func (x *Index) writeTombstone() {
	if len(x.undeleted) == 0 || x.writeError() != nil {
		return
	}
	text := fmt.Sprintf("%s%x", tombstonePrefix, rand.Uint64()) // such a bucket also refuses to overwrite
	for _, id := range x.undeleted {
		text += fmt.Sprintf("_%x", id)
	}
	out, err := x.store.Create(x.ctx, x.folder+text)
	if err == nil {
		err = out.Close()
	}
	x.err, x.undeleted = err, nil
}

// withoutGivenUp returns the listed objects apart from tombstones and their segments, which become x.leftovers.
func (x *Index) withoutGivenUp(listed []connectors.Object) []connectors.Object {
	var tombstones []connectors.Object
	for _, o := range listed {
		if ids, ok := strings.CutPrefix(path.Base(o.Path), tombstonePrefix); ok {
			tombstones = append(tombstones, o)
			for _, text := range strings.Split(ids, "_")[1:] {
				if id, err := strconv.ParseUint(text, 16, 64); err == nil {
					x.givenUp[id] = true
				}
			}
		}
	}
	x.leftovers = nil
	listed = slices.DeleteFunc(listed, func(o connectors.Object) bool {
		isGivenUp := x.givenUp[xxh3.HashString(path.Base(o.Path))]
		if isGivenUp {
			x.leftovers = append(x.leftovers, o)
		}
		return isGivenUp
	})
	x.leftovers = append(x.leftovers, tombstones...)
	return listed
}

// deleteLeftovers deletes the oldest leftovers until the store refuses, since a retention period ends in that order.
// A tombstone is newer than its segments, so it outlasts them.
func (x *Index) deleteLeftovers() {
	slices.SortStableFunc(x.leftovers, func(a, b connectors.Object) int { return a.ModTime.Compare(b.ModTime) })
	for len(x.leftovers) > 0 && x.writeError() == nil && x.delete(x.leftovers[0]) == nil {
		x.leftovers = x.leftovers[1:]
	}
}

// Refusal returns the error with which the store has refused to delete a segment, if it has. The index works anyway.
func (x *Index) Refusal() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.refusal
}
