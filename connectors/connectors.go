// Package connectors defines the interfaces to external systems: a Store provides objects (files), and a Handler provides rows (spreadsheets). Each
// implementation is in a subpackage. A Set holds the stores and handlers of a process.
//
// Read Store first.
package connectors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// ErrChanged means that an object is no longer the version that was listed.
var ErrChanged = errors.New("object has changed since it was listed")

// ExplainChange turns an ErrChanged that has no error code into an error for the user. It returns other errors as they are.
func ExplainChange(err error) error {
	if errors.Is(err, ErrChanged) && diag.KindOf(err) == diag.Internal {
		return diag.Errorf(diag.Changed, "%w", err).WithHint("run the statement again")
	}
	return err
}

// IsOutage reports whether err means that a service is down or overloaded, and says nothing about a file.
func IsOutage(err error) bool {
	kind := diag.KindOf(err)
	return kind == diag.Unavailable || kind == diag.Throttled
}

// Stdin is the path of standard input.
const Stdin = "/dev/stdin"

// NoStdin returns the error that a server reports when a statement tries to read standard input.
func NoStdin() error {
	return diag.Errorf(diag.Unsupported, "a server cannot read the standard input of its client").
		WithHint("run winnow sql without --server, or put the data into a file that the server can read")
}

// Object describes one version of a file or object in a Store.
type Object struct {
	Path    string // with scheme, as List returned it; never escaped
	Size    int64  // bytes
	ETag    string // names the version; "" if the store has none
	ModTime time.Time
	Archive Archive
	Access  Access `json:"-"`
	// Unfinished is set by a survey for a partial copy of another file, which would mislead a sample.
	Unfinished bool `json:"-"`
	// Appendable is set for an object that grows in place although it is in an object store: an append blob of Azure.
	Appendable bool `json:"-"`
	// Edition stands in for the ETag in caches, for an object that is known from a table's metadata and never changes.
	// It tells the object from an earlier one with the same path. 0: there is none.
	Edition uint32
	// Listed is what that metadata says about the object. It is nil for objects from a Store.
	Listed *winnowpb.ListedFile `json:"-"`
}

// Archive says whether an object is in archive storage, from which it must be restored before it can be read, and how the session treats it.
type Archive uint8

const (
	Readable Archive = iota // not archived, or restored and wanted by the session
	Skipped                 // archived, and the session skips it
	Archived                // archived, and the session has no setting for archived objects
	Restored                // like Archived, but a restored copy can be read
	Tried                   // archived and perhaps restored, and the session reads it anyway
)

// IsArchived reports whether o is archived, and the listing shows no restored copy that the session may read.
func (o Object) IsArchived() bool { return o.Archive != Readable && o.Archive != Restored }

// LeftOut reports whether readers should skip an object with this archive status. The argument usual is the default for settings.Archived, which applies
// if the session has not set it.
func (a Archive) LeftOut(usual string) bool {
	return a == Skipped || a == Archived && usual != settings.ReadAll || a == Restored && usual == settings.SkipArchived
}

// Store lists, reads and writes objects, with paths such as s3://bucket/key, hdfs://host/path or /path. Its methods are safe for concurrent use.
type Store interface {
	// List yields the objects whose path begins with prefix, sorted by the bytes of their paths, including hidden ones. If prefix ends with "/", it
	// lists the objects below that folder. Otherwise it lists the object with that name, and the objects below the folder with that name. The
	// sequence is empty if nothing exists there, and an error ends it. A server that does not sort can upset the order.
	List(ctx context.Context, prefix string) iter.Seq2[Object, error]
	// OpenRange returns a reader of n bytes of o from offset off (both in bytes; off+n ≤ o.Size).
	// It reads exactly the version o names: if the object has changed since it was listed, the
	// error is ErrChanged, at open or at any later Read. The caller closes the reader.
	OpenRange(ctx context.Context, o Object, off, n int64) (io.ReadCloser, error)
	// Create returns a writer of a new object. The object becomes visible, complete, when Close succeeds. A writer that is an Aborter can be
	// cancelled instead.
	Create(ctx context.Context, path string) (io.WriteCloser, error)
}

// Aborter is implemented by writers returned from Store.Create that can be aborted. After Abort, the object is not created.
type Aborter interface{ Abort() error }

// Range is Len bytes of an object from offset Off.
type Range struct {
	Object
	Off, Len int64
}

