package logview

import (
	"context"
	"fmt"
	"path"
	"strings"

	"github.com/winnowdb/winnow/cluster/logsearch"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	maxLines   = 1000    // before and after a record
	maxRotated = 1e9     // bytes that are read to find a record again
	longLine   = 8 << 10 // bytes; the average line around a record is usually shorter
)

// Place identifies a record by its file and position at the time when a search found it.
type Place struct {
	Table, Path string
	Offset      int64    `json:",string"`
	Checksum    *int64   `json:",string"` // nil: the record at that place is taken
	Partition   []Filter // they spare the listing of other partitions
	Lines       int      // before and after the record
}

// Lines describes how to fetch a record and the lines around it.
type Lines struct {
	Path string `json:"path"` // of the file that has them now
	SQL  string `json:"sql"`  // for their offsets and texts
}

// Around returns the query for the lines around a record.
func (p Planner) Around(ctx context.Context, at Place) (Lines, error) {
	if at.Lines < 1 || at.Lines > maxLines {
		return Lines{}, diag.Errorf(diag.Limit, "the number of context lines must be between 1 and %d", maxLines)
	}
	src, err := p.source(ctx, at.Table)
	if err != nil {
		return Lines{}, err
	}
	if _, err := src.field(file); err != nil {
		return Lines{}, diag.Errorf(diag.Unsupported, "cannot show context lines for %s: it is not a table of text files, or you may read only some of its values", at.Table)
	}
	if at.Checksum != nil {
		if at.Path, err = p.currentPath(ctx, src, at); err != nil {
			return Lines{}, err
		}
	}
	selected, err := src.selection(criteria{}, append(at.Partition, Filter{Column: file, Value: &at.Path}))
	if err != nil {
		return Lines{}, err
	}
	near, err := p.narrowed(ctx, selected, at)
	const sides = "(%[1]s and `$offset` <= %[2]d order by 1 desc limit %[3]d)\nunion all\n" +
		"(%[1]s and `$offset` > %[2]d order by 1 limit %[4]d)\norder by 1"
	return Lines{at.Path, fmt.Sprintf(sides, "select `$offset`, `$raw` "+near, at.Offset, at.Lines+1, at.Lines)}, err
}

// narrowed adds bounds for the offsets to the selection of a file, if a shared index then skips blocks. A side that has
// too few lines within its bound gets none.
func (p Planner) narrowed(ctx context.Context, selected string, at Place) (string, error) {
	radius := int64(at.Lines) * longLine
	from, to := fmt.Sprint(" and `$offset` >= ", at.Offset-radius), fmt.Sprint(" and `$offset` <= ", at.Offset+radius)
	sql := fmt.Sprintf("select count_if(`$offset` <= %[1]d) > %[2]d, count_if(`$offset` > %[1]d) >= %[2]d %[3]s",
		at.Offset, at.Lines, selected)
	whole, err := p.costOf(ctx, sql)
	if err != nil {
		return "", err
	}
	if part, err := p.costOf(ctx, sql+from+to); err != nil || part.bytes >= whole.bytes {
		return selected, err
	}
	suffices, err := p.row(ctx, sql+from+to)
	if err != nil {
		return "", err
	}
	for side, bound := range []string{from, to} {
		if *suffices[side] == "true" {
			selected += bound
		}
	}
	return selected, nil
}

// currentPath returns the path of the file that now contains the record, which may have been rotated. That is the record's original file, or else a file
// with the same name prefix, such as app.log.1 for app.log.
func (p Planner) currentPath(ctx context.Context, src *source, at Place) (string, error) {
	folder, name := path.Split(at.Path)
	stem := name[:strings.IndexAny(name+".", ".-_")]
	quote := src.logs[0].Quote
	for i, files := range []string{"`$path` = " + quote(at.Path), "strpos(`$path`, " + quote(folder+stem) + ") = 1"} {
		record := fmt.Sprintf("%s and `$offset` = %d and %s = %d", files, at.Offset, checksum("`$raw`"), *at.Checksum)
		selected, err := src.selection(criteria{Search: logsearch.Search{Where: record}}, at.Partition)
		if err != nil {
			return "", err
		}
		sql := "select `$path` " + selected + " limit 1"
		if c, err := p.costOf(ctx, sql); err != nil {
			return "", err
		} else if i > 0 && c.bytes > maxRotated {
			break
		}
		if row, err := p.row(ctx, sql); err != nil {
			return "", err
		} else if row[0] != nil {
			return *row[0], nil
		}
	}
	return "", diag.Errorf(diag.Changed, "%s has changed, and the record is no longer at the same position", at.Path).WithHint("search again")
}
