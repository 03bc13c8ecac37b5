package querytest

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/zeebo/xxh3"
	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/coord/coordtest"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// history changes the files of a table, and its index, at random.
type history struct {
	*rig
	rnd     *rand.Rand
	index   string
	changed time.Time
}

const historyTable = `create external table requests (ts timestamp, id string, ip string, n bigint, tags array<string>,
	msg string) partitioned by (dt string, hour string) row format serde 'openx' location '$DIR/requests'`

// historyValues is the number of different IDs of each kind.
const historyValues = 40

func (h *history) pick(texts ...string) string { return texts[h.rnd.IntN(len(texts))] }

func (h *history) id() string     { return fmt.Sprintf("id%02d", h.rnd.IntN(historyValues)) }
func (h *history) ip() string     { return fmt.Sprintf("10.%d.%d.1", h.rnd.IntN(6), h.rnd.IntN(6)) }
func (h *history) number() string { return fmt.Sprint(7_000_000 + h.rnd.IntN(historyValues)) }
func (h *history) time() string   { return fmt.Sprintf("2024-03-01 0%d:00:00", h.rnd.IntN(9)) }

func (h *history) longID() string {
	b := xxh3.HashString128(h.id()).Bytes()
	return h.pick(fmt.Sprintf("%x", b), fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:]))
}

func (h *history) file() string {
	return fmt.Sprintf("requests/dt=2024-03-01/hour=%02d/%s", h.rnd.IntN(5), h.pick("a.json", "b.json.gz"))
}

func (h *history) record(ts string) string {
	return fmt.Sprintf(`{"ts":"%s","id":"%s","ip":"%s","n":%s,"tags":["t%s"],"msg":"%s"}`+"\n",
		ts, h.id(), h.ip(), h.number(), h.id(), h.pick("a ", "a_", `\n`)+h.longID()+h.pick(".", "b"))
}

// put adds or replaces a file. A compressed one has several members, which may end within a record.
func (h *history) put() {
	name, text := h.file(), ""
	for range 1 + h.rnd.IntN(3) {
		ts := h.time()
		for range 1 + h.rnd.IntN(3) {
			text += h.record(ts)
		}
	}
	if strings.HasSuffix(name, ".gz") {
		rest := text
		for text = ""; rest != ""; {
			n := min(len(rest), 1+h.rnd.IntN(500))
			text, rest = text+gzipped(rest[:n]), rest[n:]
		}
	}
	h.write(name, text)
	h.changed = h.changed.Add(time.Duration(1+h.rnd.IntN(1500)) * time.Millisecond)
	h.check(os.Chtimes(filepath.Join(h.dir, name), h.changed, h.changed))
}

func (h *history) remove() { h.check(os.RemoveAll(filepath.Join(h.dir, h.file()))) }

// analyze runs one or two statements at once, each with its own size of blocks.
func (h *history) analyze() {
	var all errgroup.Group
	for range 1 + h.rnd.IntN(2) {
		conn := h.coord.Connect("ann")
		h.run(conn, "set winnow.index.block.bytes="+h.pick("90", "200", "400", "100000"))
		sql := h.pick(analyzeRequests, analyzeRequests, "analyze requests", "analyze "+ast.Quote(h.dir+"/requests"),
			"analyze table requests partition (hour='01') compute statistics for columns id, `$raw`")
		all.Go(func() error {
			res, err := conn.Query(h.Context(), sql)
			if err != nil {
				return err
			}
			return res.Close()
		})
	}
	h.check(all.Wait())
}

func (h *history) damage() {
	all := h.segments(h.index)
	if len(all) == 0 {
		return
	}
	name, other := all[h.rnd.IntN(len(all))], all[h.rnd.IntN(len(all))]
	data, err := os.ReadFile(name)
	h.check(err)
	switch at := h.rnd.IntN(len(data) + 1); h.rnd.IntN(7) {
	case 0:
		h.check(os.Remove(name))
	case 1:
		h.check(os.Truncate(name, int64(at)))
	case 2:
		clear(data[at:])
		h.check(os.WriteFile(name, data, 0o600))
	case 3:
		h.check(os.WriteFile(other, data, 0o600))
	case 4, 5:
		if at < len(data) {
			data[at] ^= 1 << h.rnd.IntN(8)
		}
		h.check(os.WriteFile(name, data, 0o600))
	default: // as a newer release would name it
		h.check(os.Rename(name, strings.NewReplacer("/_1_", "/_9_", "/_2_", "/_9_").Replace(name)))
	}
}

func (h *history) condition() string {
	id, ip, long := h.id(), h.ip(), h.longID()
	return h.pick(
		"id = '"+id+"'", "ip = '"+ip+"'", "n = "+h.number(), "upper(id) = upper('"+id+"')",
		grep(true, ip), grep(true, id, ip), grep(false, ip[1:]), grep(false, long), "msg like '%"+long+"%'",
		"not search(`$raw`, '"+id+"')", "array_contains(tags, 't"+id+"')", "get_json_object(`$raw`, '$.id') = '"+id+"'",
		"id in ('"+id+"', '"+h.id()+"', 'absent')", "ts = '"+h.time()+"'", "ts >= '"+h.time()+"'",
	)
}

func (h *history) query() string {
	from := " from " + h.pick("requests", "requests", "'$DIR/requests'")
	rows := "select hour(ts), id, ip, hour" + from
	return h.pick(
		rows+" where "+h.condition(), rows+" where "+h.condition(),
		rows+" where "+h.condition()+h.pick(" and ", " or ")+h.condition(),
		rows+" where id in (select id from requests where hour = '05')",
		rows+" order by ts desc, id, ip, hour limit 2",
		"select hour, date_trunc('hour', ts), count(*)"+from+h.pick("", " where ts >= '"+h.time()+"'")+" group by 1, 2",
	)
}

func newHistory(t *testing.T, seed int) *history {
	h := &history{rnd: rand.New(rand.NewPCG(uint64(seed), 3)), index: t.TempDir(), changed: time.Unix(17e8, 0)}
	changes := []func(*coord.Config){withIndex(h.index)}
	if hasBothPlaces := seed%8 >= 6; !hasBothPlaces {
		changes = append(changes, withoutDiskCache)
	}
	if seed%2 == 1 {
		changes = append(changes, coordtest.WithWorkers(t))
	}
	h.rig = newRig(t, changes...)
	h.write("requests/dt=2024-03-01/hour=05/a.json", h.record(h.time())+h.record(h.time()))
	h.run(h.cached, historyTable)
	h.run(h.cached, "set winnow.time.infer=false")
	h.run(h.plain, "set winnow.time.infer=false")
	return h
}

func TestSharedIndexHistories(t *testing.T) {
	var skipped int64
	for seed := range scaletest.Count(t, 8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			h := newHistory(t, seed)
			steps := []func(){h.put, h.put, h.put, h.put, h.remove, h.analyze, h.analyze, h.damage}
			for range 20 {
				steps[h.rnd.IntN(len(steps))]()
				skipped += h.skipped(h.query())
			}
		})
	}
	if t.Logf("%d files were skipped", skipped); skipped == 0 {
		t.Error("the index was never used")
	}
}
