package commands

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file records the sources of LOAD DATA in the names of the new files, for loadagain.go.

// A fingerprint is a label, which saves reading most files, and a checksum. Both are decimal, so that they pass for a
// part of the number of the target in a file name.
const (
	labelDigits       = 4
	fingerprintDigits = labelDigits + 10
	maxFingerprints   = 4 // a name has at most 255 bytes, and grows when its partition is renamed

	checkedBytes = 4 << 20 // at each end of a file
)

// The name of a file in a renamed partition has further fields before its fingerprints, and a stamp can follow them.
var fingerprintsInName = lazyregexp.New(fmt.Sprintf(`-\d((?:\d{%d})+)(?:\d{9})?[-t]`, fingerprintDigits))

// fingerprintsIn returns the fingerprints in the name of a table's file.
func fingerprintsIn(o connectors.Object) (all []string) {
	match := fingerprintsInName().FindStringSubmatch(path.Base(o.Path))
	if match == nil {
		return nil
	}
	for rest := match[1]; rest != ""; rest = rest[fingerprintDigits:] {
		all = append(all, rest[:fingerprintDigits])
	}
	return all
}

// folderMark begins the fingerprint of a folder. No checksum of a file begins with a 9.
const folderMark = "00009"

func folderFingerprint(folder string) string {
	return fmt.Sprintf("%s%09d", folderMark, crc32.ChecksumIEEE([]byte(folder))%1e9)
}

// foldersAbove returns the folders that contain source, the nearest first.
func foldersAbove(source connectors.Object) []string {
	folder := connectors.Parent(source.Path)
	if absolute, err := connectors.Absolute(source.Path); err == nil {
		folder = connectors.Parent(absolute)
	}
	return catalog.Upwards(catalog.Canonical(folder))
}

// originOf returns the fingerprint of the folder that has all sources, which are sorted. It tells them from equal files
// in the folder of another day. The result is "" if the name of a copy might have no room for it.
func originOf(sources []connectors.Object) string {
	const longName = 150
	if slices.ContainsFunc(sources, func(o connectors.Object) bool { return len(originalName(o)) > longName }) {
		return ""
	}
	aboveLast := foldersAbove(sources[len(sources)-1])
	for _, folder := range foldersAbove(sources[0]) {
		if slices.Contains(aboveLast, folder) {
			return folderFingerprint(folder)
		}
	}
	return ""
}

// originalName returns the end of the name of a copy of o. Its extension can name the compression.
func originalName(o connectors.Object) string {
	return strings.TrimSuffix(catalog.Bare(o.Path), trash.Suffix)
}

func labelOf(o connectors.Object) string {
	return fmt.Sprintf("%04d", crc32.ChecksumIEEE(fmt.Append(nil, originalName(o), "/", o.Size))%10_000)
}

// checksum returns ten digits, or "" if o cannot be read.
func (s *Statement) checksum(ctx context.Context, o connectors.Object) string {
	store, err := s.Set.Store(o.Path)
	if err != nil {
		return ""
	}
	sum := crc32.NewIEEE()
	for from := int64(0); from < o.Size; from = max(from+checkedBytes, o.Size-checkedBytes) {
		r, err := store.OpenRange(ctx, o, from, min(checkedBytes, o.Size-from))
		if err != nil {
			return ""
		}
		_, err = io.Copy(sum, r)
		if errors.Join(err, r.Close()) != nil {
			return ""
		}
	}
	return fmt.Sprintf("%010d", sum.Sum32())
}

// fingerprints returns the digits that record the sources of converted rows.
func (s *Statement) fingerprints(ctx context.Context, sources []connectors.Object) (digits string) {
	for _, o := range filesource.Spread(nonEmpty(sources), maxFingerprints) {
		if sum := s.checksum(ctx, o); sum != "" {
			digits += labelOf(o) + sum
		}
	}
	return digits
}

func nonEmpty(files []connectors.Object) []connectors.Object {
	return slices.DeleteFunc(slices.Clone(files), func(o connectors.Object) bool { return o.Size == 0 })
}

// mayBeFrom reports whether the file loaded names a folder of source as its origin, or none, as those of 0.3.0 do.
func mayBeFrom(source, loaded connectors.Object) bool {
	all := fingerprintsIn(loaded)
	if len(all) == 0 || !strings.HasPrefix(all[0], folderMark) {
		return true
	}
	return slices.ContainsFunc(foldersAbove(source), func(folder string) bool { return folderFingerprint(folder) == all[0] })
}
