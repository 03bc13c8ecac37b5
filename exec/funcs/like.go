package funcs

import (
	"bytes"
	"cmp"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/exec/text/textsearch"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// likes lists LIKE and its variants, including those with several patterns.
var likes = []Scalar{
	{Name: "like", Doc: "s LIKE p [ESCAPE c]: whether the whole of s matches p, in which % matches any sequence of characters and _ matches one character; 'abc' like 'a%' is true", Bind: bindLike("like", false),
		Traits: Traits{NeverFails: withConstants, OnlyCompares: hasFixedPattern, Nulls: NullIfAny, Cost: TextCost,
			Implies: implies(Substring{Part: 1, OfPart: longestLiteral(HiveEscape)})}},
	{Name: "likeany", Aliases: []string{"like any"}, Doc: "s LIKE ANY (p, …): whether s matches any of the patterns, or NULL if a pattern is NULL", Bind: bindLikeMany("likeany", true),
		Traits: Traits{NeverFails: withConstants}},
	{Name: "likeall", Aliases: []string{"like all"}, Doc: "s LIKE ALL (p, …): whether s matches all of the patterns, or NULL if a pattern is NULL", Bind: bindLikeMany("likeall", false),
		Traits: Traits{NeverFails: withConstants}},
}

// These escapes stand for a LIKE without ESCAPE.
const (
	HiveEscape rune = -1 // a backslash, which does not escape itself
	noEscape   rune = -2
)

// likePattern is a compiled pattern: the literal segments between the % wildcards. It can be compiled again without allocations, so patterns may differ
// from row to row.
type likePattern struct {
	source   []byte
	escape   rune
	segments []likeSegment
	text     []byte // has those of the segments
	holes    []int
}

// likeSegment is the part of a LIKE pattern between two % wildcards. It consists of literal text with holes, which are the _ wildcards that match any
// single character. The holes are stored as sorted byte indexes.
type likeSegment struct {
	text  []byte
	holes []int
}

// compile compiles source into p, which retains source. After the escape character, % and _ are plain text. Before any other character, the escape
// character itself is plain text, as in Hive.
func (p *likePattern) compile(source []byte, escape rune) *likePattern {
	if p.segments != nil && p.escape == escape && bytes.Equal(p.source, source) {
		return p
	}
	p.source, p.escape, p.segments = source, escape, p.segments[:0]
	escapesItself := escape != HiveEscape
	if !escapesItself {
		escape = '\\'
	}
	text, holes := p.text[:0], p.holes[:0]
	start, firstHole := 0, 0 // of the current segment
	for rest := source; len(rest) > 0; {
		r, size := rune(rest[0]), 1
		if r >= utf8.RuneSelf {
			r, size = utf8.DecodeRune(rest)
		}
		switch {
		case r == escape && len(rest) > size && (rest[size] == '%' || rest[size] == '_' || (escapesItself && bytes.HasPrefix(rest[size:], rest[:size]))):
			rest = rest[size:]
			_, size = utf8.DecodeRune(rest)
			text = append(text, rest[:size]...)
		case r == '%':
			p.segments = append(p.segments, likeSegment{text[start:], holes[firstHole:]})
			start, firstHole = len(text), len(holes)
		case r == '_':
			text, holes = append(text, '_'), append(holes, len(text)-start)
		case size == 1:
			text = append(text, rest[0])
		default:
			text = append(text, rest[:size]...)
		}
		rest = rest[size:]
	}
	p.segments, p.text, p.holes = append(p.segments, likeSegment{text[start:], holes[firstHole:]}), text, holes
	return p
}

// pieces returns the literal strings before, between and after the segment's _ wildcards.
func (g *likeSegment) pieces() [][]byte {
	var out [][]byte
	from := 0
	for _, h := range g.holes {
		out, from = append(out, g.text[from:h]), h+1
	}
	return append(out, g.text[from:])
}

// longestPiece returns the longest literal string in the segments.
func longestPiece(segments []likeSegment) (longest []byte) {
	for _, g := range segments {
		for _, piece := range g.pieces() {
			if len(piece) > len(longest) {
				longest = piece
			}
		}
	}
	return longest
}

// required returns the longest literal between % wildcards, which every matching value must contain, or nil if there is none. If sufficient is true,
// every value that contains the literal matches.
func (p *likePattern) required() (literals *textsearch.Set, sufficient bool) {
	longest := longestPiece(p.segments[1:max(1, len(p.segments)-1)])
	if len(longest) == 0 {
		return nil, false
	}
	longest = longest[:min(len(longest), textsearch.MaxLength)]
	return textsearch.NewSet([]textsearch.Literal{textsearch.Exact(string(longest))}), len(longest) == len(p.text)
}

// LikePrefix returns the text of a LIKE pattern before its first % wildcard, with hole in place of each _ wildcard.
func LikePrefix(pattern string, escape rune, hole string) string {
	first := new(likePattern).compile([]byte(pattern), escape).segments[0]
	return string(bytes.Join(first.pieces(), []byte(hole)))
}

// LikeRegex returns a regular expression for RLIKE that matches the same values as a LIKE pattern. The pattern must be valid UTF-8.
func LikeRegex(pattern string, escape rune) string {
	segments := new(likePattern).compile([]byte(pattern), escape).segments
	var parts []string
	for i, g := range segments {
		var quoted []string
		for _, piece := range g.pieces() {
			quoted = append(quoted, regexp.QuoteMeta(string(piece)))
		}
		part := strings.Join(quoted, "(?s:.)")
		if part == "" && len(segments) > 1 {
			continue
		}
		if i == 0 {
			part = "^" + part
		}
		if i == len(segments)-1 {
			part += `\z`
		}
		parts = append(parts, part)
	}
	return cmp.Or(strings.Join(parts, "(?s:.*)"), "^")
}

// matches reports whether the pattern matches all of s.
func (p *likePattern) matches(s []byte) bool {
	last := len(p.segments) - 1
	if last == 0 {
		n, ok := p.segments[0].at(s)
		return ok && n == len(s)
	}
	if len(p.segments[0].text) > 0 {
		n, ok := p.segments[0].at(s)
		if !ok {
			return false
		}
		s = s[n:]
	}
	for i := 1; i < last; i++ {
		var ok bool
		if s, ok = p.segments[i].after(s); !ok {
			return false
		}
	}
	return p.segments[last].ends(s)
}

// at returns the number of bytes that the segment matches at the start of s.
func (g *likeSegment) at(s []byte) (int, bool) {
	if len(g.holes) == 0 {
		return len(g.text), bytes.HasPrefix(s, g.text)
	}
	pos, from := 0, 0
	for _, h := range g.holes {
		lit := g.text[from:h]
		if !bytes.HasPrefix(s[pos:], lit) {
			return 0, false
		}
		pos += len(lit)
		if pos == len(s) {
			return 0, false
		}
		_, size := utf8.DecodeRune(s[pos:])
		pos += size
		from = h + 1
	}
	return pos + len(g.text) - from, bytes.HasPrefix(s[pos:], g.text[from:])
}

// after returns the rest of s after the first match of the segment.
func (g *likeSegment) after(s []byte) ([]byte, bool) {
	if len(g.holes) == 0 {
		i := bytes.Index(s, g.text)
		if i < 0 {
			return nil, false
		}
		return s[i+len(g.text):], true
	}
	for {
		if n, ok := g.at(s); ok {
			return s[n:], true
		}
		if len(s) == 0 {
			return nil, false
		}
		_, size := utf8.DecodeRune(s)
		s = s[size:]
	}
}

// ends reports whether s ends with the segment.
func (g *likeSegment) ends(s []byte) bool {
	if len(g.holes) == 0 {
		return bytes.HasSuffix(s, g.text)
	}
	pos := len(s)
	for range textsearch.RuneCount(g.text) {
		if pos == 0 {
			return false
		}
		_, size := utf8.DecodeLastRune(s[:pos])
		pos -= size
	}
	n, ok := g.at(s[pos:])
	return ok && pos+n == len(s)
}

// isAffix reports whether the pattern is a literal with one % before or after it.
func (p *likePattern) isAffix() bool {
	if len(p.segments) != 2 || len(p.holes) > 0 {
		return false
	}
	return (len(p.segments[0].text) == 0) != (len(p.segments[1].text) == 0)
}

// markAffixed sets the rows of o that match such a pattern. Most others differ at the inner end of the literal, since
// values share their outer ends, such as "http" and ".com".
func (p *likePattern) markAffixed(o *boolOut, in *byteView, n int) {
	literal, isSuffix := p.text, len(p.segments[0].text) == 0
	inner := len(literal) - 1
	if isSuffix {
		inner = 0
	}
	for i, end := range in.offsets[1:][:n] {
		start := int(in.offsets[i])
		if int(end)-start < len(literal) {
			continue
		}
		if isSuffix {
			start = int(end) - len(literal)
		}
		if in.data[start+inner] == literal[inner] && bytes.HasPrefix(in.data[start:], literal) && !o.null(i) {
			o.set(i)
		}
	}
}

// bindLike binds LIKE, or ILIKE if anyCase is set.
func bindLike(name string, anyCase bool) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, 2, 3); err != nil {
			return Bound{}, err
		}
		casts, err := textArgs(name, args)
		kernel := likeKernel(HiveEscape)
		if anyCase {
			casts, err = takes(name, args, []param{anyText, anyText, anyText.optional()})
			kernel = ilikeKernel
		}
		if err != nil {
			return Bound{}, err
		}
		if len(args) == 3 && args[2].Const != nil && !isVoid(args[2].Type) && !args[2].Const.IsNull(0) {
			esc, ok := constText(args, 2)
			if !ok {
				esc = datatype.Text(args[2].Const, 0)
			}
			if utf8.RuneCountInString(esc) != 1 {
				return Bound{}, diag.Errorf(diag.Type, "ESCAPE takes one character, not '%s'", esc)
			}
		}
		return Bound{Casts: casts, Type: datatype.Bool, Kernel: kernel}, nil
	}
}

