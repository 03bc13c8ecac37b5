package follow

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/rotation"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// file is a file as it appears in one listing.
type file struct {
	connectors.Object
	store   connectors.Store
	dir     *winnowpb.PartitionDir
	inode   uint64 // 0: the store has none
	family  string // the path that it had before it was rotated, judged by its name
	rotated bool   // it is a compressed file, or has the rotated name of a file that exists or existed; nothing replaces its content
	number  int    // number of rotations, according to its name
	dated   int64  // the time at which the period in its path ends; see Table.date
	outside bool   // it is not in the table: it was rotated out of it, moved or deleted
}

// identity identifies a file independently of changes to its content. It is the inode number or, if the store has none, the path.
type identity struct {
	inode uint64
	path  string // only without an inode
}

func (f *file) identity() identity {
	if f.inode != 0 {
		return identity{inode: f.inode}
	}
	return identity{path: f.Path}
}

// version identifies the content of a file. It does not change when the file is renamed.
type version struct {
	identity
	size, modified int64
	etag           string
}

func (f *file) version() version {
	switch {
	case f.inode != 0 || f.ETag == "":
		return version{f.identity(), f.Size, f.ModTime.UnixNano(), ""}
	case f.rotated: // a copy of a rotated folder gets each file under one name after the other
		return version{identity{path: f.family}, f.Size, 0, f.ETag}
	}
	return version{f.identity(), f.Size, 0, f.ETag}
}

// grows reports whether f can be visible while it is still being written.
func (f *file) grows() bool { return f.Appendable || f.inFileSystem() }

func (f *file) inFileSystem() bool {
	_, ok := f.store.(connectors.Mover)
	return ok
}

// list returns the files of src. It also returns rotated files in the same folders, even if their new names no longer match the locations of src.
func (t *Table) list(ctx context.Context, src *winnowpb.ScanSource, cfg splits.Config) ([]*file, error) {
	ctx, cancel := context.WithCancel(ctx) // ends the listings
	defer cancel()
	t.source = cfg.Source(t.set, src, t.warn)
	found, err := splits.Find(ctx, listing.Once(ctx, t.set), src, cfg)
	if err != nil {
		return nil, err
	}
	for _, w := range found.Warnings() {
		t.warn(w)
	}
	var files []*file
	for _, dir := range src.Partitions {
		store, err := t.set.Store(dir.Location)
		if err != nil {
			return nil, err
		}
		first := len(files)
		for _, o := range found.Files(dir.Location) {
			t.names[o.Path] = t.now()
			files = append(files, &file{Object: o, store: store, dir: dir})
		}
		beside, err := t.rotatedOut(ctx, store, dir, t.source.Selector(dir.Location), files[first:])
		if err != nil {
			return nil, err
		}
		files = append(files, beside...)
	}
	for _, f := range files {
		t.describe(f)
	}
	t.date(files)
	return files, nil
}

// mostZoneOffset is how far the clock of a time zone can be ahead of UTC.
const mostZoneOffset = 14 * time.Hour

// date sets file.dated. A file without a date in its path is the newest if no dated file was written after it, as
// with a log beside its rotated copies. Otherwise it is the oldest, but for files whose dates are in the future:
// those come from a wrong clock, and would hide the current records until then.
func (t *Table) date(files []*file) {
	if t.Order == nil {
		return
	}
	var written time.Time
	for _, f := range files {
		values := catalog.ParsePartitionName(f.dir.Name)
		if rows := t.Order.RowsAt(values, f.Path, len(f.Path)); rows.Known() {
			f.dated = rows.To.Unix()
			if rows.From.After(t.now().Add(mostZoneOffset)) {
				f.dated += math.MinInt64
			} else if f.ModTime.After(written) {
				written = f.ModTime
			}
		}
	}
	for _, f := range files {
		if f.dated == 0 && f.ModTime.After(written) {
			f.dated = math.MaxInt64
		}
	}
}