// Expecter is a high-latency Store that prefetches the ranges that are announced to it.
type Expecter interface {
	// Expect announces that ranges will be read soon, in this order. Each range is opened by one OpenRange call that begins within the range and ends at
	// or after its end. few means that the reader may stop early. Unused ranges are dropped when ctx ends.
	Expect(ctx context.Context, ranges []Range, few bool)
	// Fetch queues one request for r, whose bytes can then be read in any order. The caller releases the Part, which
	// outlives ctx. It is nil if the caller should use OpenRange instead.
	Fetch(ctx context.Context, r Range) Part
	// CachesRanges reports whether a later request for exactly the same range costs nothing.
	CachesRanges() bool
}

// Part is a range of an object that is fetched into memory. It is not safe for concurrent use.
type Part interface {
	// Start sends the request if it is still queued. It returns false if there is no memory for the response.
	Start() bool
	// Bytes waits for the byte at offset off of the object, and returns all that have arrived from there on. Start must
	// have returned true. The errors are those of OpenRange.
	Bytes(ctx context.Context, off int64) ([]byte, error)
	// Release ends the request and frees the bytes. It returns how many have arrived.
	Release() int64
}

// Mapper is a Store that can memory-map an object, so that its bytes are not copied.
type Mapper interface {
	// Map maps n bytes of o from offset off, and returns the same errors as OpenRange. The Mapping is nil if the caller should read the bytes instead.
	Map(ctx context.Context, o Object, off, n int64) (Mapping, error)
}

// Mapping is a memory-mapped range of an object. Its bytes change or vanish if the object changes.
type Mapping interface {
	// Bytes returns the bytes. They are read-only, and may be read only within Use.
	Bytes() []byte
	// Use calls read, which may access Bytes. from is a hint that read is unlikely to need the bytes before that offset. If the object has changed, read
	// may be interrupted or see wrong bytes, and the error is ErrChanged.
	Use(from int, read func()) error
	Close() error
}

// Holder is a Store that can hold a file open, so that the file can be read while it grows and after it has been renamed or deleted.
type Holder interface {
	// FileID returns a number that is the same for all names and versions of a listed file; 0 if it has none. Another file may get it once the
	// file is deleted and closed.
	FileID(o Object) uint64
	// SameFile reports whether two listed files with the same FileID are one, and not files on different devices.
	SameFile(a, b Object) bool
	// Hold opens a listed file in its present version. The error is ErrChanged if its path names another file by now.
	Hold(ctx context.Context, o Object) (Held, error)
}

// Held is a file that a Holder keeps open.
type Held interface {
	io.ReaderAt
	io.Closer
	// Object returns the current version of the file, with the path by which it was opened.
	Object() (Object, error)
}

// DirLister is a Store that can list a folder without the levels below it. Partition discovery uses it.
type DirLister interface {
	// ListDir yields the direct children of folder dir: objects, and folders as Objects whose Path ends in "/".
	ListDir(ctx context.Context, dir string) iter.Seq2[Object, error]
}

// FolderChecker is a Store with a cheap check for the existence of a folder. It is for stores where a listing is expensive because it reads all names in
// a folder before it returns the first one.
type FolderChecker interface {
	// HasFolder reports whether path is a folder that can be listed.
	HasFolder(path string) bool
}

// WritingFolder is the name of the hidden folder that holds the files of writes in progress. The folder is removed when the writes end.
const WritingFolder = ".winnow-writing"

// IndexFolder is the name of the folder that holds a shared index. It begins with an underscore, as the names of its
// files do, so that the engines of Hadoop's family skip it within a table.
const IndexFolder = "_winnow-index"

// InIndex reports whether path is such a folder, or within one.
func InIndex(path string) bool {
	return strings.Contains(path, "/"+IndexFolder+"/") || strings.HasSuffix(path, "/"+IndexFolder)
}

// Page is one page of a sorted listing. Last is set on the final page.
type Page struct {
	Objects []Object
	Last    bool
}

// Pager is a Store that lists the objects of many folders in pages.
type Pager interface {
	Store
	DirLister
	// ListPages yields the objects below folder, which ends in "/", whose paths sort after the argument after; "" selects all. The error is
	// errors.ErrUnsupported if a listing cannot begin in the middle, or if the server turns out not to sort it.
	ListPages(ctx context.Context, folder, after string) iter.Seq2[Page, error]
}

// FolderKeyLister is a Store in which an empty folder is an object whose key ends in "/".
type FolderKeyLister interface {
	// ListWithFolders is like List for a folder, which ends in "/". It also yields the keys of folders.
	ListWithFolders(ctx context.Context, folder string) iter.Seq2[Object, error]
}

// Gatherer is a Store that can list many folders with fewer requests than one per folder.
type Gatherer interface {
	// Gather starts listing folders for which List will be called soon.
	Gather(folders []string)
}

// DirGatherer is like Gatherer for a DirLister.
type DirGatherer interface {
	// GatherDirs prepares calls of ListDir for folders of one depth.
	GatherDirs(ctx context.Context, folders []string)
}

