package parquet

// held is the most memory, in bytes, that a leaf has had for each use. Its buffers do not shrink.
type held struct{ page, dictionary, levels, decoded, values int64 }

// entryBytes is about the memory of a value in a batch, without the bytes of a string.
const entryBytes = 8

// hold raises one of the reader's uses of memory to n bytes, before they are allocated.
func (r *Reader) hold(use *int64, n int64) error {
	if n <= *use {
		return nil
	}
	r.held += n - *use
	*use = n
	if err := r.opts.Memory.Need("pages", r.held); err != nil {
		return &sourceError{err} // the file is not damaged
	}
	return nil
}

// holdPage is called before the current page is read.
func (p *pages) holdPage() error {
	r, size := p.of, int64(p.cur.size)*9/8 // see resize
	err := r.hold(&p.held.page, size)
	if err == nil && p.chunk.codec != uncompressed {
		err = r.hold(&r.heldPacked, int64(p.cur.packed)*9/8)
	}
	return err
}

// holdDictionary is called before the current page becomes the dictionary.
func (p *pages) holdDictionary() error { return p.of.hold(&p.held.dictionary, int64(p.cur.size)*9/8) }

// holdLevels is called before the levels of the current page are decoded.
func (l *leaf) holdLevels() error {
	if l.flat {
		return l.pages.of.hold(&l.pages.held.levels, int64(l.left)/8)
	}
	return l.pages.of.hold(&l.pages.held.levels, 4*int64(l.left))
}

// holdDecoded is called before the values of the current page are converted to n bytes of PLAIN.
func (l *leaf) holdDecoded(n int) error { return l.pages.of.hold(&l.pages.held.decoded, int64(n)) }

// rowBytes estimates the memory of a row of the current row group. Runs and dictionaries take almost no room in a file,
// so the values are counted too.
func (r *Reader) rowBytes() float64 {
	size := 0.0
	for _, l := range r.leaves {
		size += float64(l.pages.chunk.size) + entryBytes*float64(l.pages.chunk.entries)
	}
	size /= float64(max(1, r.groupRows))
	return max(size, float64(entryBytes*len(r.cols))) // columns that the file lacks are filled with NULL
}

// spend takes n bytes from the room of the batch. It returns errLong if the batch should have fewer rows.
func (r *Reader) spend(n int) error {
	r.room -= n
	if r.room < 0 && r.batch > 1 {
		return errLong
	}
	return nil
}

// spendOnCodes is spend for the strings of valid codes, which another operator may copy.
func (r *Reader) spendOnCodes(t *texts, codes []uint32) error {
	if atMost := t.longest * len(codes); atMost <= r.opts.Bytes/len(r.cols) {
		return r.spend(atMost)
	}
	return r.spend(t.bytesOf(codes))
}

// bytesOf returns the length of the strings with these codes. It ignores invalid codes.
func (t *texts) bytesOf(codes []uint32) (size int) {
	starts := t.dict.ends
	for _, c := range codes {
		if int(c)+1 < len(starts) {
			size += int(starts[c+1] - starts[c])
		}
	}
	return size
}

// holdItems is called before a leaf of a nested column takes n more entries. A single row can have any number of them.
func (l *leaf) holdItems(n int) error {
	r := l.pages.of
	if err := r.spend(entryBytes * n); err != nil {
		return err
	}
	return r.hold(&l.pages.held.values, 2*entryBytes*int64(l.entries+n))
}

// holdPicked is called before such a leaf looks up its codes.
func (l *leaf) holdPicked() error {
	if t, ok := l.values.(*texts); ok && t.room == nil {
		return l.pages.of.hold(&l.pages.held.values, int64(2*len(t.data)+t.bytesOf(l.codes)))
	}
	return nil
}
