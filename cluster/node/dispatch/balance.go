package dispatch

import (
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/node/exchange"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

const (
	// leastWork is the work (see splits.Work) below which a split is not worth a second task.
	leastWork = 8 << 20
	// leastWriteWork replaces leastWork in a stage that writes, because each task starts its own files.
	leastWriteWork = 48 << 20
	// leastCachedWork replaces leastWork for files whose columns are cached, once each slot has a task.
	leastCachedWork = 64 << 20
	// A task below 1/tailPart of a slot's share of the scan does not delay the end of the scan noticeably.
	tailPart = 8
)

// balance decides which splits of a scan are halved, so that all slots are busy until the scan ends.
//
// Splits themselves never depend on the number of slots, because the caches are keyed by them. Large tasks are
// cheaper than small ones, so a task is as large as it can be while the work after it occupies the other slots. In a
// long scan that leaves all but the last splits whole.
type balance struct {
	slots  int64
	least  int64
	groups splits.Groups
	total  int64 // the work that has been listed
	left   int64 // the part of total that has no task yet

	// seesTasks forbids both halving and growth. It walks the whole stage, so a small scan does not ask.
	seesTasks func() bool

	grows    bool // see growth
	long     bool // the listing has had to wait, so total says little until it is complete
	complete bool
}

// newBalance returns what the balances of the scans of the stage s have in common.
func (q *Query) newBalance(s *stageState) balance {
	b := balance{slots: 1, least: leastWork}
	b.seesTasks = sync.OnceValue(func() bool { return seesTasks(s.Root) })
	wire.EachNode(s.Root, func(n *winnowpb.Node) {
		if n.GetWrite() != nil {
			b.least = leastWriteWork
		}
	})
	joinsSplits := q.leastTaskBytes(s) > 0
	b.grows = q.cfg.Splits.Balanced
	if b.grows && !s.Limited && !joinsSplits {
		b.slots = int64(max(1, q.q.slots()))
	}
	return b
}

// seesTasks reports whether the rows of a stage depend on where its tasks begin, as those of rand(1) do.
func seesTasks(root *winnowpb.Node) (sees bool) {
	wire.EachMessage(root, func(m proto.Message) bool {
		switch m := m.(type) {
		case *winnowpb.Write:
			sees = m.Concatenate
		case *winnowpb.Sample, *winnowpb.Transform:
			sees = true
		case *winnowpb.Call:
			f := funcs.FindScalar(m.Name)
			sees = f != nil && f.Volatile && len(m.Args) > 0 // one may be a seed
		}
		return !sees
	})
	return sees
}

// forScan returns the balance for one scan of the stage.
func (b balance) forScan(src *winnowpb.ScanSource, spec *winnowpb.Scan) *balance {
	b.groups = splits.GroupsOf(src)
	b.grows = b.grows && !spec.ForJob // its tasks share one sequence, which must have no gaps
	if stopsEarly := spec.Limit > 0; stopsEarly {
		b.slots = 1
		b.grows = b.grows && len(b.groups) == 0 // a task could stop before its second group
	}
	return &b
}

// listed records that split will be read.
func (b *balance) listed(split *winnowpb.Split) {
	work := splits.Work(split.Files...)
	b.total += work
	b.left += work
}

// assigned records that a task reads the given splits, and returns their work.
func (b *balance) assigned(read []*winnowpb.Split) (work int64) {
	for _, split := range read {
		work += splits.Work(split.Files...)
	}
	b.left -= work
	return work
}

// tooLarge reports whether other slots would run out of work while one task reads the given splits.
func (b *balance) tooLarge(read []*winnowpb.Split) bool {
	if b.long && !b.complete {
		return false
	}
	share := max(b.left, b.total/tailPart) / b.slots
	return len(read) == 1 && splits.Work(read[0].Files...) > max(share, b.least) && !b.seesTasks()
}

// isSmallIfCached reports whether a split that is tooLarge as text had better stay whole if its columns are cached.
func (b *balance) isSmallIfCached(split *winnowpb.Split) bool {
	const leeway = 1.25 // halves are seldom equal
	work := splits.Work(split.Files...)
	return b.least == leastWork && work <= leastCachedWork && float64(work*b.slots) <= leeway*float64(b.total)
}

// sequence passes on the outputs of the parts of one split in the order of their files. The order of the rows of a
// small table then does not depend on the number of slots.
type sequence struct {
	mu      sync.Mutex
	first   uint32 // the index of the first task whose output has not been passed on
	waiting map[uint32]*exchange.Output
}

// done records the output of a task, and calls pass for each output whose turn has come.
func (s *sequence) done(task uint32, out *exchange.Output, pass func(*exchange.Output) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waiting == nil {
		s.waiting = map[uint32]*exchange.Output{}
	}
	s.waiting[task] = out
	for ; s.waiting[s.first] != nil; s.first++ {
		if err := pass(s.waiting[s.first]); err != nil {
			return err
		}
		delete(s.waiting, s.first)
	}
	if len(s.waiting) == 0 {
		s.waiting = nil // it would stay as long as the task
	}
	return nil
}
