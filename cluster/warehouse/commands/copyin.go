package commands

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// copier is a store that copies objects without sending them to this process; see s3.Store.CopyAsNew.
type copier interface {
	CopyAsNew(ctx context.Context, from []connectors.Object, to []string) (copied []bool, err error)
}

// copyNumbers matches what copyIn puts between the write and the name of the source: the target, the attempt of a
// task if one made the copy, and the number of the file.
var copyNumbers = lazyregexp.New(`^[^-]*-(?:\d+-\d+-\d+-copy\d+|[^-]*)-`)

// sourceName returns the name of the file of which p is a copy, or "".
func sourceName(p string) string {
	name := catalog.Bare(p)
	if numbers := copyNumbers().FindString(name); numbers != "" {
		return name[len(numbers):]
	}
	return ""
}

// copyIn copies files of one store into a folder of the table. The store makes the copies if it can, or else the
// workers, or this process. discarded means that the transaction removes the sources. mark follows the stamp in the
// names of the copies.
func (t *transaction) copyIn(
	ctx context.Context, table *catalog.Table, files []connectors.Object, folder string, discarded bool, mark string,
) (copies []written, err error) {
	staging, name, err := t.into(ctx, table, folder)
	if err != nil || len(files) == 0 {
		return nil, err
	}
	defer func() { // after an error too, so that they are removed
		for i := range min(len(copies), len(files)) { // only the sum of the sizes is used, so their order does not matter
			copies[i].size = files[i].Size
		}
		t.add(copies)
	}()
	paths := make([]string, len(files))
	for i, o := range files {
		paths[i] = fmt.Sprintf("%s/%s-%d-%s", cmp.Or(staging, folder), name+mark, i, originalName(o))
	}
	copied, err := t.s.copyInStore(ctx, files, paths, discarded)
	if err != nil {
		return placedIn(folder, paths...), err
	}
	var rest []connectors.Object
	for i, o := range files {
		if copied[i] {
			copies = append(copies, placedIn(folder, paths[i])...)
		} else {
			rest = append(rest, o)
		}
	}
	if t.s.usesWorkers(rest) && haveRoom(paths) {
		more, err := t.copyOnWorkers(ctx, table, rest, folder, mark)
		return append(copies, more...), err
	}
	for i := 0; i < len(files) && err == nil; i++ {
		if !copied[i] {
			copies = append(copies, placedIn(folder, paths[i])...)
			err = t.s.Set.Copy(ctx, files[i], paths[i])
		}
	}
	return copies, err
}

// haveRoom reports whether a file system would accept the names with the attempt of a task in them.
func haveRoom(paths []string) bool {
	const longestName, attempt = 255, 20
	return !slices.ContainsFunc(paths, func(p string) bool { return len(path.Base(p))+attempt > longestName })
}

func placedIn(folder string, paths ...string) (files []written) {
	for _, p := range paths {
		files = append(files, written{path: p, final: folder + "/" + path.Base(p)})
	}
	return files
}

// copyInStore makes the copies for which nobody has to read the files.
func (s *Statement) copyInStore(
	ctx context.Context, files []connectors.Object, to []string, discarded bool,
) (copied []bool, err error) {
	source, target := s.Set.Stores[connectors.Scheme(files[0].Path)], s.Set.Stores[connectors.Scheme(to[0])]
	if server, ok := target.(copier); ok && source == target {
		return server.CopyAsNew(ctx, files, to)
	}
	copied = make([]bool, len(files))
	if isLocal := connectors.Scheme(files[0].Path) == "" && connectors.Scheme(to[0]) == ""; !isLocal || !discarded {
		return copied, nil
	}
	if err := s.makeFolder(ctx, connectors.Parent(to[0])); err != nil {
		return nil, err
	}
	for i, o := range files {
		info, err := os.Lstat(o.Path)
		if err == nil && info.Mode().IsRegular() { // a symbolic link may mean something else in another folder
			copied[i] = os.Link(o.Path, to[i]) == nil // not all file systems have links
		}
	}
	return copied, nil
}

func (s *Statement) makeFolder(ctx context.Context, folder string) error {
	if disk, ok := s.Set.Stores[connectors.Scheme(folder)].(connectors.DirMaker); ok {
		return disk.MakeDir(ctx, folder)
	}
	return nil
}

// copyOnWorkers has a target of its own, in which all files that no task reports are from lost attempts.
func (t *transaction) copyOnWorkers(
	ctx context.Context, table *catalog.Table, files []connectors.Object, location, mark string,
) (_ []written, err error) {
	s, to := t.s, &logical.Write{Table: table, Location: location}
	if to.Staging, to.Name, err = t.into(ctx, table, location); err != nil {
		return nil, err
	}
	to.Name += mark
	folder := cmp.Or(to.Staging, to.Location)
	if err := s.makeFolder(ctx, folder); err != nil { // by which a worker knows that it has the same disk
		return nil, err
	}
	ranges := wholeFiles(files)
	for i, o := range files {
		ranges[i].CopyName = fmt.Sprintf("copy%d-%s", i, originalName(o))
	}
	job := doctor.Table{Table: to.Table}.Job(winnowpb.FileJob_COPY)
	job.Job.CopyPrefix = folder + "/" + to.Name
	paths, err := s.runJob(ctx, job, ranges, warning.Discard)
	copies := placedIn(to.Location, paths...)
	if err != nil {
		return copies, err
	}
	return copies, s.removeLostAttempts(ctx, to, copies)
}
