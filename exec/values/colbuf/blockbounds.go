package colbuf

import (
	"encoding/binary"
	"slices"
)

// This file decides conditions from the directory of a cached column, so that blocks need not be read. That pays for
// data in the order of its times or keys.

// keyRange is the least and the largest of some comparison keys; see Test.
type keyRange struct{ lo, hi int64 }

func (k keyRange) appendTo(dst []byte) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(dst, uint64(k.lo)), uint64(k.hi-k.lo))
}

func readKeyRange(in *input) keyRange {
	lo := int64(in.uvarint())
	return keyRange{lo, lo + int64(in.uvarint())}
}

func (p *numbers) bounds() keyRange { return keyRange{int64(p.base), int64(p.base + p.factor*p.most)} }

// storesKeys reports whether the numbers in a block of this kind are the comparison keys of its values.
func storesKeys(kind Kind) bool {
	switch kind {
	case KindInt8, KindInt16, KindInt32, KindInt64, KindDate, KindDecimal, KindTimestamp, KindZoned:
		return true
	}
	return false
}

// describePart returns what the directory says about a part with n values of c. It reads only the header of the part.
func describePart(part []byte, c *Column, n int) (flags uint64, values keyRange) {
	if c.Kind != kindAbsent && part[1] != 0 {
		flags = hasNulls
	}
	if !storesKeys(c.Kind) {
		return flags, values
	}
	in := input{rest: part[2:]}
	if flags == hasNulls {
		in.bytes((n + 7) / 8)
	}
	mayBeWide := c.Kind == KindDecimal || c.Kind == KindTimestamp || c.Kind == KindZoned
	if mayBeWide && in.byte() == wideDecimals {
		return flags, values
	}
	var stored numbers
	stored.open(&in, n)
	return flags | hasBounds, stored.bounds()
}

// Verdict says which rows of a block meet a condition.
type Verdict uint8

// The verdicts.
const (
	NoRows   Verdict = iota
	SomeRows         // the rows must be tested
	AllRows
)

// Judge returns the verdict of cond on the current block, without loading it.
func (r *Reader) Judge(cond *Condition) Verdict {
	p, verdict := &r.pieces[r.current], AllRows
	for i := range cond.Tests {
		t := &cond.Tests[i]
		switch ofTest := p.judge(t); {
		case ofTest == NoRows: // also if it is idle: keys in order can match all of the first rows, and none later
			t.Note(r.Left(), 0)
			return NoRows
		case ofTest == SomeRows && !t.Idle:
			verdict = SomeRows
		}
	}
	return verdict
}

func (p *piece) judge(t *Test) Verdict {
	if p.flags&hasBounds == 0 {
		return SomeRows
	}
	ofValues, ofNulls := t.judge(p.values), NoRows
	if t.Op == IsNull || t.orNull {
		ofNulls = AllRows
	}
	if p.flags&hasNulls != 0 && ofNulls != ofValues {
		return SomeRows
	}
	return ofValues
}

// judge returns the verdict on values that are not NULL.
func (t *Test) judge(values keyRange) Verdict {
	var none, all bool
	switch t.Op {
	case IsNull:
		none = true
	case IsNotNull:
		all = true
	case InKeySet:
		none = !t.among.overlaps(values.lo, values.hi)
	case In:
		next, _ := slices.BinarySearch(t.keys, values.lo)
		none = next == len(t.keys) || t.keys[next] > values.hi
	default:
		hi := t.lo + int64(t.width)
		none = values.hi < t.lo || hi < values.lo
		all = t.lo <= values.lo && values.hi <= hi
		if t.not {
			none, all = all, none
		}
	}
	switch {
	case none:
		return NoRows
	case all:
		return AllRows
	}
	return SomeRows
}