// describe sets the fields of f that follow from its name and its store.
func (t *Table) describe(f *file) {
	if holder, ok := f.store.(connectors.Holder); ok {
		f.inode = holder.FileID(f.Object)
	}
	if !f.inFileSystem() {
		t.remote = true
	}
	name, ok := t.families[f.Path]
	if !ok {
		name = rotation.Of(f.Path)
		t.families[f.Path] = name
	}
	_, wasThere := t.names[name.Origin]
	f.family, f.rotated = name.Origin, textfile.HasCompressedName(f.Path)
	if name.Origin != f.Path && (wasThere || f.outside) {
		f.rotated, f.number = true, max(1, name.Number)
	}
}

// rotatedOut returns the files that rotation has renamed so that they no longer match the location of dir. This applies if the location is a single file
// or a glob pattern. Such files contain the records that were written between the last listing and the rotation.
func (t *Table) rotatedOut(
	ctx context.Context, store connectors.Store, dir *winnowpb.PartitionDir, selector *connectors.Selector, listed []*file,
) (beside []*file, err error) {
	lister, ok := connectors.WithClosed(store).(connectors.DirLister)
	top, inside := connectors.Glob(dir.Location)
	if _, moves := store.(connectors.Mover); !ok || !moves {
		return nil, nil
	}
	if selector.HasPattern() {
		top, inside = strings.TrimSuffix(top, "/")+"/", selector.Match
	} else {
		if dir.Name != "" || strings.HasSuffix(top, "/") || len(listed) > 0 && listed[0].Path != top {
			return nil, nil // a folder
		}
		inside = func(name string) bool { return name == dir.Location }
	}
	folders := []string{top[:strings.LastIndexByte(top, '/')+1]}
	for _, f := range listed {
		folders = append(folders, f.Path[:strings.LastIndexByte(f.Path, '/')+1])
	}
	slices.Sort(folders)
	for _, folder := range slices.Compact(folders) {
		for o, err := range lister.ListDir(ctx, folder) {
			if err != nil {
				return nil, fmt.Errorf("list %s: %w", folder, err)
			}
			if o.Size == 0 || o.IsClosed() || inside(o.Path) {
				continue
			}
			if inside(rotation.Of(o.Path).Origin) {
				beside = append(beside, &file{Object: o, store: store, dir: dir, outside: true})
			}
		}
	}
	return beside, nil
}

// byAge compares files so that they sort from the oldest records to the newest. It compares their dates or partition values first, then their
// rotation numbers, and then their modification times.
func byAge(a, b *file) int {
	folder := 0
	if a.dir != b.dir && a.dated == 0 { // within one period, such numbers are accounts
		folder = cmp.Or(cmp.Compare(a.dir.GetTime().GetLast(), b.dir.GetTime().GetLast()), slices.Compare(numbers(a.dir), numbers(b.dir)))
	}
	return cmp.Or(cmp.Compare(a.dated, b.dated), folder, b.number-a.number, a.ModTime.Compare(b.ModTime), cmp.Compare(a.Path, b.Path))
}

// numbers returns the numbers that appear in the partition values of dir, in order. It ignores values that do not start with a digit.
func numbers(dir *winnowpb.PartitionDir) (all []uint64) {
	for _, v := range dir.Values {
		if text := v.GetText(); text != "" && unicode.IsDigit(rune(text[0])) {
			for part := range strings.FieldsFuncSeq(text, func(r rune) bool { return r < '0' || r > '9' }) {
				n, _ := strconv.ParseUint(part, 10, 64) // the largest one if it has too many digits
				all = append(all, n)
			}
		}
	}
	return all
}

// whole returns a FileRange that covers all of f.
func (f *file) whole() *winnowpb.FileRange {
	return &winnowpb.FileRange{
		Path: f.Path, Size: f.Size, Etag: f.ETag, ModTimeUnixNanos: f.ModTime.UnixNano(), Length: f.Size,
		Values: f.dir.Values, Partition: f.dir.Name, Time: f.dir.Time,
	}
}
