package enginetest_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/servicepb"
)

// The law: equal questions cost the same. Each spelling of a random question must give the rows of a run without
// spellingRules, on one node and on a cluster, and nearly all may cost at most twice as much as the cheapest.
// go test -v prints the costly ones.

const (
	lawDays   = 24   // of a log; they include the end of a month and a change of Europe's clocks
	flowCount = 1500 // enough pairs for the optimizer to care
)

func lawDay(n int) time.Time { return time.Date(2024, 3, 18+n, 0, 0, 0, 0, time.UTC) }

// A lawWorld is one node and a cluster over the same files.
type lawWorld struct {
	t             *testing.T
	r             *rand.Rand
	node, cluster *coord.Conn
	scanned       *scannedArchive // the files that node opens
}

func newLawWorld(t *testing.T, r *rand.Rand, a *archive) *lawWorld {
	w := &lawWorld{t: t, r: r}
	w.node, w.scanned = watchScans(t, a)
	w.cluster = connectToCluster(t, a)
	w.run(nil, "set winnow.cache=false; set hive.query.results.cache.nontransactional.tables.enabled=false")
	w.run(nil, "set mapreduce.input.fileinputformat.input.dir.recursive=true") // the defaults of the dialects differ
	return w
}

// connectToCluster returns a connection to a coordinator that reaches its two workers by gRPC.
func connectToCluster(t *testing.T, a *archive) *coord.Conn {
	start := func(name string) (*worker.Peers, member.Worker) {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		base := a.serve(t, instance.Cluster{}).Base
		peers := worker.NewPeers(base.Machine, func(context.Context, string) error { return nil })
		service := grpc.NewServer(grpc.WaitForHandlers(true))
		servicepb.RegisterWorkerServiceServer(service, worker.NewServer(base, name, "test", 2, peers))
		servicepb.RegisterExchangeServiceServer(service, peers.Exchange)
		go service.Serve(listener)
		t.Cleanup(func() {
			peers.Close()
			service.Stop()
		})
		return peers, member.Worker{Name: name, Address: listener.Addr().String(), Slots: 2}
	}
	peers, coordinator := start("coordinator")
	_, first := start("first")
	_, second := start("second")
	remote := dispatch.NewRemote(coordinator.Address, peers)
	return enginetest.ConnectTo(t, a.serve(t, instance.Cluster{Remote: remote, Members: member.Fixed{first, second}}))
}

// run expands a script and runs it on both engines, beginning in Hive's dialect.
func (w *lawWorld) run(g grammar, script string) {
	for sql := range strings.SplitSeq("set winnow.dialect=hive;"+g.spell(w.r, "hive", script), ";") {
		enginetest.SortedRows(w.t, w.node, sql)
		enginetest.SortedRows(w.t, w.cluster, sql)
	}
}

// filesOpened returns the number of log files that were scanned since the last call.
func (w *lawWorld) filesOpened() int {
	return len(slices.DeleteFunc(w.scanned.takePaths(), func(p string) bool { return !strings.HasSuffix(p, ".json") }))
}

var pairsInPlan = regexp.MustCompile(`, pairs (\d+)\)`)

func (w *lawWorld) pairsTested(sql string) (pairs int) {
	plan := enginetest.SortedRows(w.t, w.node, "explain analyze "+sql)
	for _, match := range pairsInPlan.FindAllStringSubmatch(plan, -1) {
		n, err := strconv.Atoi(match[1])
		if err != nil {
			w.t.Fatal(err)
		}
		pairs += n
	}
	return pairs
}

type measuredSpelling struct {
	text, rows string
	cost       int
}

