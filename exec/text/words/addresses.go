package words

import (
	"bytes"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file finds the terms for IPv4 addresses.

// appendAddresses appends a hash for each four numbers of the last text that are joined by dots, also within a longer
// such chain. Their words alone are in nearly every file. If withMiddles is set and an outer number is no octet, as in
// the version 52.0.4625.1375, the part between those is a term too.
func (w *Hasher) appendAddresses(dst []uint64, withMiddles bool) []uint64 {
	var steps [3]numberStep
	var lastDigit uint64
	for i := range w.blocks {
		digits, dots := w.blocks[i][digitClass], w.blocks[i][dotClass]
		ends := digits<<1 | lastDigit // of the first numbers, then of the second and so on
		lastDigit = digits >> 63
		for k := range steps {
			ends = steps[k].over(ends&dots, digits)
		}
		for ; ends != 0; ends &= ends - 1 {
			address := lastAddress(w.padded[:position(i, ends)])
			dst = append(dst, xxh3.Hash(address))
			if first, middle, last := cutAddress(address); withMiddles && !(isOctet(first) && isOctet(last)) {
				dst = append(dst, xxh3.Hash(middle))
			}
		}
	}
	return dst
}

// numberStep moves positions over a dot and a number, from block to block.
type numberStep struct{ lastDot, carry uint64 }

// over returns the ends of the numbers that follow the given dots. Adding its first bit to a run of bits clears it
// and sets the next.
func (s *numberStep) over(dots, digits uint64) (ends uint64) {
	ends, s.carry = bits.Add64((dots<<1|s.lastDot)&digits, digits, s.carry)
	s.lastDot = dots >> 63
	return ends &^ digits
}

// lastAddress returns the four numbers with which text ends.
func lastAddress(text []byte) []byte {
	start := len(text)
	for dots := 0; dots < 3; dots += int(^text[start] >> 4 & 1) { // unlike a digit, a dot lacks this bit
		start--
	}
	for start > 0 && isDigit(text[start-1]) {
		start--
	}
	return text[start:]
}

// cutAddress returns the first number of an address, the last, and what is between them.
func cutAddress(address []byte) (first, middle, last []byte) {
	from, to := bytes.IndexByte(address, '.'), bytes.LastIndexByte(address, '.')+1
	return address[:from], address[from:to], address[to:]
}

// isOctet reports whether some digits are a number up to 255 without leading zeros.
func isOctet(digits []byte) bool {
	isSmall := len(digits) < 3 || (len(digits) == 3 && string(digits) <= "255")
	return isSmall && (len(digits) == 1 || digits[0] != '0')
}

func addressesOf(text string) []uint64 {
	if strings.Count(text, ".") < 3 {
		return nil
	}
	var w Hasher
	w.AppendWords(nil, []byte(text))
	return w.appendAddresses(nil, false)
}

// HasAddress reports whether text has an IPv4 address.
func HasAddress(text string) bool { return len(addressesOf(text)) > 0 }

var addressPattern = lazyregexp.New(`\d+\.\d+\.\d+\.\d+`)

// completions returns the terms of which a text has one if it contains p: 10.1.2.3 is also a part of 110.1.2.34. It
// returns nil if p has no address.
func (p Part) completions() (terms []uint64) {
	if !HasAddress(p.Text) { // much faster than the pattern
		return nil
	}
	at := addressPattern().FindStringIndex(p.Text)
	first, middle, last := cutAddress([]byte(p.Text[at[0]:at[1]]))
	firsts, lasts := [][]byte{first}, [][]byte{last}
	if p.Start == Open && at[0] == 0 {
		firsts = octetsWith(first, bytes.HasSuffix)
	}
	if p.End == Open && at[1] == len(p.Text) {
		lasts = octetsWith(last, bytes.HasPrefix)
	}
	for _, first := range firsts {
		for _, last := range lasts {
			terms = append(terms, xxh3.Hash(slices.Concat(first, middle, last)))
		}
	}
	return append(terms, xxh3.Hash(middle))
}

func octetsWith(digits []byte, has func(octet, digits []byte) bool) (all [][]byte) {
	var octet []byte
	for n := range int64(256) {
		octet = strconv.AppendInt(octet[:0], n, 10)
		if has(octet, digits) {
			all = append(all, bytes.Clone(octet))
		}
	}
	return all
}
