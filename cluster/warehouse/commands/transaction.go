package commands

import (
	"context"
	"errors"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/lease"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// transaction holds the new files and the catalog changes of one statement.
//
// Each new file has the write's ID in its name, and readers ignore the file until the catalog has committed that ID. The commit therefore makes all
// changes visible atomically. If the statement fails or is killed before the commit, nothing has changed.
type transaction struct {
	s       *Statement
	write   *catalog.Write // nil before the first file, and after the end
	folders []string       // with new files, temporary files or markers
	targets int            // number of calls of stage
	sources string         // follows that number in the names of new files; see fingerprints
	moves   []connectors.Rename
	fresh   []freshFolder
	placed  []string // new files that are already in the folders of tables
	made    []string // new folders of tables and exports
	changes []catalog.Change
	runs    []string // the run markers that the commit creates

	undoable   *catalog.Undoable          // set by DELETE, DROP PARTITION and TRUNCATE
	partitions map[string][]catalog.Value // the values for the replaced folders that are known as partitions

	unpublished *catalog.Table  // a table of an attached catalog that does not read the new files yet
	begun       map[string]bool // folders of partitions that get their first rows
	adopts      bool            // a new table may get the files of another one, so it leaves the folder's label
	found       foundRows       // the rows in the folder of a new table
	outdated    []catalog.DropStatistics
	nearby      []catalog.Owner // see warnBorrowers
	searched    bool            // for nearby

	rewritten    []contents
	seized       map[string]contents // by folder
	readRemotely bool                // another engine has read those folders

	leases map[string]*lease.Lease // by resolved folder
	swept  []string                // writes
	denied map[string]bool         // the folders in which it may not have one

	roots     map[string]*root // by canonical folder
	redefined []*catalog.Table
	me        catalog.Identity // set by checkOwnership if there are roots

	overwritten map[string]bool // folders in which new files take the place of replaced ones
	plain       map[string]bool // folders that checkPlain has accepted
	exports     map[string]bool // those of them that are written by path
	labeled     *catalog.Table  // the table whose name the commit records in its folder
	movedFrom   string          // the folder that a renamed table leaves
	succeeded   *catalog.Table  // an external table whose files all give way to those of the table that replaces it
	keepsRows   bool            // all readers of the replaced files find their rows in the new ones
	tables      bool            // it writes to tables
	unrecorded  bool            // it is an export, and the warehouse is read-only
	appends     bool            // it is known from the start to replace no files
	tried       bool            // the catalog was asked to commit
}

// freshFolder is a temporary folder that is renamed to the destination folder of an export at commit.
type freshFolder struct {
	connectors.Rename
	files []written
}

// begin starts a transaction; end must be called.
func (s *Statement) begin() *transaction {
	return &transaction{
		s: s, roots: map[string]*root{}, overwritten: map[string]bool{}, exports: map[string]bool{}, plain: map[string]bool{},
		leases: map[string]*lease.Lease{}, denied: map[string]bool{},
		seized: map[string]contents{}, begun: map[string]bool{}, partitions: map[string][]catalog.Value{},
	}
}

// open starts the transaction's catalog.Write, for a transaction that changes the files or folders of a table.
func (t *transaction) open(ctx context.Context) error {
	t.tables = true
	return t.beginWrite(ctx)
}

// unrecordedTag stands for the tag of the catalog in the exports of a process that may not change it.
const unrecordedTag = "export"

// openExport starts the transaction's catalog.Write, for an export to a folder given by its path. An export works even without permission to change the
// warehouse.
func (t *transaction) openExport(ctx context.Context, folder string) error {
	if err := t.checkPlain(ctx, folder); err != nil {
		return err
	}
	t.exports[folder], t.overwritten[folder] = true, true
	if t.unrecorded {
		return nil
	}
	err := t.beginWrite(ctx)
	if kind := diag.KindOf(err); kind != diag.Denied && kind != diag.Config {
		return err
	}
	t.write, t.unrecorded = catalog.NewWrite(unrecordedTag, 0, catalog.WriteBits(rand.Uint64(), false)), true
	return nil
}

func (t *transaction) beginWrite(ctx context.Context) error {
	if t.write != nil && !t.unrecorded {
		return nil
	}
	snap, err := t.s.Snapshot(ctx)
	if err != nil {
		return err
	}
	w, err := t.s.Source.Begin(ctx, snap, t.appends)
	if err == nil && t.unrecorded {
		return errors.Join(diag.Errorf(diag.Conflict, "the warehouse was read-only when the statement began"), t.s.Source.End(ctx, w, false, true))
	}
	if err == nil {
		name, _ := catalog.ParseWrite(w.Name)
		t.write, t.s.tag = w, name.Tag
	}
	return err
}

// into prepares a folder of the table to receive new files. It returns the same results as stage.
func (t *transaction) into(ctx context.Context, table *catalog.Table, folder string) (staging, name string, err error) {
	folder = strings.TrimSuffix(folder, "/")
	if err := t.checkPlain(ctx, visibility.Root(table, folder), folder); err != nil {
		return "", "", err
	}
	if err := t.open(ctx); err != nil {
		return "", "", err
	}
	if err := t.pend(ctx, table, folder); err != nil {
		return "", "", err
	}
	return t.stage(outputOf(table), folder, folder)
}

// stage chooses the staging folder to which new files are written before they are moved to folder. It also returns the prefix for the file names. The
// staging folder is "" if the store cannot move files. For a destination outside the warehouse, it is inside the folder given by the last argument.
func (t *transaction) stage(o output, folder, beside string) (staging, name string, err error) {
	store, err := t.s.Set.Store(folder)
	if err != nil {
		return "", "", err
	}
	at := strconv.Itoa(t.targets)
	t.targets++
	name = catalog.FilePrefix + t.write.Name + "-" + at + t.sources + t.s.stampFor(o)
	switch {
	case !moves(store):
		return "", name, t.enter(folder)
	case t.s.Trash.InWarehouse(folder) && !t.unrecorded:
		return t.write.Folder + "/" + at, name, t.enter(folder)
	}
	staging = trash.Staging(beside, t.write)
	return staging + "/" + at, name, t.enter(folder, staging)
}

// enter records in the catalog that the write uses these paths. If this process is killed, another process can then find and remove the files that the
// write has left there.
func (t *transaction) enter(paths ...string) error {
	known := len(t.folders)
	for _, p := range paths {
		if err := connectors.CheckWritable(p); err != nil {
			return err
		}
		covers := func(entered string) bool { return p == entered || !trash.Transient(p) && connectors.Below(p, entered) }
		if !slices.ContainsFunc(t.folders[:known], covers) {
			t.folders = append(t.folders, p)
		}
	}
	if len(t.folders) == known || t.unrecorded {
		return nil
	}
	return t.s.Source.Enter(t.write, t.folders...)
}

// move declares that the transaction drops, renames or reformats the contents of a folder of the table. The transaction then conflicts with every
// concurrent write to that folder.
func (t *transaction) move(ctx context.Context, table *catalog.Table, folder string) error {
	if table.Catalog != "" || table.Temporary { // a metastore has its own rules, and a temporary table has one writer
		return nil
	}
	if err := t.open(ctx); err != nil {
		return err
	}
	t.write.Access.Moved = append(t.write.Access.Moved, folder)
	return nil
}

// add adds newly written files to the transaction. Files that are not at their final path yet are moved there at commit.
func (t *transaction) add(files []written) {
	t.s.added = append(t.s.added, files...)
	for _, f := range files {
		if f.path == f.final {
			t.placed = append(t.placed, f.path)
		} else {
			t.moves = append(t.moves, connectors.Rename{From: f.path, To: f.final})
		}
	}
}

// writesTo reports whether the transaction has new files in or below a folder.
func (t *transaction) writesTo(folder string) bool {
	return slices.ContainsFunc(t.placed, func(p string) bool { return connectors.Below(p, folder) }) ||
		slices.ContainsFunc(t.moves, func(m connectors.Rename) bool { return connectors.Below(m.To, folder) })
}

// change adds catalog changes to the transaction.
func (t *transaction) change(changes ...catalog.Change) { t.changes = append(t.changes, changes...) }

// redirect changes the final folder of f and returns the updated file. A local file with a local destination is renamed at commit. Any other file is
// copied immediately.
func (t *transaction) redirect(ctx context.Context, table *catalog.Table, f written, folder string) (written, error) {
	if err := t.enter(folder); err != nil {
		return f, err
	}
	if err := t.pend(ctx, table, folder); err != nil {
		return f, err
	}
	f.final = folder + "/" + path.Base(f.final)
	if connectors.Scheme(f.path) == "" && connectors.Scheme(folder) == "" {
		return f, nil
	}
	t.placed = append(t.placed, f.final)
	_, err := t.s.Set.MoveByCopy(ctx, []connectors.Rename{{From: f.path, To: f.final}})
	f.path = f.final
	return f, err
}

func moves(store connectors.Store) bool {
	_, ok := store.(connectors.Mover)
	return ok
}