// ask writes a question in each of its shapes and checks the rows. It calls cost right after the run on one node.
func (w *lawWorld) ask(question grammar, cost func(sql string) int) (spellings []measuredSpelling) {
	for i, shape := range question["QUERY"] {
		dialect := oneOf(w.r, "hive", "athena")
		sql := question.spell(w.r, dialect, shape)
		if sql == "" {
			continue
		}
		s := measuredSpelling{text: fmt.Sprintf("%s, shape %d, %s: %s", question["ask"][0], i+1, dialect, sql)}
		w.run(nil, "set winnow.dialect="+dialect)
		enginetest.SortedRows(w.t, w.node, "set winnow.rules.off="+spellingRules)
		s.rows = enginetest.SortedRows(w.t, w.node, sql)
		enginetest.SortedRows(w.t, w.node, "reset winnow.rules.off")
		w.scanned.takePaths()
		for where, conn := range map[string]*coord.Conn{"one node": w.node, "a cluster": w.cluster} {
			if got, _, err := enginetest.Rows(conn, sql); err != nil || enginetest.Sort(got) != s.rows {
				w.t.Errorf("%s\non %s, with the error %v:\n%swithout the rules:\n%s", s.text, where, err, got, s.rows)
			}
		}
		s.cost = cost(sql)
		spellings = append(spellings, s)
		// An input of one row counts as a written condition, to which a slack or a guess applies.
		mayMissLateRows := question["EXACT"] != nil
		if first := spellings[0]; s.rows != first.rows && !mayMissLateRows {
			w.t.Errorf("two spellings differ:\n%s\n%s%s\n%s", first.text, first.rows, s.text, s.rows)
		}
	}
	return spellings
}

// A costTally counts the spellings that cost at most twice the cheapest way.
type costTally struct{ cheap, all int }

func (c *costTally) add(t *testing.T, spellings []measuredSpelling, cheapest int) {
	for _, s := range spellings {
		c.all++
		if s.cost <= 2*cheapest {
			c.cheap++
		} else {
			t.Logf("costs %d instead of %d: %s", s.cost, cheapest, s.text)
		}
	}
}

func (c *costTally) require(t *testing.T, what string) {
	percent := 100 * float64(c.cheap) / float64(c.all)
	t.Logf("%s: %d of %d spellings (%.1f %%) cost at most twice the cheapest", what, c.cheap, c.all, percent)
	if c.all == 0 || percent < 95 {
		t.Errorf("%s: want at least 95 %%", what)
	}
}

func leastCost(spellings []measuredSpelling) int {
	return slices.MinFunc(spellings, func(a, b measuredSpelling) int { return a.cost - b.cost }).cost
}

// dailyFiles returns the files of a log. One day is empty, some have a row that is three days late, and there may be
// a file without a day.
func dailyFiles(r *rand.Rand, log grammar) (files []archived) {
	root, folder, names := "s3://b/"+log["NAME"][0]+"/", log["FOLDER"][0], strings.Fields(log["FILES"][0])
	emptyDay := oneOf(r, 0, r.IntN(lawDays))
	for day := range lawDays {
		hasLateRow := day%6 == 2 || day%6 == 3 // between the days from which a guess infers the slack
		texts := make([]string, len(names))
		for hour := 0; hour < 24 && day != emptyDay; hour++ {
			at := lawDay(day).Add(time.Duration(60*hour+r.IntN(2)*59) * time.Minute)
			if hour == 12 && hasLateRow {
				at = at.AddDate(0, 0, -3)
			}
			row := fmt.Sprintf(`{"v":%d,"ts":%q,"secs":%d}`, 24*day+hour, at.Format(time.DateTime), at.Unix())
			texts[hour*len(names)/24] += row + "\n"
		}
		for i, name := range names {
			files = append(files, archived{root + lawDay(day).Format(folder) + "/" + name + ".json", texts[i]})
		}
	}
	if strings.HasPrefix(folder, "dt=") && r.IntN(2) == 0 {
		files = append(files, archived{root + "dt=__HIVE_DEFAULT_PARTITION__/a.json", `{"v":9999}` + "\n"})
	}
	return files
}

