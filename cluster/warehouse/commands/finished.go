package commands

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// A statement that reads its target replaces only finished files that it was able to read.

// quietTime is how long a file that was seen to change must stay the same to count as finished.
const quietTime = 2 * time.Second

// checkFinished fails if one of files was skipped or is still being written. The caller compares their versions
// afterwards, which finds the writers that have closed them meanwhile.
func (s *Statement) checkFinished(ctx context.Context, files []connectors.Object) error {
	if len(files) == 0 {
		return nil
	}
	if err := s.checkClosed(files); err != nil {
		return err
	}
	if err := s.checkNotSkipped(files); err != nil {
		return err
	}
	var wait time.Duration // a quick attempt can fit between two lines of a log
	for _, o := range files {
		if !s.pins.HasChanged(o) || !s.mayGrow(o) {
			continue
		}
		if err := s.checkLastLine(ctx, o); err != nil {
			return err
		}
		wait = max(wait, min(quietTime, quietTime-time.Since(o.ModTime)))
	}
	if wait == 0 {
		return nil
	}
	select {
	case <-time.After(wait):
		return s.checkClosed(files)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// mayGrow reports whether o is in a file system. Object stores take only whole files.
func (s *Statement) mayGrow(o connectors.Object) bool {
	store, _ := s.Set.Store(o.Path) // it has listed o
	_, isFileSystem := store.(connectors.Mover)
	return isFileSystem
}

func (s *Statement) checkClosed(files []connectors.Object) error {
	for _, o := range files {
		store, err := s.Set.Store(o.Path)
		if err != nil {
			return err
		}
		if d, ok := store.(connectors.WriterDetector); ok && d.HasWriter(o) {
			return unfinishedError(o.Path, "is open for writing in another program")
		}
	}
	return nil
}

// checkLastLine fails if a text file ends within a line. The scan has checked where other files end.
func (s *Statement) checkLastLine(ctx context.Context, o connectors.Object) error {
	if o.Size == 0 || textfile.HasCompressedName(o.Path) || serde.ColumnarOfPath(o.Path) != nil {
		return nil
	}
	store, err := s.Set.Store(o.Path)
	if err != nil {
		return err
	}
	end := make([]byte, min(o.Size, 2))
	if err := columnar.ReadAt(columnar.Object(ctx, store, o), o.Size-int64(len(end)), end); err != nil {
		return err
	}
	const utf16Newline = "\n\x00"
	if end[len(end)-1] == '\n' || string(end) == utf16Newline {
		return nil
	}
	return unfinishedError(o.Path, "has changed, and ends within a line")
}

// unfinishedError returns an error that restarts the statement.
func unfinishedError(path, why string) error {
	return diag.Errorf(diag.Changed, "cannot overwrite: %s %s", path, why).
		WithHint("wait until the file is finished, or overwrite only partitions that are no longer written")
}

// checkNotSkipped fails if the query may have skipped one of files as archived or damaged.
func (s *Statement) checkNotSkipped(files []connectors.Object) error {
	warnings := s.VisibleWarnings()
	skippedArchived := len(warnings.WithCode(warning.ArchivedFiles)) > 0
	for _, o := range files {
		if skippedArchived && o.Size > 0 && o.Archive.LeftOut(settings.SkipArchived) {
			return diag.Errorf(diag.Denied, "cannot overwrite: %s is archived, and the query skips such objects", o.Path).
				WithHint("restore and read them, or overwrite only partitions without archived objects")
		}
	}
	damaged := slices.DeleteFunc(warnings.WithCode(warning.DamagedFile), s.isSalvaged)
	if len(damaged) == 0 {
		return nil
	}
	var r catalog.Resolver
	replaced := map[string]bool{}
	for _, o := range files {
		replaced[r.Literal(o.Path)] = true
	}
	for _, w := range damaged {
		if unnamed := w.File == "" || w.More > 0; unnamed || replaced[r.Literal(w.File)] {
			return diag.Errorf(diag.BadFile, "cannot overwrite a file that was not read completely: %s", w.Text).
				WithHint("repair the file, move it out of the table's folder, or set %s=salvage", settings.OnBadFile.Key)
		}
	}
	return nil
}

// isSalvaged reports whether the query has read what it can of a damaged file. Writing that back repairs the table.
func (s *Statement) isSalvaged(damage warning.Warning) bool {
	how := settings.OnBadFile.Get(s.Session.Settings)
	database, name, _ := strings.Cut(damage.Table, ".")
	if t := s.env.Bind.Snapshot.Table(database, name); how == "" && t != nil {
		how = property.OnBadFile.Get(t.Properties())
	}
	return how == "salvage"
}
