// Command winnow-torture runs proofs of what winnow promises. It starts an engine or a whole cluster in this process, injects faults by a plan that
// depends on a seed, and compares the results with results that were computed without winnow. It prints one line of JSON per proof. It is not part
// of the packages.
//
// Read proofs first.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// proof checks one promise seeds times, beginning with seed first.
type proof struct {
	name string
	says string
	run  func(out *fence, dir string, first, seeds uint64) result
}

var proofs = []proof{
	{"P1", "one answer, whatever the workers, splits, batches and memory", oneAnswer},
	{"P2", "no byte lost or read twice at a split, a line end, a header, a gzip member", everySplit},
	{"P3", "a worker killed at any moment costs no row; the control without retries must fail", killed},
	{"P14", "a read of S3 that breaks goes on where it broke; the control reads as it comes and must fail", brokenReads},
	{"P15", "an object that is replaced while it is read is never mixed; the control asks for no version and must", replaced},
	{"P19", "of queries that end early by LIMIT, error, close or cancel, nothing stays open", nothingStays},
	{"P27", "slow and lost clients keep little, leave the others their turn, and no work of theirs goes on", slowClients},
	{"P28", "a cancelled query stops, and nothing of it is left", cancelled},
	{"P34", "bytes of any kind on any port: the process lives and does its work", hostileBytes},
	{"P36", "no statement, however broken, ends in a panic", brokenStatements},
	{"P37", "each value and record that could not be read is counted", defectsCounted},
	{"P38", "writers killed at any step: no write is torn, lost or left over; each rule of commit left out must show", killedWriters},
	{"P39", "reports of 60 days whose processes are killed: each planned run has its rows once", reportsOnce},
	{"history", "random histories of all statements that change tables or files leave the rows of a model; each defence left out must show", randomHistories},
	{"caches", "random queries, changes of files, tables and rules, damage and kills: caches change no result; stale versions must show", cachesUnseen},
	{"points", "each named fault point fails at its n-th call, once and for ever: never a wrong answer", faultPoints},
}

// prove runs the proof in dir, cut off from all other machines.
func (p proof) prove(dir string, first, seeds uint64) result {
	out := &fence{}
	r := p.run(out, dir, first, seeds)
	r.Proof, r.Outside = p.name, out.refused.Load()
	r.done()
	return r
}

// result counts the outcomes of a proof. Wrong: the rows differ from the reference. Failed: there was an error where a result was promised. Hung:
// an operation exceeded its deadline, or left something behind.
type result struct {
	Proof   string `json:"p"`
	Runs    int    `json:"runs"`
	Wrong   int    `json:"wrong"`
	Failed  int    `json:"failed"`
	Hung    int    `json:"hung"`
	Skipped int    `json:"skipped"`
	P95     int64  `json:"p95_ms"`
	// Outside is how often the product tried to reach another machine.
	Outside int64 `json:"outside"`
	// Control is the percentage of runs that failed without the defence; nil if there were no such runs.
	Control  *int `json:"control_percent,omitempty"`
	controls int  // those runs
	// Counts says how often each kind of step has succeeded, if the proof has kinds.
	Counts map[string]int `json:"counts,omitempty"`

	took     []time.Duration
	messages []string
}

// say stores the first few messages for standard error.
func (r *result) say(format string, args ...any) {
	if len(r.messages) < 20 {
		r.messages = append(r.messages, fmt.Sprintf(format, args...))
	}
}

// control notes how many of the runs with the defence off were hurt.
func (r *result) control(hurt, runs int) {
	percent := 0
	if runs > 0 {
		percent = 100 * hurt / runs
	}
	r.Control, r.controls = &percent, runs
}

// A control is valid if at least this part of its runs, in percent, fails. With few runs, the limit is lower.
const (
	hurtPercent = 95
	fewRuns     = 100
	hurtOfFew   = 75
)

// controlled reports whether the fault was one: without the defence it hurts.
func (r *result) controlled() bool {
	return r.Control == nil || *r.Control >= hurtPercent || r.controls < fewRuns && *r.Control >= hurtOfFew
}

func (r *result) done() {
	slices.Sort(r.took)
	if n := len(r.took); n > 0 {
		r.P95 = r.took[n*95/100].Milliseconds()
	}
}

// holds reports whether the promise was kept, no other machine was tried, and the fault was one where there is a control.
func (r *result) holds() bool {
	return r.Runs > 0 && r.Wrong+r.Failed+r.Hung == 0 && r.Outside == 0 && r.controlled()
}

func main() {
	obey()
	carryOutReports()
	names := flag.String("p", "", "the proofs to run, separated by commas (default: all)")
	first := flag.Uint64("seed", 1, "the first seed")
	seeds := flag.Uint64("seeds", 20, "how many")
	flag.Parse()
	ok := true
	for _, p := range proofs {
		if *names != "" && !slices.Contains(strings.Split(*names, ","), p.name) {
			continue
		}
		dir, err := os.MkdirTemp("", "winnow-torture-*")
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
		r := p.prove(dir, *first, *seeds)
		if err := os.RemoveAll(dir); err != nil {
			fmt.Fprintln(os.Stderr, err)
		}
		for _, m := range r.messages {
			fmt.Fprintln(os.Stderr, p.name+":", m)
		}
		line, err := json.Marshal(r)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
		fmt.Println(string(line))
		ok = ok && r.holds()
	}
	if !ok {
		os.Exit(1)
	}
}