// wantedDays draws the periods of question n. It returns their file, and the names by which the grammar writes them.
// A name is missing if its form cannot express the periods, as a sequence cannot have a gap.
func wantedDays(r *rand.Rand, n int) (archived, grammar) {
	const null = -99
	literal := func(day int) string {
		if day == null {
			return "cast(null as date)"
		}
		return lawDay(day).Format("date '2006-01-02'")
	}
	first, length := r.IntN(lawDays+2)-2, r.IntN(3)
	far := (first + 4 + r.IntN(lawDays-8)) % lawDays
	from := func(day int) [2]int { return [2]int{day, day + length} }
	g := grammar{"N": {strconv.Itoa(n)}, "LENGTH": {strconv.Itoa(length)}}
	var periods [][2]int
	switch oneOf(r, "run", "run", "run", "run", "apart", "apart", "apart", "untidy", "untidy", "none") {
	case "run":
		for i := range 1 + r.IntN(4) {
			periods = append(periods, from(first+i))
		}
		g["FIRST"] = []string{literal(first)}
		g["LAST"] = []string{literal(first + len(periods) - 1)}
	case "apart":
		periods = [][2]int{from(far), from(first)}
		g["DAYS"] = []string{literal(far) + ", " + literal(first)}
	case "untidy":
		odd := oneOf(r, [2]int{far, null}, [2]int{null, far}, [2]int{far, far - 2})
		periods = [][2]int{from(first), {null, null}, odd, from(first)}
	}
	file := archived{path: fmt.Sprintf("s3://b/wanted/%d/a", n)}
	asFields := strings.NewReplacer(literal(null), `\N`, "date ", "", "'", "")
	var values, selects []string
	for _, p := range periods {
		lo, hi := literal(p[0]), literal(p[1])
		file.text += asFields.Replace(fmt.Sprintf("%d\x01%s\x01%s\n", n, lo, hi))
		values = append(values, "("+lo+", "+hi+")")
		selects = append(selects, "select "+lo+" lo, "+hi+" hi")
		g["lo"] = append(g["lo"], lo)
		g["hi"] = append(g["hi"], hi)
	}
	if periods != nil {
		g["VALUES"] = []string{strings.Join(values, ", ")}
		g["SELECTS"] = []string{strings.Join(selects, " union all ")}
	}
	return file, g
}

// filesByHand returns the number of files that a scan opens if the periods of a question are written as constants.
func (w *lawWorld) filesByHand(question grammar) int {
	match, where := question.spell(w.r, "hive", "$MATCH"), "false"
	for i, lo := range question["lo"] {
		where += " or " + strings.NewReplacer("lo", lo, "hi", question["hi"][i]).Replace(match)
	}
	w.run(question, "select sum(v) from $LOG where "+where)
	return w.filesOpened()
}

// requireLateRows shows that a derived condition would lose rows of the log if it used the slack or a guess.
func (w *lawWorld) requireLateRows(log grammar) {
	count := func(from string) string {
		sql := "select count(*) from " + from + " where $KEY in (date '2024-03-23', date '2024-03-29')"
		return enginetest.SortedRows(w.t, w.node, log.spell(w.r, "hive", sql))
	}
	if count("$LOG") == count("$EXACT") {
		w.t.Errorf("a written condition misses no late row of %s", log["NAME"])
	}
}

