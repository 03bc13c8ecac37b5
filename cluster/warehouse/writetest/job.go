package writetest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/lease"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/warning"
)

// Job makes one change by the steps of package lease, with the real keeper, filter and trash. It has no engine and
// changes no catalog, so a test can afford many seeds, and can stop between the steps.
type Job struct {
	*Process
	Change
	Write  string // the name of its write
	Keeper *lease.Keeper
	Lease  *lease.Lease // nil before Prepare
	Claim  lease.Claim  // is set by Prepare

	trash *trash.Trash
}

// Job returns a job in a new process.
func (w *World) Job(c Change) *Job {
	tag := fmt.Sprintf("%06x", w.Rand.IntN(1<<24))
	j := &Job{Process: w.Process(tag), Change: c}
	j.Write = catalog.NewWrite(tag, 0, catalog.WriteBits(w.Rand.Uint64(), !c.Overwrites)).Name
	j.trash = trash.New(j.Set, "/warehouse", w.catalog)
	j.Keeper = j.trash.Leases
	w.t.Cleanup(j.stopHeartbeat)
	return j
}

func (j *Job) stopHeartbeat() {
	if j.Lease != nil {
		j.Lease.Stop()
	}
}

// Run takes all steps, and records the outcome. It reports success.
func (j *Job) Run(ctx context.Context) bool {
	defer j.stopHeartbeat()
	return j.RecordWrite(j.Change, func() error {
		err := j.Prepare(ctx)
		if err == nil {
			err = j.Commit(ctx)
		}
		if err := j.Finish(ctx, err == nil); err != nil && j.Err() == nil {
			j.world.t.Errorf("%s: %v", j.Name, err)
		}
		return err
	})
}

// Prepare takes the lease, and writes the tombstones and a file for each row.
func (j *Job) Prepare(ctx context.Context) (err error) {
	if j.Lease, err = j.Keeper.Take(ctx, Table, j.Write, warning.Discard); err != nil {
		return err
	}
	if err := j.Lease.Join(ctx); err != nil {
		return err
	}
	j.Claim = lease.Claim{Files: map[string]int{}, Taken: map[string]int{}}
	for _, row := range j.Rows {
		path := fmt.Sprint(Folder(row), "/", catalog.FilePrefix, j.Write, "-", row)
		if err := j.Set.Put(ctx, path, strings.NewReader(fmt.Sprintln(row))); err != nil {
			return err
		}
		j.Claim.Added = append(j.Claim.Added, Folder(row))
		j.Claim.Files[Folder(row)]++
	}
	if j.Overwrites {
		return j.replace(ctx)
	}
	return nil
}

func (j *Job) replace(ctx context.Context) error {
	j.Claim.Replaced = j.Claim.Added
	filter := &visibility.Filter{Snapshot: j.world.snapshot}
	visible, err := filter.List(ctx, j.Set, nil, Table+"/", warning.Discard)
	if err != nil {
		return err
	}
	var replaced []catalog.Folder
	for _, o := range visible {
		if folder := connectors.Parent(o.Path); slices.Contains(j.Claim.Replaced, folder) {
			replaced = append(replaced, catalog.Folder{Path: folder, Files: []catalog.File{catalog.FileOf(o)}})
			j.Claim.Taken[catalog.WriteOf(o.Path)]++
		}
	}
	tombstones, err := visibility.Tombstones(ctx, j.Set, j.Write, replaced...)
	if err != nil {
		return err
	}
	return visibility.Put(ctx, j.Set, tombstones)
}

// Commit stores the claim, and then the outcome.
func (j *Job) Commit(ctx context.Context) error {
	if err := j.Lease.Claim(ctx, j.Claim); err != nil {
		return err
	}
	return j.Keeper.Commit(ctx, Table, j.Write)
}

// Finish removes the replaced files of a committed write or the new files of a failed one, and then the markers.
func (j *Job) Finish(ctx context.Context, committed bool) error {
	publish := func() error { return visibility.Publish(ctx, j.Set, Table, j.Write) }
	cleanUp := func() error { return j.trash.CleanUp(ctx, Table, j.Write, committed) }
	release := func() error { return j.Keeper.Release(ctx, Table, j.Write) }
	if committed { // only a kill fails a step, and it fails the later ones too
		return errors.Join(publish(), cleanUp(), release())
	}
	return errors.Join(cleanUp(), j.Keeper.Withdraw(ctx, Table, j.Write), publish(), release())
}

// Query lists folders of the table through one View, and records the rows of their files. Like a statement, it starts
// again if the files have changed.
func (p *Process) Query(ctx context.Context, folders ...string) {
	var view *visibility.View
	attempt := func() (lines string, err error) {
		if view, err = visibility.NewView(ctx, p.Set, p.world.snapshot, view); err != nil {
			return "", err
		}
		filter := &visibility.Filter{Snapshot: p.world.snapshot, View: view}
		for _, folder := range folders {
			files, err := filter.List(ctx, p.Set, &catalog.Table{Location: Table}, folder+"/", warning.Discard)
			if err != nil {
				return "", err
			}
			for _, o := range files {
				lines += textOf(o) // as from a cache: the error from reading a file that has left would cover up a bad listing
			}
		}
		return lines, view.Confirm(ctx)
	}
	for range 10 {
		if p.RecordRead(attempt) {
			return
		}
	}
	p.world.t.Errorf("%s restarts without end", p.Name)
}
