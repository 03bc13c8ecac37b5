package querytest

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors/stores/s3"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// rangedTable is a table in a bucket whose key ranges have two or three objects, so that most changes are on a border.
type rangedTable struct {
	*rig
	rnd      *rand.Rand
	bucket   *s3test.Server
	layout   archiveLayout
	columns  int          // that were added
	isStrict bool         // the next searches run in strict mode
	ranged   atomic.Int64 // listings of the table's folder that start at a key
	slowed   atomic.Int64 // the next requests to refuse
}

type archiveLayout struct{ folder, definition string }

var archiveLayouts = []archiveLayout{
	{"day=2024-03-%02d", "partitioned by (day string) stored as jsonfile location 's3://b/logs'"},
	{"2024/03/%02d", `stored as jsonfile location 's3://b/logs'
		tblproperties ('winnow.time.column'='ts', 'winnow.time.slack'='1d', 'winnow.layout'='{yyyy}/{MM}/{dd}')`},
	{"a/2024-03-%02d", `partitioned by (account string, day string) stored as jsonfile location 's3://b/logs'
		tblproperties ('projection.enabled'='true', 'projection.account.type'='enum', 'projection.account.values'='a,a-b',
		'projection.day.type'='date', 'projection.day.format'='yyyy-MM-dd', 'projection.day.range'='2024-03-01,2024-03-09',
		'storage.location.template'='s3://b/logs/${account}/${day}')`},
}

const (
	archiveFiles, archiveIDs = 80, 50 // a page of 64 keys shows that the server sorts
	analyzeArchive           = "analyze table logs compute statistics for columns `$raw`"
)

func withBucket(rangeObjects int) func(*coord.Config) {
	return func(cfg *coord.Config) {
		cfg.Set.Stores["s3"] = s3.New(s3.Config{}, cfg.Machine)
		cfg.Index, cfg.Splits = "s3://b/index", splits.DefaultConfig
		cfg.Splits.RangeObjects = rangeObjects
	}
}

func newRangedTable(t *testing.T, seed int) *rangedTable {
	a := &rangedTable{rnd: rand.New(rand.NewPCG(uint64(seed), 4)), bucket: enginetest.StartBucket(t)}
	a.layout, a.bucket.PageSize = pick(a.rnd, archiveLayouts...), pick(a.rnd, 7, 65, 1000, 1000)
	if goesByFolders := a.rnd.IntN(5) == 0; goesByFolders {
		a.bucket.Order = func(key string) string { return strings.ReplaceAll(key, "/", "\x00") }
	}
	a.bucket.Before(a.before)
	changes := []func(*coord.Config){withBucket(2 + a.rnd.IntN(2))}
	if seed%4 > 0 {
		changes = append(changes, withoutDiskCache)
	}
	a.rig = newRig(t, changes...)
	for range archiveFiles {
		a.add()
	}
	a.create(a.rig)
	a.analyze()
	return a
}

func (a *rangedTable) create(r *rig) {
	r.run(r.cached, "create external table logs (ts timestamp, id string, n int, msg string) "+a.layout.definition)
}

func (a *rangedTable) before(w http.ResponseWriter, r *http.Request) bool {
	q := r.URL.Query()
	if q.Get("prefix") != "logs/" || !q.Has("start-after") {
		return false
	}
	if a.slowed.Add(-1) >= 0 {
		s3test.Fail(w, http.StatusServiceUnavailable, "SlowDown")
		return true
	}
	if a.bucket.PageSize > archiveFiles {
		a.ranged.Add(1)
	}
	return false
}

func (a *rangedTable) id() string { return fmt.Sprintf("id%02d", a.rnd.IntN(archiveIDs)) }

func (a *rangedTable) record(day int) string {
	return fmt.Sprintf(`{"ts":"2024-03-%02d 0%d:00:00","id":"%s","n":%d,"msg":"from m%s","c1":"%s"}`+"\n",
		day, a.rnd.IntN(9), a.id(), a.rnd.IntN(99), a.id(), a.id())
}

func (a *rangedTable) putIn(day int, name, text string) {
	folder := fmt.Sprintf(a.layout.folder, day)
	if hasAccounts := strings.HasPrefix(folder, "a/"); hasAccounts {
		folder = pick(a.rnd, "a", "a-b") + folder[1:]
	}
	a.bucket.Put("logs/"+folder+"/"+name, []byte(text))
}

