package shell

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/files/estimator"
	"github.com/winnowdb/winnow/exec/output/render"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// price is a scan estimate: the amount of data that a statement would read.
type price struct {
	scans, partitions, files, bytes int64
	requests                        int64 // to an object store
	total                           int64 // partitions that the tables have
	unknown                         bool  // the total number of partitions is unknown
}

// priced remembers the last statement whose scan was estimated, and the last statement that the user confirmed.
type priced struct {
	sql     string
	price   price
	allowed string
}

// readLine matches a line of EXPLAIN output that describes a table scan.
var readLine = lazyregexp.New(`^read \S.*: partitions (\d+)/(\d+|\?), files (\d+), bytes (\d+)(?:, requests (\d+))?$`)

// hasPrice reports whether sql begins like a statement that EXPLAIN accepts and that reads tables.
func hasPrice(sql string) bool {
	word, _, _ := strings.Cut(strings.ToLower(strings.TrimLeft(sql, "( \t\r\n")), " ")
	word, _, _ = strings.Cut(word, "\n")
	return word == "select" || word == "with" || word == "from" || word == "insert" || word == "create"
}

// pricer is a Client that computes scan estimates without EXPLAIN.
type pricer interface {
	Price(ctx context.Context, sql string) ([]estimator.Estimate, error)
}

// priceOf returns the scan estimate of sql. ok is false if sql reads nothing or cannot run.
func (s *Shell) priceOf(ctx context.Context, sql string) (price, bool) {
	if !hasPrice(sql) {
		return price{}, false
	}
	var p price
	if c, ok := client.Unguarded(s.direct()).(pricer); ok {
		s.aside.Lock()
		defer s.aside.Unlock()
		reads, err := c.Price(ctx, sql)
		for _, r := range reads {
			p.scans++
			p.partitions, p.files, p.bytes, p.requests = p.partitions+int64(r.Partitions), p.files+int64(r.Files), p.bytes+r.Bytes, p.requests+r.Requests
			p.total, p.unknown = p.total+max(0, int64(r.Total)), p.unknown || r.Total < 0
		}
		return p, err == nil && p.scans > 0
	}
	err := s.each(ctx, "explain "+sql, func(rec arrow.Record) {
		for i := range int(rec.NumRows()) {
			p.add(render.Cells{}.Text(rec.Column(0), i))
		}
	})
	return p, err == nil && p.scans > 0
}

// add adds the scan that a line of EXPLAIN output describes, if any.
func (p *price) add(line string) {
	m := readLine().FindStringSubmatch(line)
	if m == nil {
		return
	}
	number := func(i int) int64 {
		n, _ := strconv.ParseInt(m[i], 10, 64) // digits, or "" for 0
		return n
	}
	p.scans++
	p.partitions, p.files, p.bytes, p.requests = p.partitions+number(1), p.files+number(3), p.bytes+number(4), p.requests+number(5)
	p.total, p.unknown = p.total+number(2), p.unknown || m[2] == "?"
}

// String returns the scan estimate in words, without the expected time.
func (p price) String() string {
	var parts []string
	switch {
	case p.unknown:
		parts = append(parts, render.Thousands(p.partitions)+" partitions")
	case p.total > p.scans: // a table without partitions counts as one
		parts = append(parts, fmt.Sprintf("%s of %s partitions", render.Thousands(p.partitions), render.Thousands(p.total)))
	}
	files := "files"
	if p.files == 1 {
		files = "file"
	}
	parts = append(parts, render.Thousands(p.files)+" "+files, BytesText(p.bytes))
	if p.requests > 0 {
		parts = append(parts, render.Thousands(p.requests)+" requests")
	}
	return strings.Join(parts, ", ")
}

// hint returns the scan estimate for input that has been typed but not yet submitted.
func (s *Shell) hint(ctx context.Context, text string) string {
	list, _ := parse.Split(s.dialect, text)
	if len(list) != 1 {
		return ""
	}
	p, ok := s.priceOf(ctx, list[0])
	if !ok || ctx.Err() != nil {
		return ""
	}
	s.aside.Lock()
	s.priced.sql, s.priced.price = list[0], p
	s.aside.Unlock()
	return "reads " + s.cost(p)
}

// cost formats a scan estimate, with the expected time if the speed has been measured.
func (s *Shell) cost(p price) string {
	if s.speed.rate == 0 {
		return p.String()
	}
	if took := s.speed.takes(p.bytes); took >= time.Second {
		return p.String() + ", about " + took.Round(time.Second).String()
	}
	return p.String() + ", less than 1s"
}

// priceWait is how long a statement waits for its scan estimate before it runs without one. A file listing that takes longer is not repeated.
const priceWait = 5 * time.Second

// agreed reports whether sql should run. If the statement is expected to take a long time, it asks the user for confirmation, unless the user has just
// confirmed the same statement.
func (s *Shell) agreed(ctx context.Context, sql string) bool {
	if s.person == nil || s.opts.Ask == 0 || !isTerminal(s.opts.Err) || s.priced.allowed == sql {
		return true
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	p := s.priced.price
	if s.priced.sql != sql {
		waiting, cancel := context.WithTimeout(ctx, priceWait)
		defer cancel()
		var ok bool
		if p, ok = s.priceOf(waiting, sql); !ok {
			return ctx.Err() == nil // running the statement reports its error
		}
	}
	if s.speed.takes(p.bytes) < s.opts.Ask {
		return true
	}
	key, err := s.person.Ask("this reads "+s.cost(p)+". Run it? [y/N] ", "ny")
	if err != nil || key != 'y' {
		fmt.Fprintln(s.opts.Err, "not run; --ask sets the estimated run time above which the shell asks for confirmation")
		return false
	}
	s.priced.allowed = sql
	return true
}

// speed is the measured read throughput of earlier statements.
type speed struct {
	file string  // where it is stored; "": nowhere
	rate float64 // bytes of files per second; 0: not measured
}

const (
	guessedRate = 200e6    // bytes per second, where nothing has been measured
	leastRead   = 16 << 20 // bytes; a smaller scan measures only the start-up time of a statement
	newShare    = 0.3      // weight of the last statement in the rate
)

// readSpeed loads the previously measured throughput from file. The rate is zero if the file cannot be read.
func readSpeed(file string) speed {
	s := speed{file: file}
	if b, err := os.ReadFile(file); err == nil {
		var kept struct {
			BytesPerSecond float64 `json:"bytes_per_second"`
		}
		if json.Unmarshal(b, &kept) == nil && kept.BytesPerSecond > 0 {
			s.rate = kept.BytesPerSecond
		}
	}
	return s
}

// learn updates the throughput with a new measurement, given as the number of bytes read and the time taken.
func (s *speed) learn(bytes int64, took time.Duration) {
	if bytes < leastRead || took <= 0 {
		return
	}
	rate := float64(bytes) / took.Seconds()
	if s.rate > 0 {
		rate = newShare*rate + (1-newShare)*s.rate
	}
	s.rate = rate
	if s.file == "" || os.MkdirAll(filepath.Dir(s.file), 0o700) != nil {
		return
	}
	// The error is ignored: a lost measurement is simply taken again.
	_ = os.WriteFile(s.file, fmt.Appendf(nil, "{\"bytes_per_second\": %.0f}\n", rate), 0o600)
}

// takes returns the estimated time to read the given number of bytes.
func (s *speed) takes(bytes int64) time.Duration {
	rate := s.rate
	if rate == 0 {
		rate = guessedRate
	}
	return time.Duration(float64(bytes) / rate * float64(time.Second))
}