// Mover is a Store that can rename files and folders. In stores that cannot, such as S3, folders stay in place and files move by copying.
type Mover interface {
	// Move renames from to to, creating the parent folders. Its error is fs.ErrExist if to exists, fs.ErrNotExist if from does not.
	Move(ctx context.Context, from, to string) error
	// MoveAll is Move for many files. It stops at the first error, and returns the number of files that were moved before it.
	MoveAll(ctx context.Context, moves []Rename) (int, error)
}

// Flusher is a Mover in which a file below WritingFolder does not become durable until MoveAll has moved it.
type Flusher interface {
	// Flush makes all files in a folder durable before they are moved, because they are visible as soon as they have their names.
	// It skips files and folders that another process has removed.
	Flush(ctx context.Context, folder string) error
}

// Rename is one file or folder that moves.
type Rename struct{ From, To string }

// Remover deletes objects and folders. Only `winnow vacuum` and the cleanup of a failed write's own files use a Remover.
type Remover interface {
	// Remove deletes the object, or the folder and everything below it. It is not an error if nothing exists there.
	// A path that ends with a slash is a folder, and needs no permission for the object of the same name.
	Remove(ctx context.Context, path string) error
}

// DirMaker is a Store with real folders (local, HDFS).
type DirMaker interface {
	MakeDir(ctx context.Context, path string) error
	// RemoveDir removes an empty folder. It is not an error if the folder is not empty; it then stays.
	RemoveDir(ctx context.Context, path string) error
}

// Warner is optionally implemented by the record reader that a Handler returns, to provide warnings for the user.
type Warner interface{ Warnings() warning.List }

// ColumnWarner is like Warner, for what matters only to the queries that use a column.
type ColumnWarner interface{ ColumnWarnings(column int) warning.List }

// Settler is a Store that identifies object versions by a coarse clock, so that two writes within one clock tick can produce the same version.
type Settler interface {
	// Settled reports whether o, listed at time at or later, is old enough that any further write would give it a different version.
	Settled(o Object, at time.Time) bool
}

// WriterDetector is a Store that can find out whether a file is still being written.
type WriterDetector interface {
	// HasWriter reports whether a process has o open for writing. It returns false if it cannot tell.
	HasWriter(o Object) bool
}

// Locker is a Store that can lock an object while it is read and then replaced.
type Locker interface {
	// Lock waits for the lock of path and returns a function that releases it. The lock of a killed process is released too.
	Lock(ctx context.Context, path string) (unlock func(), err error)
}

// Handler reads and appends the rows of a STORED BY table. The props argument of its methods holds the table properties, the SerDe properties and the
// key "location". All keys are in lower case.
type Handler interface {
	Schema(ctx context.Context, props map[string]string) (*arrow.Schema, error)
	// Read returns the rows. If the reader implements Misfits, it counts values that could not be converted.
	Read(ctx context.Context, props map[string]string) (array.RecordReader, error)
	// Append adds rows, except those that an earlier attempt of run has added.
	Append(ctx context.Context, props map[string]string, run Run, rows array.RecordReader) (Added, error)
}

// Replacer is a Handler that INSERT OVERWRITE can use.
type Replacer interface {
	// Replace replaces the existing rows. After an error the old ones are still there. ctx has the Run; see WithRun.
	Replace(ctx context.Context, props map[string]string, rows array.RecordReader) (Added, error)
}

// Documents is a Handler whose tables are stored in documents that people also open in other applications.
type Documents interface {
	Document(ctx context.Context, props map[string]string) (Document, error)
}

// Document says where a table is stored: in the file at Path, or in an online service at URL.
type Document struct {
	Path, URL   string
	Open        bool // somebody has the file open, and may be changing it
	Behind      bool // rows wait to be added, because somebody has the file open
	OtherSheets bool // the file has worksheets that are not part of the table; not known if Behind is set
}

// Misfits is implemented by record readers that report values that could not be converted to their column's type and became NULL.
type Misfits interface {
	// Misfits returns the name of the sheet or file, and, for each column, a summary of the values that could not be converted.
	Misfits() (where string, columns []Misfit)
}

// Misfit summarizes the values of one column that could not be converted to the column's type.
type Misfit struct {
	Count   int64
	Example string // the first such value
}

// Add records a value that could not be converted.
func (m *Misfit) Add(value fmt.Stringer) {
	if m.Count++; m.Count == 1 {
		m.Example = strings.Clone(value.String())
	}
}

// Find returns the object at path, or nil if there is none.
func Find(ctx context.Context, s Store, path string) (*Object, error) {
	for o, err := range s.List(ctx, path) {
		if err != nil {
			return nil, err
		}
		if o.Path == path {
			return &o, nil
		}
	}
	return nil, nil
}