func (a *rangedTable) name() string {
	return fmt.Sprintf("%c%c.json", 'a'+a.rnd.IntN(26), 'a'+a.rnd.IntN(26))
}

func (a *rangedTable) add() {
	day := 2 + a.rnd.IntN(7)
	a.putIn(day, a.name(), a.record(day))
}

func (a *rangedTable) addAtEnd() {
	day := pick(a.rnd, 1, 9)
	a.putIn(day, a.name(), a.record(day))
}

func (a *rangedTable) addLate() { a.putIn(5, a.name(), a.record(4)) }

func (a *rangedTable) addFlawed() {
	text := pick(a.rnd, `{"id":"`+a.id()+`","n":"many"}`, "no JSON", "")
	a.putIn(2+a.rnd.IntN(7), a.name(), text)
}

func (a *rangedTable) addUnreadable() {
	a.putIn(2+a.rnd.IntN(7), a.name()+".gz", "\x1f\x8b\x08 no gzip")
}

// anyKey returns a key with the given prefix, or "".
func (a *rangedTable) anyKey(prefix string) string {
	keys := slices.DeleteFunc(a.bucket.Keys(), func(key string) bool { return !strings.HasPrefix(key, prefix) })
	if len(keys) == 0 {
		return ""
	}
	return pick(a.rnd, keys...)
}

func (a *rangedTable) delete(key string) {
	a.bucket.Answer(httptest.NewRecorder(), httptest.NewRequest(http.MethodDelete, "/b/"+key, nil))
}

func (a *rangedTable) remove() { a.delete(a.anyKey("logs/")) }

func (a *rangedTable) replace() {
	if key := a.anyKey("logs/"); strings.HasSuffix(key, ".json") {
		day := int(path.Dir(key)[len(path.Dir(key))-1] - '0')
		a.bucket.Put(key, []byte(a.record(day)))
	}
}

func (a *rangedTable) addTwin() {
	if key := a.anyKey("logs/"); strings.HasSuffix(key, ".json") {
		a.bucket.Put(key+".gz", []byte(gzipped(string(a.bucket.Object(key)))))
	}
}

func (a *rangedTable) freeze() { a.bucket.Archive(a.anyKey("logs/"), "GLACIER", a.rnd.IntN(2) == 0) }

func (a *rangedTable) addColumn() {
	a.columns++
	a.run(a.cached, fmt.Sprintf("alter table logs add columns (c%d string)", a.columns))
}

func (a *rangedTable) damage() {
	key := a.anyKey("index/" + pick(a.rnd, "", "_winnow-index/_2_", "_winnow-index/_3_"))
	data := slices.Clone(a.bucket.Object(key))
	if len(data) == 0 || a.rnd.IntN(2) == 0 {
		a.delete(key)
		return
	}
	data[a.rnd.IntN(len(data))] ^= 1 << a.rnd.IntN(8)
	a.bucket.Put(key, data)
}

func (a *rangedTable) slowDown() { a.slowed.Store(2) }

// analyze may fail, as for an unreadable file. Queries must be right all the same.
func (a *rangedTable) analyze() {
	sql := pick(a.rnd, analyzeArchive, analyzeArchive, analyzeArchive+", id", "analyze logs", "analyze 's3://b/logs'")
	if _, _, err := enginetest.Rows(a.cached, sql); err != nil && diag.KindOf(err) != diag.BadFile {
		a.Log(err)
	}
}

// write lets another warehouse write to the table, and searches before each of its changes to the bucket.
func (a *rangedTable) write() {
	if !strings.HasPrefix(a.layout.folder, "day=") {
		return
	}
	other, day := a.elsewhere(withBucket(2)), fmt.Sprintf("partition (day='2024-03-0%d')", 2+a.rnd.IntN(7))
	a.create(other)
	other.run(other.cached, "set winnow.force.overwrite=true")
	id, verb := a.id(), pick(a.rnd, "into", "overwrite")
	var mu sync.Mutex // no other change may come between the two runs of a search
	a.bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet || r.Method == http.MethodHead {
			return false
		}
		mu.Lock()
		defer mu.Unlock()
		if a.rnd.IntN(3) == 0 {
			a.compare("ann", "select n from logs where id in ('"+id+"', '"+a.id()+"')")
		}
		a.bucket.Answer(w, r)
		return true
	})
	sql := fmt.Sprintf("insert %s table logs %s values (null, '%s', 1, 'written')", verb, day, id)
	if _, _, err := enginetest.Rows(other.cached, sql); err != nil {
		a.Log(err)
	}
	other.coord.Trash().Background.Stop()
	a.bucket.Before(a.before)
}

