package filesource

import (
	"context"
	"errors"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// listings is the number of folders that are listed concurrently.
const listings = 16

// Request says which files are wanted.
type Request struct {
	Table     *catalog.Table // nil: only the locations are known
	Recursive bool           // files in subfolders count
	Links     bool           // the files are manifests, which name the data files
	Filter    logical.FileFilter
	// Following is set for TAIL, which holds empty files open and tracks all names of a file.
	Following bool
	// Rest replaces the listing of the partitions. It may be nil.
	Rest *Rest

	everyName  bool // empty files and further names of a file count too
	withClosed bool // closed files and folders count too
	samples    bool // no rows are read, so closed places are no error
}

// RequestOf returns the request for the files of a scan.
func RequestOf(scan *logical.Scan) Request {
	if scan.Job != nil {
		scan = scan.Job.Files
	}
	r := Request{Table: scan.Table, Recursive: scan.Recursive, Links: scan.Table.Format.Links()}
	if scan.Pruned != nil {
		r.Filter = scan.Pruned.Filter
	}
	return r
}

// Source lists the files of one Request. Its methods may be called from several goroutines.
type Source struct {
	Request
	origin
	set      *connectors.Set
	visible  *visibility.Filter // nil: hidden and uncommitted files count too
	warn     warning.Func
	selector *connectors.Selector // of the table; nil without one
	times    *timeFilter          // nil: no dates are compared
	shared   *aliases             // nil: each partition has its own
	guard    *tableformat.Guard   // nil: table formats are not looked for
}

// New returns the Source for r. It calls warn, from several goroutines, about files that it leaves out.
func New(set *connectors.Set, visible *visibility.Filter, r Request, warn warning.Func) *Source {
	s := &Source{Request: r, set: set, visible: visible, warn: warn, times: newTimeFilter(r.Filter)}
	if r.Table != nil {
		s.selector, s.guard = discover.Selector(r.Table), guardOf(set, r.Table)
		s.Recursive = r.Recursive || strings.Contains(property.Layout.Get(r.Table.Props), "/")
		if sharesAliases(set, r.Table) {
			s.shared = &aliases{}
		}
	}
	s.origin = originOf(s)
	return s
}

// Through returns a copy of s that lists through other stores.
func (s *Source) Through(set *connectors.Set) *Source {
	other := *s
	other.set = set
	other.origin = originOf(&other)
	return &other
}

// Selective reports whether a partition can have files of which none is wanted.
func (s *Source) Selective() bool {
	return s.times != nil || s.paths() != nil || s.shared != nil || (s.selector != nil && s.selector.Filters())
}

// Selector returns the Selector for the files of the partition at location.
func (s *Source) Selector(location string) *connectors.Selector {
	if s.Table != nil && (location == s.Table.Location || discover.ByFolders(s.Table)) {
		return s.selector
	}
	return connectors.NewSelector(location)
}

// Selection names files without a table.
type Selection struct {
	Location string
	Exclude  []string // as in connectors.NewSelector
	// All includes the files that are not data: hidden and empty ones, and further names of a file.
	All bool
	// Closed includes the files and folders that may not be opened; see connectors.Access.
	Closed bool `json:"-"`

	everyName bool // as in Request
}

// SelectionOf returns the files below the location of t, whether or not they are in its partitions.
func SelectionOf(t *catalog.Table) Selection {
	return Selection{Location: discover.Pattern(t), Exclude: connectors.SplitPatterns(property.Exclude.Get(t.Props))}
}

// ErrStop is for a callback that wants no more files.
var ErrStop = errors.New("no more files are wanted")

// Each passes the files at and below a location to the callback, and returns the first error.
func Each(ctx context.Context, set *connectors.Set, sel Selection, each func(connectors.Object) error) error {
	visible := &visibility.Filter{}
	if sel.All {
		visible = nil
	}
	// The warnings are about rows that are not read, and a query that reads the files gets them itself.
	r := Request{Recursive: true, everyName: sel.everyName, withClosed: sel.Closed, samples: true}
	s := New(set, visible, r, warning.Discard)
	selector := connectors.NewSelector(sel.Location, sel.Exclude...)
	if !sel.All {
		s.guard = guardAt(set, selector.Folder)
	}
	w, err := s.walk(selector, selector.Folder)
	if err != nil {
		return err
	}
	return w.all(ctx, func(files []connectors.Object) error {
		for _, o := range files {
			if err := each(o); err != nil {
				return err
			}
		}
		return nil
	})
}
