package hdfs

import (
	"context"
	"io"
	"io/fs"
	"iter"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"unicode/utf8"

	"github.com/colinmarc/hdfs/v2"

	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/progress"
)

// pageEntries is the default number of folder entries that a name node sends in one response.
const pageEntries = 1000

// page is one batch of a folder's entries, in the name node's order.
type page struct {
	entries []os.FileInfo
	first   bool // it begins with the first entry of the folder
	last    bool
}

// cursor is the position within a paged folder listing. It holds the open folder, its session and the last page that was read.
type cursor struct {
	page
	session *session
	folder  *hdfs.FileReader
}

// readDir yields the entries of a folder as their pages arrive. The entries are sorted bytewise, as if folder names ended in a slash, so the file "a.gz"
// comes before the folder "a". If dir is a file, it is treated as a missing folder.
func (c *cluster) readDir(ctx context.Context, dir string) iter.Seq2[os.FileInfo, error] {
	var at cursor
	return inPathOrder(func(n int) (_ page, err error) {
		from := at
		var tried atomic.Bool // a failed attempt may have moved the cursor
		at, err = get(ctx, c, meter.Listing, func(u *session) (cursor, error) {
			if tried.Swap(true) || from.session != u {
				return cursor{session: u}.next(dir, n)
			}
			return from.next(dir, n)
		})
		progress.FromContext(ctx).Listed(len(at.entries))
		return at.page, err
	})
}

// next reads a page of up to n entries. It opens the folder if it is not open.
func (at cursor) next(dir string, n int) (_ cursor, err error) {
	if at.first = at.folder == nil; at.first {
		info, err := at.session.client.Stat(dir)
		if err == nil && !info.IsDir() {
			err = fs.ErrNotExist
		}
		if err == nil {
			at.folder, err = at.session.client.Open(dir)
		}
		if err != nil {
			return cursor{}, err
		}
	}
	if at.entries, err = at.folder.Readdir(n); err == io.EOF {
		err = nil
	}
	at.last = len(at.entries) < n
	return at, err
}

// inPathOrder yields each entry of a folder exactly once, sorted by sortName. The function next returns the next page of n entries, or fewer at the end
// of the folder. After a retry, next may start over with the first page.
func inPathOrder(next func(n int) (page, error)) iter.Seq2[os.FileInfo, error] {
	return func(yield func(os.FileInfo, error) bool) {
		var held []os.FileInfo // a later page can have entries that come before these
		yielded := ""
		for last := false; !last; {
			p, err := next(pageEntries * (1 + len(held)/pageEntries)) // so that no entry is sorted again for each of many pages
			if err != nil {
				yield(nil, err)
				return
			}
			if p.first {
				held = nil
			}
			held, last = append(held, p.entries...), p.last
			slices.SortFunc(held, func(a, b os.FileInfo) int { return strings.Compare(sortName(a), sortName(b)) })
			for ; len(held) > 0; held = held[1:] {
				name := sortName(held[0])
				if !last && name > asciiStart(p.entries[len(p.entries)-1].Name()) {
					break
				}
				if name <= yielded {
					continue
				}
				if yielded = name; !yield(held[0], nil) {
					return
				}
			}
		}
	}
}

func sortName(info os.FileInfo) string {
	if info.IsDir() {
		return info.Name() + "/"
	}
	return info.Name()
}

// asciiStart returns name up to its first non-ASCII byte. A name node compares bytes as signed numbers, so this prefix is a lower bound for the names
// that can follow name in its listing.
func asciiStart(name string) string {
	if i := strings.IndexFunc(name, func(r rune) bool { return r >= utf8.RuneSelf }); i >= 0 {
		return name[:i]
	}
	return name
}