func (a *rangedTable) query() string {
	id := a.id()
	conditions := []string{
		"id = '" + id + "'", "id = '" + id + "'", "id in ('" + id + "', 'absent')", grep(true, "m"+id),
		"id = '" + id + "' or n = 7", "id = '" + id + "' and ts >= '2024-03-05'", "id = '" + id + "' and n > 50",
		"id = '" + id + "' or msg = 'from m" + a.id() + "'", "id != '" + id + "'", "ts < '2024-03-03'",
	}
	if a.columns > 0 {
		conditions = append(conditions, "c1 = '"+id+"'")
	}
	where := " from " + pick(a.rnd, "logs", "logs", "logs", "'s3://b/logs'") + " where " + pick(a.rnd, conditions...)
	return pick(a.rnd, "select id, n"+where, "select count(*)"+where, "select ts, n"+where+" order by ts desc, n limit 2",
		"select to_date(ts), count(*) from logs group by 1")
}

// answer returns the sorted rows of a query, or that it has failed.
func answer(conn *coord.Conn, sql string) (rows string, err error) {
	rows, _, err = enginetest.Rows(conn, sql)
	return enginetest.Sort(rows), err
}

func (a *rangedTable) connect(user string, usesIndex bool) *coord.Conn {
	conn := a.coord.Connect(user)
	for key, value := range map[string]bool{"cache": usesIndex, "strict": a.isStrict, "time.infer": false} {
		if _, err := answer(conn, fmt.Sprint("set winnow.", key, "=", value)); err != nil {
			a.Error(err)
		}
	}
	return conn
}

// compare checks a query against a scan without the index. If that scan fails on a file that the index rules out, the
// query may succeed, except in strict mode.
func (a *rangedTable) compare(user, sql string) {
	got, failed := answer(a.connect(user, true), sql)
	want, plainFailed := answer(a.connect("ann", false), sql)
	// A LIMIT reads files in batches, whose sizes decide whether it meets an unreadable file that it does not need.
	readsFurther := strings.Contains(sql, " limit ") && diag.KindOf(failed) == diag.BadFile
	differs := plainFailed == nil && !readsFurther && (got != want || failed != nil)
	asksAllTimes := !strings.Contains(sql, "ts")
	hasFault := plainFailed != nil && diag.KindOf(plainFailed) != diag.Denied // being archived is no fault
	if hidesFault := a.isStrict && asksAllTimes && hasFault && failed == nil; differs || hidesFault {
		a.Errorf("%s\ngot %q, %v\nwant %q, %v", sql, got, failed, want, plainFailed)
	}
}

// search runs queries of several users at once.
func (a *rangedTable) search() {
	var all sync.WaitGroup
	a.isStrict = a.rnd.IntN(4) == 0
	sql := a.query()
	for _, user := range []string{"ann", "bob", "cy"}[:pick(a.rnd, 1, 1, 3)] {
		own := pick(a.rnd, sql, a.query())
		all.Go(func() { a.compare(user, own) })
	}
	all.Wait()
}

func TestKeyRangeHistories(t *testing.T) {
	var ranged int64
	for seed := range scaletest.Count(t, 6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			a := newRangedTable(t, seed)
			usual := []func(){a.add, a.add, a.addAtEnd, a.addLate, a.replace, a.remove, a.analyze, a.analyze, a.analyze}
			rare := []func(){
				a.addFlawed, a.addUnreadable, a.addTwin, a.freeze, a.addColumn, a.damage, a.damage, a.slowDown, a.write,
			}
			for range 8 {
				pick(a.rnd, pick(a.rnd, usual, usual, rare)...)()
				before := a.ranged.Load()
				a.search()
				ranged += a.ranged.Load() - before
			}
		})
	}
	if t.Logf("searches have listed %d ranges", ranged); ranged == 0 {
		t.Error("the key ranges were never used")
	}
}
