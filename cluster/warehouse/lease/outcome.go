package lease

import (
	"cmp"
	"context"
	"errors"
	"io/fs"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// Commit commits a write in home, after its catalog has done so. The error is ErrExpired if the write was aborted
// first. After any other error the outcome is unknown, and the call can be repeated.
func (k *Keeper) Commit(ctx context.Context, home, write string) error {
	marks, err := k.decide(ctx, home, write, true)
	if marks.Aborted() {
		return Expired(home)
	}
	store, _ := k.set.Store(home) // decide has reported the error
	if disk, ok := store.(connectors.Flusher); ok && err == nil {
		return disk.Flush(ctx, visibility.Outcome.Path(home, write))
	}
	return err
}

// decide proposes an outcome, and returns the markers of the write once it has one. It goes by a listing, since the
// reply to the proposal can be lost.
func (k *Keeper) decide(ctx context.Context, home, write string, commit bool) (_ visibility.Marks, refusal error) {
	for range attempts {
		refusal = k.propose(ctx, visibility.Outcome.Path(home, write), commit)
		marks, err := k.marksOf(ctx, home, write)
		if decided := marks.Aborted() || !marks.Uncommitted(); decided || err != nil {
			return marks, err
		}
		collided := errors.Is(refusal, connectors.ErrOvertaken) || errors.Is(refusal, fs.ErrNotExist)
		if refusal != nil && !collided {
			break
		}
	}
	return nil, cmp.Or[error](refusal, diag.Errorf(diag.Unavailable, "the listing of %s lacks a new marker", home))
}

func (k *Keeper) marksOf(ctx context.Context, home, write string) (visibility.Marks, error) {
	all, err := visibility.MarksIn(ctx, k.set, home)
	if err == nil && !all[write].Unpublished() {
		// The listing of a disk is not atomic, so it can miss both this marker and the void that takes its place.
		all, err = visibility.MarksIn(ctx, k.set, home)
	}
	return all[write], err
}

// propose creates an outcome, unless there is one. In a file system, an abort is a folder: a file and a folder never
// replace each other, even in NFS and HDFS, and no lock is needed that a frozen process could keep.
func (k *Keeper) propose(ctx context.Context, marker string, commit bool) error {
	store, err := k.set.Store(marker)
	if err != nil {
		return err
	}
	var content []byte
	if !commit {
		content = []byte("aborted\n")
	}
	if dirs, ok := store.(connectors.DirMaker); ok && !commit {
		return dirs.MakeDir(ctx, marker)
	}
	if bucket, ok := store.(connectors.Swapper); ok {
		if err := putNew(ctx, bucket, marker, content); !rejectsCondition(err) {
			return err
		}
	}
	return k.put(ctx, marker, content)
}

func putNew(ctx context.Context, bucket connectors.Swapper, marker string, content []byte) error {
	w, err := bucket.Swap(ctx, marker, nil)
	if err != nil {
		return err
	}
	_, err = w.Write(content)
	return cmp.Or(w.Close(), err)
}

// rejectsCondition reports whether a server has refused a conditional write for good, and without evaluating it.
func rejectsCondition(err error) bool {
	return err != nil && !errors.Is(err, connectors.ErrOvertaken) && !connectors.IsOutage(err)
}

// probe warns if a bucket has no conditional writes, once in a process. Some servers just ignore the condition.
func (l *Lease) probe(ctx context.Context) {
	store, _ := l.keeper.set.Store(l.Home) // it has listed the folder
	bucket, isBucket := store.(connectors.Swapper)
	if !isBucket {
		return
	}
	name, _, _ := connectors.SplitBucket(l.Home)
	if _, probed := l.keeper.probed.LoadOrStore(name, true); probed {
		return
	}
	err := putNew(ctx, bucket, l.path(visibility.Lease), l.content())
	if connectors.IsOutage(err) || ctx.Err() != nil {
		l.keeper.probed.Delete(name)
	} else if !errors.Is(err, connectors.ErrOvertaken) {
		l.warn(warning.SharedFolder.Newf("the server of bucket %s has no conditional writes, so writers of different "+
			"warehouses are not isolated: let only one write to a folder at a time", name))
	}
}
