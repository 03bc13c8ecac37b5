package takeover

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// Options are the choices of a take-over.
type Options struct {
	// Accept goes on although the catalog has missed changes to definitions. It also fences off unrelated
	// warehouses that are recorded as the owners of managed tables.
	Accept bool
	// Version is the version that the catalog had when it was copied, if it has been changed since; 0: it has not.
	Version uint64
	// Lost are folders that were on the lost disk. Their absence does not mean that a table was dropped.
	Lost []string
}

// Result describes a take-over.
type Result struct {
	Folders    []string
	Commits    int // that the catalog had missed
	Unfinished int // writes in progress, which were aborted
	Warnings   []string
}

// takeover is the state of one call of Run.
type takeover struct {
	Options
	Result
	set      *connectors.Set
	machine  *sys.Machine
	store    *store.Store
	snap     *catalog.Snapshot
	contents *store.Contents
	me       catalog.Identity // before the take-over
	former   map[string]bool  // the families and tags of me and of all that have taken over from it
	places   []*place
	next     store.Succession
}

// Run takes over the folders of the catalog s. The catalog changes in one transaction at the end, so a take-over that
// fails can be repeated. Its fault points are "takeover.fence" and "takeover.scan".
func Run(ctx context.Context, set *connectors.Set, m *sys.Machine, s *store.Store, o Options) (*Result, error) {
	t := &takeover{Options: o, set: set, machine: m, store: s}
	for _, step := range []func(context.Context) error{
		t.load, t.findPlaces, t.readRecords, t.findFormer, t.keepUsed,
		t.checkDefinitions, // while the former owner can still go on
		t.fence, t.readRecords, t.checkRivals, t.checkDefinitions, t.rollForward,
	} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	for _, p := range t.places {
		t.conclude(p)
	}
	if err := s.TakeOver(ctx, t.next); err != nil {
		return nil, err
	}
	return &t.Result, nil
}

func (t *takeover) load(ctx context.Context) (err error) {
	if t.contents, err = t.store.Contents(ctx); err != nil {
		return err
	}
	if t.snap, err = t.store.Load(ctx); err != nil {
		return err
	}
	if t.me, err = t.store.Identity(ctx); err != nil {
		return err
	}
	t.next.Heir, err = t.store.Heir(ctx)
	return err
}

func (t *takeover) readRecords(ctx context.Context) error {
	return t.each(ctx, func(ctx context.Context, p *place) (err error) {
		p.record, err = ownership.Read(ctx, t.set, p.folder)
		return err
	})
}

// findFormer follows the records from the catalog's own family to the present owner.
func (t *takeover) findFormer(context.Context) error {
	t.former = map[string]bool{}
	var add func(name string)
	add = func(name string) {
		if name == "" || t.former[name] {
			return
		}
		t.former[name] = true
		for _, p := range t.places {
			for _, heir := range p.record.Heirs[name] {
				add(heir)
			}
			for _, owner := range p.record.Owners {
				if owner.Family == name {
					add(owner.Tag)
				}
			}
		}
	}
	add(t.me.Family)
	add(t.me.Tag)
	add(t.me.Parent)
	all := slices.AppendSeq(slices.Clone(t.me.Predecessors), maps.Keys(t.former))
	slices.Sort(all)
	t.next.Heir.Predecessors = slices.Compact(all)
	return nil
}

// redefined reports whether a table in p has changed in a way that neither the catalog nor the files show.
func (t *takeover) redefined(p *place) bool {
	for family, versions := range p.record.Defined {
		switch {
		case !t.former[family], family == t.me.Parent:
		case family != t.me.Family, slices.Max(versions) > cmp.Or(t.Version, t.snap.Version):
			return true
		}
	}
	return p.vanished
}

func (t *takeover) checkDefinitions(context.Context) error {
	const shown = 5
	var names []string
	for _, p := range t.places {
		if t.redefined(p) {
			names = append(names, p.String())
		}
	}
	if len(names) == 0 || t.Accept {
		return nil
	}
	if len(names) > shown {
		names = append(names[:shown], fmt.Sprintf("and %d more", len(names)-shown))
	}
	return diag.Errorf(diag.Conflict, "the catalog is outdated: tables were created, altered, renamed or dropped "+
		"after it was copied: %s", strings.Join(names, ", ")).
		WithHint("use a newer copy, or add --adopt to take over with the old definitions, and then repeat those changes")
}

// fence records the heir in all places.
func (t *takeover) fence(ctx context.Context) error {
	heir := t.next.Heir
	return t.each(ctx, func(ctx context.Context, p *place) error {
		if err := t.machine.Fault("takeover.fence"); err != nil {
			return err
		}
		_, owned := p.record.Owner()
		families := slices.Clone(heir.Predecessors)
		if t.Accept && p.managed {
			for _, owner := range p.record.Owners {
				families = append(families, owner.Family)
			}
		}
		err := p.record.FenceOff(ctx, t.set, heir, families...)
		if err == nil && (p.managed || owned || len(p.dropped) > 0 && t.Accept) {
			err = p.record.Claim(ctx, t.set, heir)
		}
		if diag.KindOf(err) == diag.Denied && !owned { // the former owner could not write a record either
			p.warn("the former owner is not fenced off: %v", err)
			return nil
		}
		if err != nil {
			return err
		}
		if err := trash.KeepFences(ctx, t.set, p.record); err != nil {
			p.warn("do not delete the empty folders in %s, because they are the only fence: %v", ownership.Folder, err)
		}
		return nil
	})
}

// checkRivals returns an error if another take-over has begun since the records were first read.
func (t *takeover) checkRivals(context.Context) error {
	mine := t.next.Heir.Family
	isRival := func(heir string) bool { return heir != mine && !t.former[heir] }
	for _, p := range t.places {
		for family, heirs := range p.record.Heirs {
			if (family == mine || t.former[family]) && slices.ContainsFunc(heirs, isRival) {
				return diag.Errorf(diag.Conflict, "another warehouse is taking over %s at the same time", p.folder).
					WithHint("run the command again on one machine only")
			}
		}
	}
	return nil
}

// conclude adds a place to the result.
func (t *takeover) conclude(p *place) {
	if t.redefined(p) {
		p.warn("a table was created, altered, renamed or dropped after the catalog was copied: repeat that change")
		t.next.Reused = append(t.next.Reused, p.dropped...)
	} else if len(p.dropped) > 0 && len(p.record.Defined) == 0 { // earlier versions leave no trace of an UNDROP
		p.warn("winnow vacuum will delete the dropped table %s: if an earlier version of winnow has used its files again "+
			"since the catalog was copied, run UNDROP TABLE first", p.dropped[0].Name)
	}
	t.Folders = append(t.Folders, p.folder)
	t.Warnings = append(t.Warnings, p.warnings...)
}