// textArgs returns casts to string for all arguments. It rejects arrays, maps, structs and binary.
func textArgs(name string, args []Arg) ([]arrow.DataType, error) {
	casts := make([]arrow.DataType, len(args))
	for i, a := range args {
		if datatype.IsNested(a.Type) || a.Type.ID() == arrow.BINARY {
			return nil, badArg(name, i, "a string", a.Type)
		}
		casts[i] = textType(a.Type)
	}
	return casts, nil
}

// likeKernel returns the kernel of LIKE. The escape counts unless a third argument gives one.
func likeKernel(escape rune) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) { return likeRows(c, args, n, escape) }
}

func likeRows(c *Ctx, args []Vec, n int, escape rune) (arrow.Array, error) {
	o := newBools(c, n, args...)
	in, pat := bytesOf(args[0]), bytesOf(args[1])
	var esc byteView
	if len(args) == 3 {
		esc = bytesOf(args[2])
	}
	fixed := args[1].Const && args[len(args)-1].Const
	recent := make([]likePattern, 1) // by hash: a join repeats a few patterns in turn
	if !fixed && n >= manyRows {
		recent = make([]likePattern, 256)
	}
	var p *likePattern
	compile := func(i int) {
		if len(args) == 3 {
			escape, _ = utf8.DecodeRune(esc.at(i))
		}
		p = recent[xxh3.Hash(pat.at(i))&uint64(len(recent)-1)].compile(pat.at(i), escape)
	}
	var literals *textsearch.Set
	sufficient := false
	if fixed && n > 0 && !args[1].Null(0) && !args[len(args)-1].Null(0) {
		compile(0)
		if p.isAffix() && !args[0].Const {
			p.markAffixed(o, &in, n)
			return o.finish(), nil
		}
		if n >= manyRows {
			literals, sufficient = p.required()
		}
	}
	rowsWith(literals, args[0], n, func(i int, has bool) {
		if o.null(i) {
			return
		}
		if !fixed {
			compile(i)
		}
		if has && sufficient || p.matches(in.at(i)) {
			o.set(i)
		}
	})
	return o.finish(), nil
}

