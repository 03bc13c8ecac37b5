package parquet

import (
	"errors"
	"slices"
)

// rowGroup is the entry of a row group in the footer. Its chunks are most of a footer and a query needs few of them, so
// they are parsed on demand.
type rowGroup struct {
	rows   int64
	chunks []uint32 // by leaf: the offset in the footer
}

// chunkMeta describes the pages of one leaf in one row group.
type chunkMeta struct {
	known     bool // the footer has all that is needed to read them
	encrypted bool
	path      []byte // of the file with the pages; empty: this one

	codec                codecKind
	entries              int64
	size, packed         int64 // bytes after and before decompression
	dataAt, dictionaryAt int64

	min, max       []byte
	oldMin, oldMax []byte // of writers that knew signed numbers only
	nulls          int64  // -1: unknown
	distinct       int64
	inexact        bool  // the writer says that min or max is only a bound
	bloomAt        int64 // 0: there is no Bloom filter
}

// cutRowGroups returns the row groups of a footer, and a copy of the footer without them.
func cutRowGroups(footer []byte) (groups []rowGroup, rest []byte, err error) {
	t := compact{b: footer}
	from, to, leaves := 0, 0, 0
	t.fields(func(id int, kind byte) bool {
		if id != 4 || kind != compactList {
			return false
		}
		from, groups = len(footer)-len(t.b), nil
		for n, _ := t.list(); n > 0 && !t.bad; n-- {
			g := rowGroup{chunks: make([]uint32, 0, leaves)}
			g.read(&t, len(footer))
			groups, leaves = append(groups, g), len(g.chunks)
		}
		to = len(footer) - len(t.b)
		return true
	})
	if t.bad || to == 0 {
		return nil, nil, errors.New("its footer is damaged")
	}
	const emptyList = compactStruct
	return groups, slices.Concat(footer[:from], []byte{emptyList}, footer[to:]), nil
}

func (g *rowGroup) read(t *compact, footerBytes int) {
	hasChunks, hasRows := false, false
	t.fields(func(id int, kind byte) bool {
		switch {
		case id == 1 && kind == compactList:
			hasChunks = true
			for n, _ := t.list(); n > 0 && !t.bad; n-- {
				g.chunks = append(g.chunks, uint32(footerBytes-len(t.b)))
				t.skip(compactStruct)
			}
		case id == 3 && kind == compactLong:
			g.rows, hasRows = t.long(), true
		default:
			return false
		}
		return true
	})
	t.bad = t.bad || !hasChunks || !hasRows
}

// chunkMeta parses the entry of a leaf in row group g.
func (f *File) chunkMeta(g, leaf int) chunkMeta {
	m := chunkMeta{nulls: -1}
	if leaf >= len(f.groups[g].chunks) {
		return m
	}
	t := compact{b: f.footer[f.groups[g].chunks[leaf]:]}
	t.fields(func(id int, kind byte) bool {
		switch {
		case id == 1 && kind == compactBytes:
			m.path = t.bytes()
		case id == 3 && kind == compactStruct:
			m.read(&t)
		default:
			m.encrypted = m.encrypted || id == 8 && kind == compactStruct
			return false
		}
		return true
	})
	if !m.known {
		return chunkMeta{nulls: -1}
	}
	return m
}

func (m *chunkMeta) read(t *compact) {
	const required = 1<<4 | 1<<5 | 1<<6 | 1<<7 | 1<<9
	seen := 0
	t.fields(func(id int, kind byte) bool {
		switch {
		case id == 4 && kind == compactInt:
			m.codec = codecKind(t.int())
		case id == 12 && kind == compactStruct:
			m.readStatistics(t)
		case kind != compactLong:
			return false
		case id == 5:
			m.entries = t.long()
		case id == 6:
			m.size = t.long()
		case id == 7:
			m.packed = t.long()
		case id == 9:
			m.dataAt = t.long()
		case id == 11:
			m.dictionaryAt = t.long()
		case id == 14:
			m.bloomAt = t.long()
		default:
			return false
		}
		seen |= 1 << id
		return true
	})
	m.known = seen&required == required
}

func (m *chunkMeta) readStatistics(t *compact) {
	t.fields(func(id int, kind byte) bool {
		switch {
		case id == 3 && kind == compactLong:
			m.nulls = t.long()
		case id == 4 && kind == compactLong:
			m.distinct = t.long()
		case (id == 7 || id == 8) && kind == compactFalse:
			m.inexact = true
		case kind != compactBytes:
			return false
		case id == 1:
			m.oldMax = t.bytes()
		case id == 2:
			m.oldMin = t.bytes()
		case id == 5:
			m.max = t.bytes()
		case id == 6:
			m.min = t.bytes()
		default:
			return false
		}
		return true
	})
}

// start returns the offset of the first page.
func (m chunkMeta) start() int64 {
	if m.dictionaryAt > 0 {
		return min(m.dictionaryAt, m.dataAt)
	}
	return m.dataAt
}
