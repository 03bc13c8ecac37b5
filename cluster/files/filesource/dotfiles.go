package filesource

import (
	"cmp"
	"iter"
	"path"
	"strings"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/warning"
)

// markerName matches the hidden files that describe their neighbours, as ._NAME of macOS does, or are still being written.
var markerName = lazyregexp.New(
	`(?i)^\._|^_+(success|started|committed|schema|index|te?mp|winnow|\w*(manifest|metadata))[-_.]`)

// notingDotFiles passes a listing on. At its end, advice names the files that are hidden only by their first characters
// and have the extension of visible ones, compressed or not, as most markers, checksums and files of editors do not. It
// fails at closed markers.
func (w *walk) notingDotFiles(listed iter.Seq2[connectors.Object, error]) iter.Seq2[connectors.Object, error] {
	const mostExtensions = 64
	type extension struct {
		isRead   bool
		dotFiles int64
		example  string // the path of the first of the dotFiles
	}
	return func(yield func(connectors.Object, error) bool) {
		found := map[string]*extension{}
		for o, err := range listed {
			if o.Access == connectors.Unlisted && w.mayHideFiles(o) {
				err = warning.ClosedError(o.Path)
			}
			if !yield(o, err) {
				return
			}
			_, name := path.Split(o.Path)
			plain, isHidden := strings.TrimLeft(name, "_."), connectors.Hidden(name)
			undotted := strings.TrimPrefix(name, ".")
			ext := cmp.Or(path.Ext(textfile.UncompressedName(undotted)), path.Ext(undotted))
			e := found[ext]
			if e == nil && ext != "" && len(found) < mostExtensions {
				e = &extension{}
				found[ext] = e
			}
			switch {
			case e == nil: // it has no extension, or there are too many
			case e.isRead && !isHidden: // one visible file is enough
			case !w.wouldRead(o, plain):
			case isHidden && markerName().MatchString(name):
			case isHidden:
				e.example = cmp.Or(e.example, o.Path)
				e.dotFiles++
			default:
				e.isRead = true
			}
		}
		for _, e := range found {
			if e.isRead && e.dotFiles > 0 {
				const text = "a name that begins with _ or a dot hides a file, so data is skipped in %s"
				advice := warning.HiddenFiles.Newf(text, e.example)
				advice.More = e.dotFiles - 1
				w.warn(advice.InFile(e.example))
			}
		}
	}
}

// wouldRead reports whether o would be a data file of the partition if it had the given name.
func (w *walk) wouldRead(o connectors.Object, name string) bool {
	relative, isBelow := strings.CutPrefix(o.Path, w.top+"/")
	folder, own := path.Split(relative)
	isHidden := visibility.Hidden(folder+name) || strings.HasPrefix(own, markerStart)
	isReached := isBelow && (folder == "" || w.descends())
	return isReached && !isHidden && o.Size > 0 && w.names.selector.Match(o.Path)
}
