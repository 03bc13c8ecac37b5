package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
)

// lax is a catalog that deliberately violates one of the commit rules.
type lax struct {
	catalog.Warehouse
	off int
}

// The commit rules, as described in docs/writes.md.
const (
	numbersRule  = 1 + iota // files of uncommitted writes are invisible
	replacedRule            // replaced files are invisible
	holdRule                // nothing moves under a reader
	commitRule              // all that a statement changes is one commit
)

// allCommitted treats every write as committed.
type allCommitted struct{ catalog.Writes }

func (allCommitted) Lookup(string, string) (catalog.Commit, error) {
	return catalog.Commit{State: catalog.Committed}, nil
}

func (l lax) forget(s *catalog.Snapshot) *catalog.Snapshot {
	if s == nil || s.Files == nil {
		return s
	}
	out, files := *s, *s.Files
	switch l.off {
	case numbersRule:
		files.Writes = allCommitted{files.Writes}
	case replacedRule:
		files.Replaced = nil
	}
	out.Files = &files
	return &out
}

// Load implements catalog.Source.
func (l lax) Load(ctx context.Context) (*catalog.Snapshot, error) {
	s, err := l.Warehouse.Load(ctx)
	return l.forget(s), err
}

// Hold implements catalog.Warehouse.
func (l lax) Hold(ctx context.Context) (*catalog.Snapshot, func(), error) {
	s, release, err := l.Warehouse.Hold(ctx)
	if l.off == holdRule && err == nil {
		release()
		release = func() {}
	}
	return l.forget(s), release, err
}

// HoldFolders implements catalog.Warehouse.
func (l lax) HoldFolders(s *catalog.Snapshot, locations []string) (func(), error) {
	if l.off == holdRule {
		return func() {}, nil
	}
	return l.Warehouse.HoldFolders(s, locations)
}

// Apply implements catalog.Warehouse.
func (l lax) Apply(ctx context.Context, w *catalog.Write, changes ...catalog.Change) error {
	if l.off != commitRule {
		return l.Warehouse.Apply(ctx, w, changes...)
	}
	for _, c := range changes {
		if err := l.Warehouse.Apply(ctx, nil, c); err != nil {
			return err
		}
	}
	return l.Warehouse.Apply(ctx, w)
}

const (
	rowsPerWrite  = 9 // in three partitions
	rowsAfterCut  = 4 // of an insert, after a DELETE that removes one of its files and copies the two others
	writersAtOnce = 3
	slowRead      = 50 * time.Millisecond // before a file is opened
)

// writing holds the state of a killed-writers test: a warehouse that child processes write to until they are killed, and the rows that the warehouse
// must contain.
type writing struct {
	order
	world  *world
	srv    *s3test.Server
	rnd    *rand.Rand
	calls  map[string]int  // most fault points that a kind of statement has had
	logged map[int]bool    // inserts by their number; true: acknowledged
	cut    map[int]bool    // inserts that a DELETE has been run for; true: their rows must be gone
	last   int             // generation of the table that is overwritten
	tables map[string]bool // tables created by the writers: whether each must exist; an unlisted table must not exist
	next   int
	killed int
	wrong  []string

	opened atomic.Int32 // files, by the reader
}

// newWriting sets up the test and creates its tables. scheme selects the store for the database: "s3", "hdfs", or "" for local files.
func newWriting(out *fence, dir, scheme string, seed uint64, off int) (*writing, error) {
	w := &writing{
		order: order{Warehouse: filepath.Join(dir, "wh"), Off: off}, rnd: rand.New(rand.NewPCG(seed, 38)),
		calls: map[string]int{}, logged: map[int]bool{}, cut: map[int]bool{}, tables: map[string]bool{},
	}
	location := ""
	switch scheme {
	case "s3":
		w.srv = s3test.New()
		w.S3, location = w.srv.URL, " location 's3://b/d'"
	case "hdfs":
		w.HDFS, location = filepath.Join(dir, "namenode"), " location 'hdfs://nn/d'"
	}
	var err error
	w.world, err = newWorld(out, dir, settings{warehouse: w.Warehouse, off: off, stores: w.stores(out.machine("")), memory: 64 << 20, fault: func(_ int, point string) error {
		if point != "scan.open" {
			return nil
		}
		w.opened.Add(1)
		if off == holdRule { // what has been listed is replaced meanwhile
			time.Sleep(slowRead)
		}
		return nil
	}})
	if err == nil {
		err = w.world.do("create database d" + location + "; create table d.log (id int, x int) partitioned by (k int); create table d.gen (g int, x int) partitioned by (k int);" +
			fmt.Sprintf("insert into d.gen partition (k) select 0, x, x %% 3 from (select explode(sequence(1, %d)) as x) s", rowsPerWrite))
	}
	return w, err
}