// Set holds the available stores and handlers. Stores are keyed by URL scheme, with "" and "file" for local paths. Handlers are keyed by lower-case
// name.
type Set struct {
	Stores   map[string]Store
	Handlers map[string]Handler
	// View replaces the store that Lister returns for a location. It may be nil.
	View func(store Store, location string) Store
	// Guard belongs to the user of this copy of the set. Without one, package visibility refuses all files.
	Guard Guard
}

// Guard keeps files from a user who could otherwise read them. Package visibility implements and applies it.
type Guard interface {
	// CheckFile returns an error if the user may not read path.
	CheckFile(ctx context.Context, set *Set, path string) error
}

// Lister returns the store in which a query looks for its files at or below location.
func (s *Set) Lister(location string) (Store, error) {
	store, err := s.Store(location)
	if err != nil || s.View == nil {
		return store, err
	}
	return s.View(store, location), nil
}

// Store returns the store of path's scheme.
func (s *Set) Store(path string) (Store, error) {
	scheme := Scheme(path)
	if st, ok := s.Stores[scheme]; ok {
		return st, nil
	}
	known := make([]string, 0, len(s.Stores))
	for k := range s.Stores {
		if k != "" {
			known = append(known, k+"://")
		}
	}
	slices.Sort(known)
	supported := "supported are " + strings.Join(known, ", ") + " and plain paths"
	return nil, noConnector(scheme).WithHint("%s", cmp.Or(cloudHint(path), supported))
}

func noConnector(scheme string) *diag.Error {
	return diag.Errorf(diag.Denied, "no connector reads %q locations", scheme+"://")
}

// Open returns a reader of the whole object at path in its present version, and its size in bytes. The error has the code NotFound if there is no
// object. The caller closes the reader.
func (s *Set) Open(ctx context.Context, path string) (io.ReadCloser, int64, error) {
	path = strings.TrimPrefix(path, "file://")
	store, err := s.Store(path)
	if err != nil {
		return nil, 0, err
	}
	for o, err := range store.List(ctx, path) {
		if err != nil {
			return nil, 0, fmt.Errorf("list %s: %w", path, err)
		}
		if o.Path != path {
			break // the remaining objects are in a folder of that name
		}
		r, err := store.OpenRange(ctx, o, 0, o.Size)
		return r, o.Size, err
	}
	return nil, 0, diag.Errorf(diag.NotFound, "no file found at %s", path)
}

// Handler returns the handler called name.
func (s *Set) Handler(name string) (Handler, error) {
	if h, ok := s.Handlers[strings.ToLower(name)]; ok {
		return h, nil
	}
	known := make([]string, 0, len(s.Handlers))
	for k := range s.Handlers {
		known = append(known, k)
	}
	slices.Sort(known)
	return nil, diag.Errorf(diag.Unsupported, "no storage handler %q", name).WithHint("the handlers are %s", strings.Join(known, ", "))
}

// Scheme returns the lower-case scheme of path without "://", or "" for a plain path. Hive's
// "file:/x" (one slash) counts as scheme file.
func Scheme(path string) string {
	i := strings.Index(path, ":/")
	if i <= 0 {
		return ""
	}
	for _, c := range path[:i] {
		if (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && c != '+' && c != '-' && c != '.' {
			return ""
		}
	}
	return strings.ToLower(path[:i])
}

// SplitBucket splits scheme://host/rest into host and rest without its leading slash.
func SplitBucket(path string) (host, rest string, err error) {
	// A later :// must not count, because access is checked for the bucket that follows the scheme.
	after, ok := strings.CutPrefix(path[len(Scheme(path)):], "://")
	if !ok {
		return "", "", fmt.Errorf("%q has no scheme", path)
	}
	host, rest, _ = strings.Cut(after, "/")
	if host != "" {
		if _, err := url.Parse("x://" + host); err != nil {
			return "", "", fmt.Errorf("%q: %w", path, err)
		}
	}
	return host, rest, nil
}

// hiddenSuffixes mark a copy in progress, an empty folder, and the index that Hadoop keeps beside an LZO file.
var hiddenSuffixes = []string{"._COPYING_", "_$folder$", ".lzo.index", ".lzo.index.tmp"}

// IndexedBy returns the path of the LZO file whose index is at p, or "" if p is no such index.
func IndexedBy(p string) string {
	if !strings.HasSuffix(p, ".lzo.index") {
		return ""
	}
	return strings.TrimSuffix(p, ".index")
}

// Hidden reports whether a file or folder name is not data.
func Hidden(name string) bool {
	return strings.HasPrefix(name, "_") || strings.HasPrefix(name, ".") ||
		slices.ContainsFunc(hiddenSuffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) })
}
