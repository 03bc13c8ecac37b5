package pathtables

import (
	"context"
	"fmt"
	"io"
	"path"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// Limits of files('…') and read_text('…'), which keep their rows in memory.
const (
	maxFiles = 100_000
	maxText  = 64 << 20 // bytes of all files
)

// listFiles returns one row per file at location, with the file's path, name, size and modification time. If text is true, the row has the path and the
// content instead.
func (r Resolver) listFiles(ctx context.Context, location string, text bool) (*logical.Values, error) {
	location, err := connectors.Absolute(location)
	if err != nil {
		return nil, err
	}
	store, err := r.Set.Store(location)
	if err != nil {
		return nil, err
	}
	v := &logical.Values{Out: []logical.Field{{Name: "path", T: datatype.String}}}
	if text {
		v.Out = append(v.Out, logical.Field{Name: "content", T: datatype.String})
	} else {
		v.Out = append(v.Out, logical.Field{Name: "name", T: datatype.String}, logical.Field{Name: "size", T: datatype.BigInt},
			logical.Field{Name: "modified", T: datatype.Timestamp})
	}
	read := int64(0)
	var closed warning.List
	all := filesource.Selection{Location: location, All: true, Closed: true}
	err = filesource.Each(ctx, r.Set, all, func(o connectors.Object) error {
		switch {
		case o.Access == connectors.Unlisted || (text && o.IsClosed()):
			closed.Add(warning.Closed(o.Path))
			return nil
		case strings.HasSuffix(o.Path, "/"):
			return nil
		case len(v.Rows) == maxFiles:
			return diag.Errorf(diag.Limit, "%s contains too many files to list (more than %d)", location, maxFiles).WithHint("specify a subfolder")
		}
		if err := Reserve(ctx, len(v.Out), 0); err != nil {
			return err
		}
		row := []expr.Expr{expr.String(o.Path)}
		if text {
			if read += o.Size; read > maxText {
				return diag.Errorf(diag.Limit, "read_text: the files at %s exceed the limit of %d bytes", location, maxText).
					WithHint("select from the path itself to read them as rows")
			}
			if err := Reserve(ctx, 0, o.Size); err != nil {
				return err
			}
			content, err := readText(ctx, store, o)
			if err != nil {
				return err
			}
			row = append(row, expr.String(content))
		} else {
			at, err := Timestamp(o.ModTime)
			if err != nil {
				return err
			}
			row = append(row, expr.String(path.Base(o.Path)), expr.BigInt(o.Size), at)
		}
		v.Rows = append(v.Rows, row)
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(v.Rows) == 0 && len(closed) > 0 {
		return nil, warning.ClosedRefusal(closed)
	}
	if len(v.Rows) == 0 {
		return nil, diag.Errorf(diag.NotFound, "there is no file at %s", location)
	}
	return v, r.skipClosed(closed)
}

// Reserve charges the statement for literals that it is about to put into its plan: for their number, and for the bytes
// of their texts. Each exists several times on its way to a task.
func Reserve(ctx context.Context, literals int, bytes int64) error {
	const literalBytes, copies = 1 << 10, 5
	return budget.FromContext(ctx).Take(literalBytes*int64(literals) + copies*bytes)
}

func readText(ctx context.Context, store connectors.Store, o connectors.Object) (string, error) {
	r, err := store.OpenRange(ctx, o, 0, o.Size)
	if err != nil {
		return "", fmt.Errorf("open %s: %w", o.Path, err)
	}
	defer r.Close()
	b, err := io.ReadAll(r)
	if err != nil {
		return "", fmt.Errorf("read %s: %w", o.Path, err)
	}
	if !utf8.Valid(b) {
		return "", diag.Errorf(diag.BadFile, "%s is not valid UTF-8 text", o.Path)
	}
	return string(b), nil
}

// Timestamp converts t, a file's modification time, to an SQL timestamp in UTC.
func Timestamp(t time.Time) (expr.Expr, error) {
	return expr.NewCast(expr.String(t.UTC().Format("2006-01-02 15:04:05.999999999")), datatype.Timestamp, diag.Span{})
}