func (w *writing) close() {
	w.world.close()
	if w.srv != nil {
		w.srv.Close()
	}
}

// attempt is one statement that a writer process runs, together with its outcome.
type attempt struct {
	kind, sql string
	id        int
	table     string // that it makes, drops or renames
	to        string
	done      bool // it was acknowledged
	refused   bool // it said that it did nothing
	message   string
}

// draw returns a random statement. No two statements of a round use the same table of w.tables.
func (w *writing) draw(busy map[string]bool) *attempt {
	w.next++
	a := &attempt{id: w.next}
	rows := fmt.Sprintf("select %d, x, x %% 3 as k from (select explode(sequence(1, %d)) as x) s", a.id, rowsPerWrite)
	var free []string
	for t := range w.tables {
		if !busy[t] {
			free = append(free, t)
		}
	}
	slices.Sort(free)
	kinds := []string{"insert", "insert", "overwrite", "overwrite", "create"}
	if w.Off == holdRule { // files are moved away by writers that replace them, and live
		kinds = []string{"overwrite"}
	} else if len(free) > 0 {
		a.table = free[w.rnd.IntN(len(free))]
		kinds = append(kinds, "drop", "rename")
	}
	target := w.insertToCut()
	if target > 0 && w.Off != holdRule {
		kinds = append(kinds, "delete", "delete")
	}
	switch a.kind = kinds[w.rnd.IntN(len(kinds))]; a.kind {
	case "insert":
		a.sql = "insert into d.log partition (k) " + rows
	case "overwrite":
		a.sql = "insert overwrite table d.gen partition (k) " + rows
	case "delete":
		a.id, a.table, w.cut[target] = target, "", false
		a.sql = fmt.Sprintf("delete from d.log where id = %d and x in (1, 2, 3, 4, 7)", target)
	case "create":
		a.table = "c" + strconv.Itoa(a.id)
		a.sql = "create table d." + a.table + " partitioned by (k) as " + strings.Replace(rows, ", x,", " as id, x,", 1)
	case "drop":
		a.sql = "drop table d." + a.table
	case "rename":
		a.to = "c" + strconv.Itoa(a.id)
		a.sql = "alter table d." + a.table + " rename to d." + a.to
	}
	if a.table != "" && a.kind != "insert" && a.kind != "overwrite" {
		busy[a.table] = true
	}
	return a
}

// insertToCut returns the last acknowledged insert that no DELETE has been run for, or 0.
func (w *writing) insertToCut() (last int) {
	for id, acknowledged := range w.logged {
		if _, isTaken := w.cut[id]; acknowledged && !isTaken {
			last = max(last, id)
		}
	}
	return last
}

// run runs the attempt's statement in a separate process. The argument kill is the number of the fault point at which the process is killed, if it gets
// that far.
func (w *writing) run(a *attempt, kill int) error {
	o := w.order
	o.SQL, o.Kill = a.sql, kill
	end, err := o.runApart()
	a.done, a.refused, a.message = end.done, end.refused, end.message
	return err
}

// round runs some writers and readers concurrently, and then checks the result.
func (w *writing) round() error {
	busy := map[string]bool{}
	var all []*attempt
	var kills []int
	for range writersAtOnce {
		a := w.draw(busy)
		kill := 0
		if most := w.calls[a.kind]; most > 0 && w.Off != holdRule {
			kill = 1 + w.rnd.IntN(most+most/8+1)
		}
		all, kills = append(all, a), append(kills, kill)
	}
	errs := make([]error, len(all))
	var writers sync.WaitGroup
	for i, a := range all {
		writers.Add(1)
		go func() { // ends with the process
			defer writers.Done()
			errs[i] = w.run(a, kills[i])
		}()
	}
	ended := make(chan struct{})
	go func() {
		writers.Wait()
		close(ended)
	}()
	for reading := true; reading; {
		select {
		case <-ended:
			reading = false
		default:
			w.readWhole()
		}
	}
	for _, a := range all {
		if !a.done && !a.refused || w.Off == holdRule {
			w.killed++
		}
		if a.refused && !strings.Contains(a.message, "CONFLICT") {
			w.say("%s was refused: %s", a.sql, a.message)
		}
		if n, err := strconv.Atoi(a.message); a.done && err == nil {
			w.calls[a.kind] = max(w.calls[a.kind], n)
		}
	}
	w.look(all)
	return errors.Join(errs...)
}

