package shell

import (
	"cmp"
	"errors"
	"io"
	"os"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/diag"
)

// withRewind calls run. If that fails because a query by path has returned rows before a misfit, and those went to the
// file of --output, it takes them back and calls run again. Holding them back at once would write each export twice.
// It also takes back an export that lacks closed files.
func (s *Shell) withRewind(run func(coord.Options) error) error {
	rewind := func() error { return nil } // a workbook keeps nothing of a failed statement
	if file, ok := s.opts.CloseOut.(*os.File); ok && isFile(file) {
		if err := s.out.Flush(); err != nil {
			return err
		}
		start, err := file.Seek(0, io.SeekCurrent)
		if err != nil {
			return err
		}
		rewind = func() error {
			s.out.Reset(file)
			_, err := file.Seek(start, io.SeekStart)
			return errors.Join(err, file.Truncate(start))
		}
	} else if s.opts.Workbook == nil {
		return run(coord.Options{})
	}
	err := run(coord.Options{Repeatable: true})
	if isClosed(err) {
		return cmp.Or(rewind(), err)
	}
	// Only the error of a query has no file. A write that could not restart may have had an effect.
	if d, ok := errors.AsType[*diag.Error](err); !ok || d.Misfit == nil || d.Misfit.File != "" {
		return err
	}
	if err := rewind(); err != nil {
		return err
	}
	return run(coord.Options{Unwatched: true}) // a server holds the rows back because it has stored the misfit
}
