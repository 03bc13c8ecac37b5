package funcs

import (
	"bytes"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// jsonTree records the positions of all values of a JSON text, for functions that need all of them. It accepts the same texts as jsonScanner, but reads
// each byte only once, no matter how deeply the values are nested.
type jsonTree struct {
	b     []byte
	nodes []jsonNode // in the order of the text; in an object, a key comes before each value

	allowsNaN bool // see jsonScanner
}

// jsonNode is a value or a key.
type jsonNode struct {
	from, to int32 // its bytes, with quotes or brackets
	next     int32 // the node after it and its parts
	plain    bool  // a string, number or word that jsonWriter leaves as it is
}

const jsonNodeSize = 16

// parse parses the first JSON value in b, which becomes node 0. It returns false if b does not start with a valid value.
func (t *jsonTree) parse(b []byte) bool {
	t.b, t.nodes = b, t.nodes[:0]
	return t.value(t.blanks(0), 0) > 0
}

// isAll reports whether only whitespace follows the value.
func (t *jsonTree) isAll() bool { return len(bytes.TrimSpace(t.b[t.nodes[0].to:])) == 0 }

// text returns the bytes of node k.
func (t *jsonTree) text(k int32) []byte { return t.b[t.nodes[k].from:t.nodes[k].to] }

func (t *jsonTree) blanks(i int) int { return afterBlanks(t.b, i) }

// value parses the value that begins at offset i and is nested depth levels deep. Like the other parsing methods, it returns the end offset, or 0 if the
// text is malformed.
func (t *jsonTree) value(i, depth int) int {
	b := t.b
	if i == len(b) {
		return 0
	}
	switch c := b[i]; {
	case c == '"':
		return t.str(i)
	case c == '{' || c == '[':
		return t.parts(i, depth)
	case c-'1' < 9:
		end := i + 1
		for end < len(b) && b[end]-'0' <= 9 {
			end++
		}
		if end < len(b) && (b[end] == ',' || b[end] == '}') {
			return t.leaf(i, end, true)
		}
	}
	s := jsonScanner{b: b, i: i, allowsNaN: t.allowsNaN}
	if !s.skip() {
		return 0
	}
	return t.leaf(i, s.i, b[i] > '9' || s.i == i+1)
}

func (t *jsonTree) leaf(from, to int, plain bool) int {
	t.nodes = append(t.nodes, jsonNode{int32(from), int32(to), int32(len(t.nodes) + 1), plain})
	return to
}

func (t *jsonTree) str(from int) int {
	b, plain := t.b, true
	for i := from + 1; ; i++ {
		if i = textscan.EndOfPlain(b, i); i >= len(b) {
			return 0
		}
		switch b[i] {
		case '"':
			return t.leaf(from, i+1, plain)
		case '\\':
			i++
			if i == len(b) || (b[i] == 'u' && textscan.Hex4(b[i+1:]) < 0) {
				return 0
			}
		}
		plain = false
	}
}

// parts parses the JSON object or array that starts at offset from.
func (t *jsonTree) parts(from, depth int) int {
	if depth >= maxJSONDepth {
		return 0
	}
	b, k := t.b, len(t.nodes)
	t.nodes = append(t.nodes, jsonNode{})
	closer := b[from] + ']' - '['
	i := t.blanks(from + 1)
	for more := i == len(b) || b[i] != closer; more; {
		if closer == '}' {
			if i == len(b) || b[i] != '"' {
				return 0
			}
			if i = t.str(i); i == 0 {
				return 0
			}
			if i = t.blanks(i); i == len(b) || b[i] != ':' {
				return 0
			}
			i = t.blanks(i + 1)
		}
		if i = t.value(i, depth+1); i == 0 {
			return 0
		}
		if i = t.blanks(i); i == len(b) {
			return 0
		}
		if more = b[i] == ','; more {
			i = t.blanks(i + 1)
		} else if b[i] != closer {
			return 0
		}
	}
	t.nodes[k] = jsonNode{from: int32(from), to: int32(i + 1), next: int32(len(t.nodes))}
	return i + 1
}
