package parquet

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// mostText limits the bytes of string data in a batch that has several rows.
const mostText = 2 * mostBatch

var errLong = errors.New("a column has more than 2 GB of strings in one batch")

// texts collects string or binary values.
type texts struct {
	allocated
	width int                        // as in fixed
	show  func(dst, b []byte) []byte // what becomes of a value; nil: it stays
	runes int                        // values are cut to so many characters; 0: they are not
	trim  bool                       // and lose their trailing spaces
	cut   bool                       // a value has lost more than spaces
	textList
	dict    textList         // by code
	shared  []*memory.Buffer // own the memory of dict once an array has used it
	longest int              // of dict
	rows    int              // values and bytes of the batch before, as a guess at those of the next
	bytes   int
}

// textList is a list of strings in Arrow's layout.
type textList struct {
	ends []int32
	data []byte
}

// cutText returns the first length-prefixed value of b and the remaining bytes.
func cutText(b []byte) (value, rest []byte, err error) {
	if rest, err = skipTexts(b, 1); err != nil {
		return nil, nil, err
	}
	return b[4 : len(b)-len(rest)], rest, nil
}

// skipTexts skips n length-prefixed values of b and returns the remaining bytes.
func skipTexts(b []byte, n int) ([]byte, error) {
	if b, n = skipWholeTexts(b, n); n > 0 {
		return nil, errCut
	}
	return b, nil
}

// skipWholeTexts is like skipTexts, but stops before a value that is cut. It also returns how many are left to skip.
func skipWholeTexts(b []byte, n int) (rest []byte, left int) {
	pos, end := uint64(0), uint64(len(b))
	for ; n > 0 && pos+4 <= end; n-- {
		next := pos + 4 + uint64(binary.LittleEndian.Uint32(b[pos:pos+4]))
		if next > end {
			break
		}
		pos = next
	}
	return b[pos:], n
}

func (t *texts) takesParts() bool { return true }

func (t *texts) plain(b []byte, n int) (rest []byte, err error) {
	t.begin(n)
	return t.append(&t.textList, b, n, t.most())
}

func (t *texts) some(b []byte, n int, at []int32) (rest []byte, err error) {
	t.begin(len(at))
	next := 0
	for len(at) > 0 {
		run := 1
		for run < len(at) && at[run] == at[run-1]+1 {
			run++
		}
		if b, err = t.skip(b, int(at[0])-next); err != nil {
			return nil, err
		}
		if b, err = t.append(&t.textList, b, run, t.most()); err != nil {
			return nil, err
		}
		next, at = int(at[0])+run, at[run:]
	}
	return t.skip(b, n-next)
}

func (t *texts) skip(b []byte, n int) (rest []byte, err error) {
	if t.width > 0 {
		return t.from.after(b, n*t.width)
	}
	for {
		if b, n = skipWholeTexts(b, n); n == 0 {
			return b, nil
		}
		if b, err = t.from.wholeText(b); err != nil {
			return nil, err
		}
	}
}

// most returns the maximum number of bytes of string data in the batch.
func (t *texts) most() int {
	if t.room != nil {
		return *t.room
	}
	return math.MaxInt32
}

// begin makes room for n more values.
func (t *texts) begin(n int) {
	if len(t.ends) > 0 {
		t.ends = grow(t.mem, t.ends, n)
		return
	}
	t.ends = append(grow(t.mem, t.ends, n+1), 0)
	if t.rows > 0 {
		t.data = grow(t.mem, t.data, min(t.bytes*n/t.rows, mostBatch)+copied)
	}
}

// copied is the fixed number of bytes that are copied for each short string, which is faster than copying its exact length. The next string overwrites
// the excess bytes.
const copied = 32

// copyShort copies 32 bytes (the constant copied) from src to dst. It uses two 16-byte copies, because the compiler would emit a function call for a
// single copy of more than 16 bytes.
func copyShort(dst, src []byte) {
	*(*[16]byte)(dst) = [16]byte(src)
	*(*[16]byte)(dst[16:]) = [16]byte(src[16:])
}

// append decodes n values from b, appends them to l, and returns the rest of b. l must have room for n more end offsets. The parameter most limits the
// size of l's data in bytes.
func (t *texts) append(l *textList, b []byte, n, most int) (rest []byte, err error) {
	for want := len(l.ends) + n; err == nil; {
		if b, err = t.appendWhole(l, b, want-len(l.ends), most); err != nil || len(l.ends) == want {
			break
		}
		if t.width > 0 {
			b, err = t.from.atLeast(b, t.width)
		} else {
			b, err = t.from.wholeText(b)
		}
	}
	return b, err
}

