package filesource

import (
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// archived counts the objects of a partition that are skipped because they are in archive storage. The session can specify which objects to skip. By
// default, a Glue table skips them as Athena does, and other tables read all objects as Hadoop does.
type archived struct {
	table *catalog.Table // may be nil
	count int
	first string
}

// leavesOut reports whether o is skipped because it is archived, and counts it if so.
func (a *archived) leavesOut(o connectors.Object) bool {
	if o.Archive == connectors.Readable {
		return false
	}
	usual := settings.ReadAll
	switch {
	case a.table == nil:
	case property.ReadRestored.Get(a.table.Properties()):
		usual = settings.ReadRestored
	case a.table.Glue != "":
		usual = settings.SkipArchived
	}
	if !o.Archive.LeftOut(usual) {
		return false
	}
	a.count, a.first = a.count+1, cmp.Or(a.first, o.Path)
	return true
}

// tell warns about the objects that were skipped.
func (a *archived) tell(warn warning.Func) {
	if a.count > 0 {
		warn(warning.ArchivedFiles.Newf("%d archived objects were skipped; the first is %s", a.count, a.first).
			Counting(int64(a.count)))
	}
}

func withoutArchived(files []connectors.Object) []connectors.Object {
	return slices.DeleteFunc(slices.Clone(files), connectors.Object.IsArchived)
}

// ToSample returns the files from which a sample should be drawn: those that are neither archived nor unfinished. If
// there are none, it returns all, so that opening one reports the cause.
func ToSample(files []connectors.Object) []connectors.Object {
	isUnfinished := func(o connectors.Object) bool { return o.Unfinished }
	if readable := slices.DeleteFunc(withoutArchived(files), isUnfinished); len(readable) > 0 {
		return readable
	}
	return files
}