func (w *writing) say(format string, args ...any) {
	w.wrong = append(w.wrong, fmt.Sprintf(format, args...))
}

// rows returns the rows of a query that must succeed.
func (w *writing) rows(sql string) []string {
	rows, err := w.world.ask(context.Background(), sql)
	if err != nil {
		w.say("%s: %v", sql, err)
	}
	return rows
}

// readWhole checks that each write is either completely visible or not visible at all. It returns the numbers of the visible inserts, and the current
// generation of the table that the writers overwrite.
func (w *writing) readWhole() (inserts map[int]bool, generation int) {
	inserts = map[int]bool{}
	for _, row := range w.rows("select id, count(*), count(distinct x) from d.log group by id") {
		id, n, _ := strings.Cut(row, "|")
		i, err := strconv.Atoi(id)
		if err != nil {
			w.say("insert %s", id)
		}
		mustBeCut, mayBeCut := w.cut[i]
		if mayBeCut && n == fmt.Sprintf("%d|%d", rowsAfterCut, rowsAfterCut) {
			w.cut[i] = true // the rows must not come back
		} else if mustBeCut || n != fmt.Sprintf("%d|%d", rowsPerWrite, rowsPerWrite) {
			w.say("insert %s has %s rows", id, n)
		}
		inserts[i] = true
	}
	var low, high, n int
	w.opened.Store(0)
	for _, row := range w.rows("select min(g), max(g), count(*) from d.gen") {
		if _, err := fmt.Sscanf(row, "%d|%d|%d", &low, &high, &n); err != nil || low != high || n != rowsPerWrite {
			w.say("the overwritten table has generations, first and last, and rows: %s", row)
		}
	}
	const files = 3                                // one for each partition
	if opened := w.opened.Load(); opened > files { // the rows are right all the same, because the query restarts
		w.say("files have moved under a reader, which opened %d", opened)
	}
	return inserts, high
}

// look checks that the contents of the tables are consistent with the responses that the writers of a round received.
func (w *writing) look(all []*attempt) {
	inserts, generation := w.readWhole()
	may, must := map[int]bool{}, false
	for _, a := range all {
		switch a.kind {
		case "insert":
			if a.done && !inserts[a.id] || a.refused && inserts[a.id] {
				w.say("insert %d: acknowledged %t, there %t", a.id, a.done, inserts[a.id])
			}
			w.logged[a.id] = a.done
		case "overwrite":
			if !a.refused {
				may[a.id] = true
			}
			must = must || a.done
		case "delete":
			if wasAnswered := a.done || a.refused; wasAnswered && a.done != w.cut[a.id] {
				w.say("delete from insert %d: acknowledged %t, rows gone %t", a.id, a.done, w.cut[a.id])
			}
			if !w.cut[a.id] {
				delete(w.cut, a.id) // its rows must stay until the next DELETE
			}
		}
	}
	for id, told := range w.logged {
		if told && !inserts[id] {
			w.say("insert %d is lost", id)
		}
	}
	if !may[generation] && (must || generation != w.last) {
		w.say("generation %d after %d, of %v", generation, w.last, may)
	}
	w.last = generation
	w.lookTables(all)
}