// appendWhole is like append, but stops before a value that is cut.
func (t *texts) appendWhole(l *textList, b []byte, n, most int) ([]byte, error) {
	at, pos, data := len(l.data), 0, l.data[:cap(l.data)]
	ends, i := l.ends[len(l.ends):][:n], 0
	isVerbatim := t.width == 0 && t.show == nil && t.runes == 0
	for ; i < n; i++ {
		if isVerbatim {
			done, used := copyTexts(ends[i:], data, at, b[pos:])
			i, pos, at = i+done, pos+used, at+used-4*done
			if i == n {
				break
			}
		}
		start, size := pos, t.width
		if size == 0 {
			if len(b)-pos < 4 {
				break
			}
			start, size = pos+4, int(binary.LittleEndian.Uint32(b[pos:pos+4]))
		}
		if uint(size) > uint(len(b)-start) {
			break
		}
		pos = start
		if at+size+2*copied > len(data) { // that is also room for what show makes
			if at+size > most {
				return nil, errLong
			}
			rest := min(len(b)-pos+t.from.pending(), pos/(i+1)*(n-i), mostBatch) // if the other values are as long as those so far
			l.data = grow(t.mem, data[:at], max(size, rest)+2*copied)
			data = l.data[:cap(l.data)]
		}
		switch value := b[pos : pos+size]; {
		case t.show != nil:
			at = len(t.show(data[:at], value))
		case t.runes > 0 && (size > t.runes || t.trim):
			kept := firstRunes(value, t.runes)
			t.cut = t.cut || len(trimBlanks(value[len(kept):])) > 0
			if value = kept; t.trim {
				value = trimBlanks(value)
			}
			at += copy(data[at:], value)
		case size <= copied && pos+copied <= len(b):
			copyShort(data[at:at+copied], b[pos:pos+copied])
			at += size
		default:
			at += copy(data[at:], value)
		}
		pos += size
		ends[i] = int32(at)
	}
	if at > most {
		return nil, errLong
	}
	l.ends, l.data = l.ends[:len(l.ends)+i], data[:at]
	return b[pos:], nil
}

func (t *texts) dictionary(b []byte, n int) error {
	size := len(b)
	if n > 0 {
		size += t.from.pending()
	}
	if n > size {
		return errCut
	}
	t.unshare()
	d := &t.dict
	d.ends, d.data = append(resize(t.mem, d.ends, n+2)[:0], 0, 0), resize(t.mem, d.data, size+2*copied)[:0]
	_, err := t.append(d, b, n, math.MaxInt32)
	d.data, t.longest = grow(t.mem, d.data, copied), 0
	for i, end := range d.ends[1:] {
		t.longest = max(t.longest, int(end-d.ends[i]))
	}
	return err
}

// share returns the dictionary as an array, without a copy.
func (t *texts) share(typ arrow.DataType, valid []byte) arrow.ArrayData {
	if t.shared == nil {
		t.shared = []*memory.Buffer{bufferOf(t.mem, t.dict.ends), bufferOf(t.mem, t.dict.data)}
	}
	for _, b := range t.shared {
		b.Retain()
	}
	return newData(typ, len(t.dict.ends)-1, valid, t.shared...)
}

// unshare leaves the memory of the dictionary to the arrays that use it.
func (t *texts) unshare() {
	for _, b := range t.shared {
		b.Release()
		t.dict = textList{}
	}
	t.shared = nil
}

func (t *texts) pick(codes []uint32) error {
	if len(t.dict.ends) == 0 { // a column of NULLs needs none
		if err := t.dictionary(nil, 0); err != nil {
			return err
		}
	}
	starts := t.dict.ends
	size := len(codes) * t.longest
	if t.longest > copied/2 { // else too little room is wasted to count
		size = t.bytesOf(codes)
	}
	if len(t.data)+size > t.most() {
		return errLong
	}
	t.rows = 0 // the size is known
	t.begin(len(codes))
	t.data = grow(t.mem, t.data, size+copied)
	at := len(t.ends)
	t.ends = t.ends[:at+len(codes)]
	end := pickTexts(t.ends[at:], t.data[:cap(t.data)], len(t.data), codes, starts, t.dict.data[:cap(t.dict.data)])
	if end < 0 {
		return errPlace
	}
	t.data = t.data[:end]
	return nil
}

// pickTexts copies the strings with the given codes into data, starting at offset at, and sets their end offsets. It returns the last end, or -1 if a
// code is unknown.
func pickTexts(ends []int32, data []byte, at int, codes []uint32, starts []int32, dict []byte) int {
	ends = ends[:len(codes)]
	for i, c := range codes {
		if uint(c)+1 >= uint(len(starts)) {
			return -1
		}
		from, to := int(starts[c]), int(starts[uint(c)+1])
		if to-from <= copied {
			copyShort(data[at:at+copied:at+copied], dict[from:from+copied:from+copied])
		} else {
			copy(data[at:], dict[from:to])
		}
		at += to - from
		ends[i] = int32(at)
	}
	return at
}

func (t *texts) spread(valid []byte, from, there, n int) {
	t.begin(n - there)
	t.ends = t.ends[:len(t.ends)+n-there]
	ends := t.ends[len(t.ends)-n-1:]
	for i := n; i > there; i-- {
		ends[i] = ends[there]
		bit := from + i - 1
		there -= int(valid[bit>>3] >> (bit & 7) & 1)
	}
}

func (t *texts) finish(typ arrow.DataType, valid []byte, n int) arrow.ArrayData {
	t.begin(0)
	if t.room != nil {
		*t.room -= len(t.data)
	}
	t.rows, t.bytes = n, len(t.data)+len(t.data)/8
	data := newData(typ, n, valid, bufferOf(t.mem, t.ends), bufferOf(t.mem, t.data))
	t.textList = textList{}
	return data
}

func (t *texts) reset() { t.ends, t.data, t.dict.ends = t.ends[:0], t.data[:0], t.dict.ends[:0] }

func (t *texts) release() {
	t.unshare()
	for _, l := range []*textList{&t.textList, &t.dict} {
		free(t.mem, l.ends)
		free(t.mem, l.data)
		*l = textList{}
	}
}