// Each seed asks 25 questions.
func TestRandomQueriesOpenTheSameFiles(t *testing.T) {
	all := readGrammars(t)
	var prunable costTally
	unprunable := 0
	for seed := range scaletest.Count(t, uint64(1)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 1))
			calendar := archived{path: "s3://b/calendar/a"}
			for day := -20; day < lawDays+20; day++ {
				calendar.text += lawDay(day).Format("2006-01-02\n")
			}
			a := &archive{files: []archived{calendar}}
			var logs, questions []grammar
			for _, log := range all.ofKind("log") {
				log = all["common"].with(all["days"], log, grammar{"NAME": log["log"]})
				logs = append(logs, log)
				a.files = append(a.files, dailyFiles(r, log)...)
			}
			for len(questions) < 25 {
				file, days := wantedDays(r, len(questions))
				q := oneOf(r, logs...).with(days, oneOf(r, all.ofKind("match")...), oneOf(r, all.ofKind("ask")...))
				if q.spell(r, "hive", "$QUERY") != "" {
					a.files = append(a.files, file)
					questions = append(questions, q)
				}
			}
			w := newLawWorld(t, r, a)
			w.run(all["days"], "$TABLES")
			for _, log := range logs {
				w.run(log, "$SETUP")
				if log["EXACT"] != nil {
					w.requireLateRows(log)
				}
			}
			for _, q := range questions {
				zone := oneOf(r, "UTC", "Europe/Berlin", "America/Los_Angeles", "Asia/Kolkata")
				w.run(q, fmt.Sprintf("$TABLE; set time zone '%s'; set winnow.cache=%t", zone, q["ANALYZE"] != nil))
				if q["ANALYZE"] != nil {
					w.run(q, "$ANALYZE")
				}
				q["ask"] = []string{fmt.Sprintf("%s, %s, %s", zone, q["VALUES"], q["ask"][0])}
				spellings := w.ask(q, func(string) int { return w.filesOpened() })
				if q["WHOLE"] != nil || q["EXACT"] != nil { // only a scan of all files is exact
					unprunable += len(spellings)
				} else {
					prunable.add(t, spellings, min(leastCost(spellings), w.filesByHand(q)))
				}
			}
		})
	}
	t.Logf("%d further spellings may open all files", unprunable)
	prunable.require(t, "files opened")
}

// flowsAndLists returns a log and a list that match rarely, by word, network, time and number. Both have NULLs.
func flowsAndLists(r *rand.Rand) *archive {
	moment := func() string {
		return lawDay(0).Add(time.Duration(r.IntN(6000)) * 30 * time.Second).Format(time.DateTime)
	}
	flows, lists := "9999\x01\\N\x01\\N\x01\\N\n", "9999\x01\\N\x01\\N\x01\\N\x01\\N\n"
	for v := range flowCount {
		flows += fmt.Sprintf("%d\x01/word%d/word%d/\x0110.0.%d.%d\x01%s\n",
			v, r.IntN(400), r.IntN(400), r.IntN(256), oneOf(r, 0, 7, 255), moment())
	}
	for i := range 120 {
		id := r.IntN(flowCount)
		lists += fmt.Sprintf("%d\x01/word%d/\x0110.0.%d.0/24\x01%s\x01%d\x02%d\x02%s\n",
			i, r.IntN(400), r.IntN(256), moment(), id, id+r.IntN(2), oneOf(r, `\N`, "-1"))
	}
	return &archive{files: []archived{{"s3://b/flows/a", flows}, {"s3://b/lists/a", lists}}}
}

// Each seed asks two questions for each kind of lookup.
func TestRandomQueriesTestTheSamePairs(t *testing.T) {
	all := readGrammars(t)
	var tally costTally
	for seed := range scaletest.Count(t, uint64(1)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 2))
			w := newLawWorld(t, r, flowsAndLists(r))
			w.run(all["lists"], "$TABLES")
			if w.pairsTested("select count(*) from lists a join lists b on hash(a.lo, b.lo) = 0") == 0 {
				t.Error("EXPLAIN ANALYZE shows no pairs")
			}
			for _, lookup := range all.ofKind("lookup") {
				log := all["common"].with(all["lists"], lookup, grammar{"NAME": {"by_" + lookup["lookup"][0]}})
				w.run(log, "$SETUP")
				for range 2 {
					spellings := w.ask(log.with(oneOf(r, all.ofKind("ask")...)), w.pairsTested)
					if spellings != nil {
						// Some shapes have a further join, with a pair for each row. That is as cheap as the scan.
						tally.add(t, spellings, max(leastCost(spellings), flowCount))
					}
				}
			}
		})
	}
	tally.require(t, "pairs tested")
}
