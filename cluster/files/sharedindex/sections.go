package sharedindex

import (
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"github.com/zeebo/xxh3"
	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors"
)

// This file reads and writes the checksummed sections of which segments of both formats consist.

const (
	checksumBytes = 8
	// mostSectionBytes limits what a damaged segment can make a reader allocate.
	mostSectionBytes = 64 << 20
	// Beyond fewRequests for one segment, the closest sections share a request, if at most widestGap lies between them.
	fewRequests, widestGap = 64, 1 << 20
	// requestsAtOnce limits the requests for pages that one Index has open.
	requestsAtOnce = 128
)

var errDamaged = errors.New("it is damaged")

// segmentFile is a segment in its store.
type segmentFile struct {
	name
	index  *Index
	object connectors.Object
}

// section is the place of a section, with its checksum.
type section struct{ offset, length int64 }

func (s section) end() int64 { return s.offset + s.length }

func (n name) checksum(offset int64, contents []byte) uint64 {
	return xxh3.HashSeed(contents, xxh3.HashString(n.String())+uint64(offset))
}

// sectionWriter writes the sections of a segment. After an error it does nothing.
type sectionWriter struct {
	name   name
	out    io.Writer
	offset int64
	err    error
}

// write may append to contents.
func (w *sectionWriter) write(contents []byte) section {
	written := section{w.offset, int64(len(contents)) + checksumBytes}
	if w.err == nil {
		_, w.err = w.out.Write(binary.LittleEndian.AppendUint64(contents, w.name.checksum(w.offset, contents)))
	}
	w.offset = written.end()
	return written
}

// create stores the segment that fill writes, or nothing if that fails.
func (x *Index) create(n name, fill func(*sectionWriter) error) error {
	out, err := x.store.Create(x.ctx, x.folder+n.String())
	if err != nil {
		return err
	}
	w := &sectionWriter{name: n, out: out}
	if err = fill(w); err == nil {
		err = w.err
	}
	if a, ok := out.(connectors.Aborter); ok && err != nil {
		return errors.Join(err, a.Abort())
	}
	return errors.Join(err, out.Close()) // readers notice a segment that is cut
}

// read returns the contents of one section.
func (f *segmentFile) read(s section) (contents []byte, err error) {
	err = f.readRun([]section{s}, func(_ int, b []byte) error {
		contents = b
		return nil
	})
	return contents, err
}

// readRun passes on the numbers and contents of sections, which are in ascending order. From the first one that is not
// cached, it reads them in one request.
func (f *segmentFile) readRun(run []section, each func(i int, contents []byte) error) error {
	for i, s := range run {
		contents, ok := f.index.cache.get(f.keyOf(s))
		if !ok {
			return f.download(run[i:], func(k int, contents []byte) error { return each(i+k, contents) })
		}
		if err := each(i, contents); err != nil {
			return err
		}
	}
	return nil
}

func (f *segmentFile) download(run []section, each func(i int, contents []byte) error) error {
	at, end := run[0].offset, run[len(run)-1].end()
	isImpossible := func(s section) bool { return s.length < checksumBytes || s.length > mostSectionBytes }
	if at < 0 || end > f.object.Size || slices.ContainsFunc(run, isImpossible) {
		return errDamaged
	}
	f.index.read.Add(end - at)
	r, err := f.index.store.OpenRange(f.index.ctx, f.object, at, end-at)
	if err != nil {
		return err
	}
	defer r.Close()
	for i, s := range run {
		if _, err := io.CopyN(io.Discard, r, s.offset-at); err != nil {
			return err
		}
		b := make([]byte, s.length)
		if _, err := io.ReadFull(r, b); err != nil {
			return err
		}
		contents, sum := b[:s.length-checksumBytes], b[s.length-checksumBytes:]
		if binary.LittleEndian.Uint64(sum) != f.checksum(s.offset, contents) {
			return errDamaged
		}
		f.index.cache.put(f.keyOf(s), contents)
		if err := each(i, contents); err != nil {
			return err
		}
		at = s.end()
	}
	return nil
}

// readScattered is like readRun with simultaneous requests, which call each from their goroutines.
func (f *segmentFile) readScattered(all []section, each func(i int, contents []byte) error) error {
	var requests errgroup.Group
	bridged := bridgedGap(all)
	for next := 0; next < len(all); {
		first, end := next, next+1
		for end < len(all) && all[end].offset-all[end-1].end() <= bridged {
			end++
		}
		f.index.requests <- struct{}{}
		requests.Go(func() error {
			defer func() { <-f.index.requests }()
			return f.readRun(all[first:end], func(i int, contents []byte) error { return each(first+i, contents) })
		})
		next = end
	}
	return requests.Wait()
}

// bridgedGap returns up to how many bytes between two of the sections are read to save a request.
func bridgedGap(all []section) int64 {
	if len(all) <= fewRequests {
		return 0
	}
	gaps := make([]int64, len(all)-1)
	for i := range gaps {
		gaps[i] = all[i+1].offset - all[i].end()
	}
	slices.Sort(gaps)
	return min(gaps[len(gaps)-fewRequests], widestGap)
}