// manyRows is the minimum batch size for which it pays to prepare a search across all rows.
const manyRows = 64

// ilikeKernel computes ILIKE by converting the arguments to the same case and applying LIKE.
func ilikeKernel(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	fold := foldedCase.kernel
	if patterns := bytesOf(args[1]); bytes.ContainsRune(patterns.all(), utf8.RuneError) {
		fold = foldInvalid
	}
	return overFolded(fold, likeKernel(HiveEscape))(c, args, n)
}

// overFolded returns a kernel that applies fold to each argument, and kernel to the results.
func overFolded(fold, kernel Kernel) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		folded := make([]Vec, len(args))
		for k, a := range args {
			text, err := fold(c, args[k:k+1], a.Len())
			if err != nil {
				return nil, err
			}
			defer text.Release()
			folded[k] = Vec{Array: text, Const: a.Const}
		}
		return kernel(c, folded, n)
	}
}

// bindLikeMany binds LIKE ANY if any is set, and LIKE ALL otherwise.
func bindLikeMany(name string, any bool) func([]Arg) (Bound, error) {
	return func(args []Arg) (Bound, error) {
		if err := wantArgs(name, args, 2, -1); err != nil {
			return Bound{}, err
		}
		casts, err := textArgs(name, args)
		if err != nil {
			return Bound{}, err
		}
		kernel := func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
			o := newBools(c, n, args...)
			in := bytesOf(args[0])
			compiled, pats := make([]likePattern, len(args)), make([]byteView, len(args))
			for k, a := range args {
				pats[k] = bytesOf(a)
			}
			for i := range n {
				if o.null(i) {
					continue
				}
				hit := !any
				for k := 1; k < len(args) && hit != any; k++ {
					hit = compiled[k].compile(pats[k].at(i), HiveEscape).matches(in.at(i))
				}
				if hit {
					o.set(i)
				}
			}
			return o.finish(), nil
		}
		return Bound{Casts: casts, Type: datatype.Bool, Kernel: kernel}, nil
	}
}

func hasFixedPattern(c Call) bool { return c.NumArgs() == 2 && c.Arg(1).Const != nil }
