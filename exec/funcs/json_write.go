package funcs

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/winnowdb/winnow/exec/datatype"
)

// jsonWriter appends JSON values in Hive's compact form: floating numbers as Java's double, the last of
// the same keys, strings with the escapes that they need.
type jsonWriter struct {
	sorted  bool         // members are written in the order of their names
	members []jsonMember // scratch, a stack
	str     []byte       // scratch
	keys    []uint64     // scratch of compact
}

type jsonMember struct {
	key     []byte
	escaped bool
	value   span
}

// value appends v, a valid value of doc, as JSON.
func (w *jsonWriter) value(dst, doc []byte, v span) []byte {
	b := doc[v.from:v.to]
	if (b[0] == '{' || b[0] == '[') && !w.sorted {
		if out, ok := w.compact(dst, b); ok {
			return out
		}
	}
	switch b[0] {
	case '"':
		return w.quoted(dst, b[1:len(b)-1])
	case '{':
		return w.object(dst, doc, v)
	case '[':
		s := jsonScanner{b: doc[:v.to], i: v.from}
		dst = append(dst, '[')
		first := true
		s.elements(func(e span) bool {
			if !first {
				dst = append(dst, ',')
			}
			first = false
			dst = w.value(dst, doc, e)
			return true
		})
		return append(dst, ']')
	default:
		return appendJSONScalar(dst, b)
	}
}

// compact is value in one pass for b, a valid object or array. It returns false if more than the escapes of its strings may have to change.
func (w *jsonWriter) compact(dst, b []byte) ([]byte, bool) {
	const mostKeys = 128
	keys := w.keys[:0] // the hashes of the keys of all open objects, with 0 before those of each
	defer func() { w.keys = keys }()
	var seen uint64 // a bit for each hash so far
	done := 0
	for i := 0; i < len(b); i++ {
		switch c := b[i]; c {
		case '"':
			from, escaped := i, false
			for i = endOfPlain(b, i+1); b[i] != '"'; i = endOfPlain(b, i+1) {
				if escaped = true; b[i] == '\\' {
					i++
				}
			}
			if b[i+1] != ':' {
				if escaped {
					dst, done = w.quoted(append(dst, b[done:from]...), b[from+1:i]), i+1
				}
				continue
			}
			if escaped || len(keys) > mostKeys {
				return nil, false
			}
			hash := uint64(i-from)<<32 | uint64(b[from+1])<<24 | uint64(b[(from+i)/2])<<16 | uint64(b[max(from, i-2)])<<8 | uint64(b[i-1])
			bit := uint64(1) << (hash * 0x9e3779b97f4a7c15 >> 58)
			for k := len(keys) - 1; seen&bit != 0 && keys[k] != 0; k-- {
				if keys[k] == hash {
					return nil, false
				}
			}
			keys, seen = append(keys, hash), seen|bit
			i++
		case '{':
			keys = append(keys, 0)
		case '}':
			for keys[len(keys)-1] != 0 {
				keys = keys[:len(keys)-1]
			}
			keys = keys[:len(keys)-1]
		case ' ', '\t', '\n', '\r', '.', 'E':
			return nil, false
		case 'e':
			if b[i-1] <= '9' {
				return nil, false
			}
		case '-':
			if b[i+1] == '0' {
				return nil, false
			}
		}
	}
	return append(dst, b[done:]...), true
}

// endOfPlain returns the index of the first quote, backslash or control character of b from i on. There is one.
func endOfPlain(b []byte, i int) int {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	for ; i+8 <= len(b); i += 8 {
		x := binary.LittleEndian.Uint64(b[i:])
		q, e := x^ones*'"', x^ones*'\\'
		if m := ((q-ones)&^q | (e-ones)&^e | (x-ones*' ')&^x) & highs; m != 0 {
			return i + bits.TrailingZeros64(m)/8
		}
	}
	for b[i] >= ' ' && b[i] != '"' && b[i] != '\\' {
		i++
	}
	return i
}

func (w *jsonWriter) quoted(dst, raw []byte) []byte {
	plain := bytes.IndexByte(raw, '\\') < 0
	for i := 0; plain && i < len(raw); i++ {
		plain = raw[i] >= ' '
	}
	if plain {
		return append(append(append(dst, '"'), raw...), '"')
	}
	w.str = appendUnescaped(w.str[:0], raw)
	return datatype.AppendQuoted(dst, unsafe.String(unsafe.SliceData(w.str), len(w.str)))
}

func (w *jsonWriter) object(dst, doc []byte, v span) []byte {
	base := len(w.members)
	s := jsonScanner{b: doc[:v.to], i: v.from}
	s.members(func(key []byte, escaped bool, v span) bool {
		w.members = append(w.members, jsonMember{key, escaped, v})
		return true
	})
	w.members = lastOfSame(w.members, base)
	if w.sorted {
		slices.SortFunc(w.members[base:], func(a, b jsonMember) int { return bytes.Compare(a.key, b.key) })
	}
	dst = append(dst, '{')
	for k := base; k < len(w.members); k++ {
		m := w.members[k]
		if k > base {
			dst = append(dst, ',')
		}
		dst = append(w.quoted(dst, m.key), ':')
		dst = w.value(dst, doc, m.value)
	}
	w.members = w.members[:base]
	return append(dst, '}')
}

// lastOfSame removes duplicate keys from members[base:]. The first position stays, with the value of the last.
func lastOfSame(members []jsonMember, base int) []jsonMember {
	const few = 16
	out := base
	var seen map[string]int
	if len(members)-base > few {
		seen = make(map[string]int, len(members)-base)
	}
	for _, m := range members[base:] {
		if m.escaped {
			m.key = appendQuotedInside(m.key)
			m.escaped = bytes.IndexByte(m.key, '\\') >= 0
		}
		same := -1
		if seen != nil {
			if at, ok := seen[string(m.key)]; ok {
				same = at
			} else {
				seen[string(m.key)] = out
			}
		} else {
			for k := base; k < out; k++ {
				if bytes.Equal(members[k].key, m.key) {
					same = k
					break
				}
			}
		}
		if same >= 0 {
			members[same].value = m.value
			continue
		}
		members[out] = m
		out++
	}
	return members[:out]
}

// appendQuotedInside converts an escaped key to the form that all equal keys have.
func appendQuotedInside(key []byte) []byte {
	q := datatype.AppendQuoted(nil, string(appendUnescaped(nil, key)))
	return q[1 : len(q)-1]
}

// appendJSONScalar appends a number, true, false or null. An integer keeps its digits. Other numbers are written as Java writes the nearest double.
func appendJSONScalar(dst, b []byte) []byte {
	if b[0] > '9' || !bytes.ContainsAny(b, ".eE") {
		if string(b) == "-0" {
			b = b[1:]
		}
		return append(dst, b...)
	}
	v, _ := datatype.ParseDouble(b)
	return datatype.AppendDouble(dst, v)
}

// scalarText appends the text of value v of doc as functions return it: strings without quotes, objects and arrays as JSON. ok is false for null.
func (w *jsonWriter) scalarText(dst, doc []byte, v span) (out []byte, ok bool) {
	switch b := doc[v.from:v.to]; b[0] {
	case '"':
		return appendUnescaped(dst, b[1:len(b)-1]), true
	case 'n':
		return dst, false
	}
	return w.value(dst, doc, v), true
}
