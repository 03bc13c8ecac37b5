package op

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file compares the headers of a table's files. No task can, because it reads only some of them.

// mostHeaders bounds Stats.Headers. Only files without headers reach it.
const mostHeaders = 64

// AppendHeader appends h, unless it is nil, as the header of a file of a scan.
func AppendHeader(list []*winnowpb.Header, h *winnowpb.Header, scan *winnowpb.Scan, file string) []*winnowpb.Header {
	if h == nil {
		return list
	}
	unread := h.Columns
	for _, c := range scan.Columns {
		if c.Source == winnowpb.ScanColumn_DATA {
			unread = min(unread, h.Columns-int32(c.Index)-1)
		}
	}
	return append(list, &winnowpb.Header{
		Table: scan.Table, File: strings.ToValidUTF8(file, "\ufffd"),
		Names: h.Names, Columns: h.Columns, Named: h.Named, MayBeRow: h.MayBeRow,
		Rows: h.Rows, Separator: h.Separator, Fields: h.Fields, Unread: unread,
	})
}

// mergeHeader adds h to the sorted headers of dst. It changes no header, since statistics share them.
func mergeHeader(dst *winnowpb.Stats, h *winnowpb.Header) {
	at, found := slices.BinarySearchFunc(dst.Headers, h, compareHeaders)
	if !found {
		dst.Headers = slices.Insert(dst.Headers, at, h)
		dst.Headers = dst.Headers[:min(len(dst.Headers), mostHeaders)]
		return
	}
	have := dst.Headers[at]
	shared := have.Shared || h.Shared || have.File != h.File
	if shared != have.Shared || h.File < have.File || h.Unread < have.Unread {
		both := proto.CloneOf(have)
		both.Shared, both.Unread = shared, min(have.Unread, h.Unread)
		if h.File < have.File {
			both.File, both.Rows, both.Separator = h.File, h.Rows, h.Separator
		}
		dst.Headers[at] = both
	}
}

// compareHeaders puts the headers that name columns first.
func compareHeaders(a, b *winnowpb.Header) int {
	switch {
	case a.Named == b.Named:
		return cmp.Or(cmp.Compare(a.Table, b.Table), slices.Compare(a.Names, b.Names),
			cmp.Compare(a.Fields, b.Fields), cmp.Compare(a.Columns, b.Columns))
	case a.Named:
		return -1
	}
	return 1
}

// HeaderWarning returns a warning if one of the merged headers contradicts h, which need not be merged itself.
func HeaderWarning(h *winnowpb.Header, merged []*winnowpb.Header) (_ warning.Warning, found bool) {
	first := h
	if at, ok := slices.BinarySearchFunc(merged, h, compareHeaders); ok {
		first = merged[at]
	}
	for _, other := range merged {
		if other.Table != h.Table {
			continue
		}
		if h.Fields > 0 && other.Fields > 0 {
			if w, isShifted := shiftWarning(h, other); isShifted {
				return w, true
			}
		}
		if isRowBeside(first, other) {
			const text = "%s seems to lack the header that %s has, so a row is skipped in its place: run winnow doctor"
			return warning.RowAsHeader.Newf(text, h.File, other.File).OnTable(h.Table).InFile(h.File), true
		}
		if other.File >= first.File { // the later file is taken to be the odd one
			continue
		}
		if here, there := movedName(h, other); here != there {
			const text = "the header of %s has %s at position %d, that of %s at position %d: fields are read by position"
			w := warning.HeaderMismatch.Newf(text, h.File, h.Names[here], here+1, other.File, there+1)
			return w.OnTable(h.Table).InFile(h.File), true
		}
	}
	return warning.Warning{}, false
}

// isRowBeside reports whether other is certainly a header, and h a line that has nothing in common with it.
func isRowBeside(h, other *winnowpb.Header) bool {
	isHeader := other.Named || other.Shared
	mayBeRow := h.MayBeRow && !h.Shared && len(h.Names) == len(other.Names)
	inOther := func(name string) bool { return name != "" && slices.Contains(other.Names, name) }
	return isHeader && mayBeRow && !slices.ContainsFunc(h.Names, inOther)
}

// movedName returns the positions in h and in other of a name that the table reads. They are equal if none has moved.
func movedName(h, other *winnowpb.Header) (here, there int) {
	agree := func(i int) bool { return i < min(len(h.Names), len(other.Names)) && h.Names[i] == other.Names[i] }
	for i, name := range h.Names {
		if agree(i) || !strings.ContainsFunc(name, unicode.IsLetter) {
			continue
		}
		if j := slices.Index(other.Names, name); j >= 0 && !agree(j) && min(i, j) < int(h.Columns) {
			return i, j
		}
	}
	return 0, 0
}
