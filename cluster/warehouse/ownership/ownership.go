package ownership

import (
	"context"
	"errors"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// Folder is the name of the hidden folder with the entries.
const Folder = ".winnow-owner"

// The name of an entry is its kind and its fields, joined by hyphens.
const (
	ownerEntry   = "owner"   // family, instance, tag
	fencedEntry  = "fenced"  // family, the family of its heir
	definedEntry = "defined" // family, the version of its catalog that last changed the definition of a table here
	abortedEntry = "aborted" // the tag and the ID of a write
)

// ErrTakenOver is in the errors of a warehouse that has been fenced off.
var ErrTakenOver = errors.New("another warehouse has taken over")

// TakeOverHint says how a warehouse becomes the owner.
const TakeOverHint = "if the other warehouse is no longer used, run winnow restore --take-over"

// Record is what one folder says about its owners.
type Record struct {
	Folder  string
	Owners  []catalog.Identity  // present and former ones
	Heirs   map[string][]string // by the family that they have fenced off
	Defined map[string][]uint64 // versions, by family

	entries []string // the paths of those in the folder itself
}

// Read returns the record of a folder. It is empty if the folder has none, or if the credentials are limited to
// subfolders.
func Read(ctx context.Context, set *connectors.Set, folder string) (*Record, error) {
	r := &Record{Folder: catalog.Canonical(folder), Heirs: map[string][]string{}, Defined: map[string][]uint64{}}
	if _, err := set.Store(r.Folder); err != nil {
		return nil, err
	}
	var backstops []string
	var reads errgroup.Group
	reads.Go(func() (err error) {
		r.entries, err = entriesIn(ctx, set, r.Folder)
		return err
	})
	if bin := r.Bin(); bin != "" {
		reads.Go(func() (err error) {
			backstops, err = entriesIn(ctx, set, bin)
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	for _, entry := range slices.Concat(r.entries, backstops) {
		r.add(strings.Split(path.Base(entry), "-"))
	}
	return r, nil
}

func entriesIn(ctx context.Context, set *connectors.Set, folder string) ([]string, error) {
	entries, err := visibility.Entries(ctx, set, folder+"/"+Folder)
	cannotExist := errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.ENAMETOOLONG)
	if kind := diag.KindOf(err); kind == diag.Denied || kind == diag.NotFound || cannotExist {
		return nil, nil
	}
	return entries, err
}

// add ignores unknown entries, which a later version may have written.
func (r *Record) add(fields []string) {
	switch kind := fields[0]; {
	case kind == ownerEntry && len(fields) == 4:
		r.Owners = append(r.Owners, catalog.Identity{Family: fields[1], Instance: fields[2], Tag: fields[3]})
	case kind == fencedEntry && len(fields) == 3:
		if heirs := r.Heirs[fields[1]]; !slices.Contains(heirs, fields[2]) {
			r.Heirs[fields[1]] = append(heirs, fields[2])
		}
	case kind == definedEntry && len(fields) == 3:
		if version, err := strconv.ParseUint(fields[2], 10, 64); err == nil {
			r.Defined[fields[1]] = append(r.Defined[fields[1]], version)
		}
	}
}

func entryIn(folder string, fields ...string) string {
	return folder + "/" + Folder + "/" + strings.Join(fields, "-")
}

// put adds an entry to the folder, unless it is there.
func (r *Record) put(ctx context.Context, set *connectors.Set, fields ...string) error {
	entry := entryIn(r.Folder, fields...)
	if slices.Contains(r.entries, entry) {
		return nil
	}
	if err := visibility.PutEntry(ctx, set, entry); err != nil {
		return err
	}
	r.entries = append(r.entries, entry)
	r.add(fields)
	return nil
}

// Empty reports whether the folder has no record. Backstops do not count, because they outlast a folder that is lost.
func (r *Record) Empty() bool { return len(r.entries) == 0 }

// Owner returns the recorded owner. Of two that have claimed the folder at once, it is the first in the listing.
func (r *Record) Owner() (owner catalog.Identity, recorded bool) {
	for _, o := range r.Owners {
		if r.Heirs[o.Family] == nil {
			return o, true
		}
	}
	return owner, false
}

func same(a, b catalog.Identity) bool { return a.Family == b.Family && a.Instance == b.Instance }

// Follows reports whether the record follows the tables of me, or can begin to. It follows only one warehouse, so that
// it does not grow with each run of a job.
func (r *Record) Follows(me catalog.Identity) bool {
	owner, recorded := r.Owner()
	return !r.Foreign(me) && (!recorded || same(owner, me))
}

// Foreign reports whether me has to leave the files of the folder to its heir or its original.
func (r *Record) Foreign(me catalog.Identity) bool {
	return r.Heirs[me.Family] != nil || me.Inherits(new(catalog.Resolver).Folder(r.Folder))
}

// Fence returns an error if the folder has been taken over from me.
func (r *Record) Fence(me catalog.Identity) error {
	if r.Heirs[me.Family] == nil {
		return nil
	}
	return diag.Errorf(diag.Denied, "%w %s, so this one can no longer change it", ErrTakenOver, r.Folder).
		WithHint("use the warehouse that has taken over; %s", TakeOverHint)
}

// Claim records me as the owner, if the record Follows it.
func (r *Record) Claim(ctx context.Context, set *connectors.Set, me catalog.Identity) error {
	if !r.Follows(me) {
		return nil
	}
	if err := r.FenceOff(ctx, set, me, me.Predecessors...); err != nil { // they may have had a table of this location
		return err
	}
	return r.put(ctx, set, ownerEntry, me.Family, me.Instance, me.Tag)
}

// FenceOff records that heir takes the place of the families. It also puts back the fences of which only the
// backstops are left, because version 0.2.0 does not read those.
func (r *Record) FenceOff(ctx context.Context, set *connectors.Set, heir catalog.Identity, families ...string) error {
	for _, family := range families {
		successor := heir.Family
		if earlier := r.Heirs[family]; earlier != nil {
			successor = earlier[0]
		}
		if err := r.put(ctx, set, fencedEntry, family, successor); err != nil {
			return err
		}
	}
	return nil
}

// Abort bars an unfinished write of version 0.2.0 from committing in a folder.
func Abort(ctx context.Context, set *connectors.Set, folder, write string) error {
	r := Record{Folder: catalog.Canonical(folder)}
	return r.put(ctx, set, abortedEntry, write)
}

// Define records that older versions of the catalog of me do not know how the files of the folder are read.
func (r *Record) Define(ctx context.Context, set *connectors.Set, me catalog.Identity, version uint64) error {
	fields := func(v uint64) []string { return []string{definedEntry, me.Family, strconv.FormatUint(v, 10)} }
	if err := r.put(ctx, set, fields(version)...); err != nil {
		return err
	}
	for _, v := range r.Defined[me.Family] {
		if v >= version {
			continue
		}
		if err := set.Remove(ctx, entryIn(r.Folder, fields(v)...)); err != nil {
			return err
		}
	}
	return nil
}
