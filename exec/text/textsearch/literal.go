package textsearch

import "slices"

// Literals returns the literals of the set.
func (s *Set) Literals() []Literal { return append(slices.Concat(s.members[:]...), s.lists...) }

// Len returns the length of the literal. That of a list is the least number of bytes before a Wildcard or an end.
func (l Literal) Len() int {
	if l.List == nil {
		return len(l.Text)
	}
	l.List.surveyed.Do(l.List.survey)
	return l.List.shortest
}

// Slice returns the bytes [from, to) of the literal.
func (l Literal) Slice(from, to int) Literal {
	return Literal{Text: l.Text[from:to], Ignore: l.Ignore[from:to]}
}

// Join returns the literal that matches l followed by next.
func (l Literal) Join(next Literal) Literal {
	return Literal{Text: l.Text + next.Text, Ignore: l.Ignore + next.Ignore}
}

// MayBe reports whether byte i of the literal matches one of the given bytes.
func (l Literal) MayBe(i int, bytes string) bool {
	for k := range len(bytes) {
		if (bytes[k]^l.Text[i])&^l.Ignore[i] == 0 {
			return true
		}
	}
	return false
}

// Count returns the number of bytes of the literal that match one of the given bytes.
func (l Literal) Count(bytes string) (n int) {
	for i := range len(l.Text) {
		if l.MayBe(i, bytes) {
			n++
		}
	}
	return n
}

// IsASCII reports whether the literal matches only ASCII.
func (l Literal) IsASCII() bool { return ASCIIPrefix([]byte(l.Text+l.Ignore)) == 2*len(l.Text) }

// AnyCase returns the literal with its ASCII letters in either case.
func (l Literal) AnyCase() Literal {
	ignore := []byte(l.Ignore)
	for i := range ignore {
		if l.MayBe(i, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ") {
			ignore[i] |= 0x20
		}
	}
	return Literal{Text: l.Text, Ignore: string(ignore)}
}

// Split returns the non-empty parts of the literal between the bytes for whose indexes separates is true.
func (l Literal) Split(separates func(i int) bool) (parts []Literal) {
	from := 0
	for i := 0; i <= len(l.Text); i++ {
		if i < len(l.Text) && !separates(i) {
			continue
		}
		if i > from {
			parts = append(parts, l.Slice(from, i))
		}
		from = i + 1
	}
	return parts
}
