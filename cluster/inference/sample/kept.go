package sample

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// This file keeps corrections in the two places of statistics: the disk cache and the shared index.

// Limits for one folder. The oldest corrections first lose their records, and then go.
const (
	keptCorrections = 2 * maxRounds
	keptChanges     = 50_000
	keptRecordBytes = 2 << 20
)

// keptRevision names the encoding of corrections and the decoders that have found them.
var keptRevision = "corrections 1 " + sharedindex.RevisionText(sharedindex.DecoderRevision)

var keptKind = sharedindex.Kind(xxh3.HashString128(keptRevision).Bytes())

// root returns the file or folder under which the corrections of t are kept.
func (t *Table) root() string {
	folder, _ := connectors.Glob(t.Location)
	return strings.TrimSuffix(folder, "/")
}

func keptKey(root string) diskcache.Key {
	sum := sha256.Sum256([]byte(root))
	return diskcache.Key{Table: redact.Text(root), Kind: diskcache.Statistics, Sum: sum, Revision: keptRevision}
}

// correctionsIn returns the contents of a cache entry, oldest first. As everywhere in the cache, damage is a miss.
func correctionsIn(e *diskcache.Entry) (all []correction) {
	if !e.Has(diskcache.Member{}) {
		return nil
	}
	if b, err := e.Blocks(diskcache.Member{}).Next(); err != nil || json.Unmarshal(b, &all) != nil {
		return nil
	}
	return all
}

func (c Cache) keep(root string, learnt correction) {
	if c.Disk == nil || root == connectors.Stdin {
		return
	}
	id := learnt.id()
	c.Disk.Revise(keptKey(root), func(old *diskcache.Entry, w *diskcache.Writer) {
		others := slices.DeleteFunc(correctionsIn(old), func(c correction) bool { return c.id() == id })
		if b, err := json.Marshal(withinLimits(append(others, learnt))); err == nil {
			w.Begin(diskcache.Member{})
			w.Block(b)
			w.End()
		}
	})
}

func withinLimits(all []correction) []correction {
	changes, records := 0, 0
	for i, c := range slices.Backward(all) {
		if changes > keptChanges || len(all)-i > keptCorrections {
			return all[i+1:]
		}
		changes += len(c.Changes)
		if c.Misfit != nil {
			records += len(c.Misfit.Records)
		}
		if records > keptRecordBytes {
			all[i].Misfit = nil
		}
	}
	return all
}

// known returns the corrections by files of t, including those that reads of the folders above it have made.
func (c Cache) known(t *guessed, index *sharedindex.Index) ([]correction, error) {
	var all []correction
	shared, err := index.During(keptKind, func(spans []sharedindex.Span) ([]bool, error) {
		return slices.Repeat([]bool{true}, len(spans)), nil
	})
	for _, b := range shared {
		if c := (correction{}); json.Unmarshal(b, &c) == nil { // as in the cache
			all = append(all, c)
		}
	}
	root := t.root()
	for end := len(root); end > 0; end = strings.LastIndexByte(root[:end], '/') {
		e := c.Disk.Entry(keptKey(root[:end]))
		all = append(all, correctionsIn(e)...)
		e.Close()
	}
	isForeign := func(c correction) bool {
		return c.Family != t.Family || !strings.HasPrefix(c.File.Path+"/", root+"/")
	}
	return append(slices.DeleteFunc(all, isForeign), t.learnt...), err
}

// verify reports whether the file of c is the same, and whether it may still have the records, as a growing log does.
func (t *guessed) verify(ctx context.Context, c correction) (isSame, mayHold bool, err error) {
	now, err := t.versionOf(ctx, c.File.Path)
	isSame = now.Size == c.File.Size && now.ETag == c.File.ETag && now.ModTime.Equal(c.File.ModTime)
	return isSame, isSame || now.Size > c.File.Size, err
}

// Share adds the corrections of the statement's tables to index, without their records: an index holds no rows.
func (g *Guesses) Share(ctx context.Context, index *sharedindex.Index) error {
	for _, t := range g.list {
		if t.bound == nil {
			continue
		}
		known, err := g.Cache.known(t, index)
		if err != nil {
			return err
		}
		done := map[uint64]bool{}
		for _, c := range slices.Backward(known) {
			if done[c.id()] || len(done) == keptCorrections {
				continue
			}
			_, mayHold, err := t.verify(ctx, c)
			c.Misfit, c.Late = nil, false
			b, encodingErr := json.Marshal(c)
			if err := cmp.Or(err, encodingErr); err != nil {
				return err
			}
			if !mayHold {
				continue
			}
			done[c.id()] = true
			key := sharedindex.Key{Member: diskcache.Member{Name: c.id(), Version: xxh3.Hash(b)}, Path: c.File.Path}
			if _, ok := index.Find(keptKind, key); !ok {
				index.Add(keptKind, key, b)
			}
		}
	}
	return nil
}