// lookTables is like look, but checks which tables exist after statements that create, drop and rename tables.
func (w *writing) lookTables(all []*attempt) {
	there := map[string]bool{}
	for _, t := range w.rows("show tables in d") {
		if t != "log" && t != "gen" {
			there[t] = true
		}
	}
	want := w.tables
	for _, a := range all {
		switch a.kind {
		case "create":
			want[a.table] = a.done || there[a.table] && !a.refused
		case "drop":
			want[a.table] = !a.done && (a.refused || there[a.table])
		case "rename":
			want[a.to] = a.done || there[a.to] && !a.refused
			want[a.table] = !want[a.to]
		}
	}
	for t, is := range want {
		if is != there[t] {
			w.say("table %s: there %t, expected %t", t, there[t], is)
		}
		if !is {
			delete(want, t)
		}
	}
	for t := range there {
		if !want[t] {
			w.say("table %s should not be there", t)
		}
		if n := w.rows("select count(*), count(distinct k) from d." + t); !slices.Equal(n, []string{fmt.Sprintf("%d|3", rowsPerWrite)}) {
			w.say("table %s has %v rows and partitions", t, n)
		}
	}
}

// leftOver empties the trash and reports the remaining files that belong to no table.
func (w *writing) leftOver() error {
	ctx := context.Background()
	if err := w.world.vacuum(ctx); err != nil {
		return err
	}
	used := map[string]bool{}
	for _, t := range w.rows("show tables in d") {
		for _, f := range w.rows("select distinct input__file__name from d." + t) {
			used[f[strings.LastIndexByte(f, '/')+1:]] = true // the names are unique
		}
	}
	var files []string
	for _, top := range []string{w.Warehouse, w.HDFS} {
		if top == "" {
			continue
		}
		if err := filepath.WalkDir(top, func(p string, d os.DirEntry, err error) error {
			if err == nil && !d.IsDir() && !strings.HasPrefix(d.Name(), ".catalog.db") {
				files = append(files, p)
			}
			return err
		}); err != nil {
			return err
		}
	}
	if w.srv != nil {
		for o, err := range w.world.set.Stores["s3"].List(ctx, "s3://b/d/") {
			if err != nil {
				return err
			}
			files = append(files, o.Path)
		}
	}
	for _, f := range files {
		// A writer that meets a killed write during another's clean-up aborts it too, with a marker that stays for good.
		isVoid := strings.HasSuffix(f, string(visibility.Void)+"/")
		if !used[filepath.Base(f)] && !isVoid {
			w.say("%s is left over", f)
		}
	}
	return nil
}

// perLook is the number of rounds between two searches for left-over files.
const perLook = 8

// killWriters runs rounds of writers until the number of killed writers reaches kills. off is the commit rule to disable, or 0 for none. If a rule is
// disabled, killWriters stops at the first wrong result.
func killWriters(out *fence, dir, scheme string, seed uint64, kills, off int) (w *writing, err error) {
	w, err = newWriting(out, dir, scheme, seed, off)
	defer w.close()
	for round := 1; err == nil && w.killed < kills && (off == 0 || len(w.wrong) == 0); round++ {
		if err = w.round(); err == nil && off == 0 && round%perLook == 0 {
			err = w.leftOver()
		}
	}
	if err == nil && off == 0 {
		err = w.leftOver()
	}
	return w, err
}

// controlKills is the maximum number of writers that a control run kills in order to provoke an error while a commit rule is disabled.
const controlKills = 200

// killedWrites kills processes at each step of statements that insert, overwrite, delete rows, create, drop and
// rename. It does so on local files, S3 and HDFS.
// It then disables each commit rule in turn, which must cause a failure.
func killedWrites(out *fence, dir string, first, seeds uint64) (r result) {
	for i, scheme := range []string{"", "s3", "hdfs"} {
		kills := int(seeds)/3 + 1
		w, err := killWriters(out, filepath.Join(dir, "store"+strconv.Itoa(i)), scheme, first+uint64(i), kills, 0)
		if err != nil {
			r.Failed++
			r.say("%s: %v", scheme, err)
		}
		r.Runs += w.killed
		r.Wrong += len(w.wrong)
		for _, text := range w.wrong {
			r.say("%s: %s", scheme, text)
		}
	}
	hurt := 0
	for off := numbersRule; off <= commitRule; off++ {
		w, err := killWriters(out, filepath.Join(dir, "rule"+strconv.Itoa(off)), "", first, controlKills, off)
		if err != nil || len(w.wrong) == 0 {
			r.Failed++
			r.say("without rule %d nothing was wrong after %d kills: %v", off, w.killed, err)
			continue
		}
		hurt++
	}
	r.control(hurt, commitRule)
	return r
}
