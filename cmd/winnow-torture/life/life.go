// Package life generates random steps in the life of a small archive of logs that contain malformed data. A step is a query, or a change to the files,
// tables, access rules or cache. Queries are repeated, so that they hit what earlier ones have cached. The package does not predict results; its caller
// compares two engines instead.
//
// Read Generator first, then Step.
package life

import (
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"strings"
)

// Root is the placeholder for the local folder of the archive in statements and paths.
const Root = "$ROOT"

// Bucket is the S3 bucket that holds the tables that are not stored locally.
const Bucket = "s3://b"

// Admin is the user who owns the tables. No access rule applies to this user.
const Admin = "root"

// Action says what to do in a step.
type Action int

// The actions.
const (
	Ask        Action = iota // run Queries, one after the other
	Kill                     // run Queries in a process that is killed at its fault point number Choice, and then run them again
	KillWriter               // the same, but only the fault points count at which an entry of the cache is half written
	Crowd                    // run each of Queries in its own process, all concurrently
	Execute                  // run the statements in Text as Admin; they may be refused
	SetRules                 // replace the rules file by Text
	Replace                  // put a new file with Data at Path
	Rewrite                  // write Data into the file at Path, and keep its modification time if the size stays
	Rename                   // move the file at Path to Text
	Remove                   // remove the file at Path
	Age                      // give all new files an old modification time

	FlipBits     // in some entries of the cache, drawn by Choice
	Truncate     // some entries
	Swap         // the contents of some entries
	Delete       // some entries
	DeleteFolder // of the cache
	Protect      // make the cache read-only until Repair
	Obstruct     // put a file in the place of the cache's folder until Repair
	Repair       // undo Protect and Obstruct
	Clear        // what "winnow cache clear" does, for the table in Text or for all
)

// Step is one event.
type Step struct {
	Kind    string // one of Kinds; "" for a preparation
	Action  Action
	Queries []Query
	Text    string
	Path    string
	Data    []byte
	Choice  uint64
	Fresh   bool // the file gets the present time, not an old one
	Hurried bool // the next query does not wait until the change of the file has settled
}

// Query is a SQL query together with the user and the session settings to run it with.
type Query struct {
	User     string
	Settings []string // statements
	SQL      string
	Ordered  bool // the order of its rows is defined
	Partial  bool // it has a LIMIT or a join, so timing decides how much it reads
}

// String returns the query as a script.
func (q Query) String() string {
	return fmt.Sprintf("/* as %s */ %s;", q.User, strings.Join(append(q.Settings[:len(q.Settings):len(q.Settings)], q.SQL), "; "))
}

// String returns the step as a line of a script.
func (s Step) String() string {
	switch s.Action {
	case Ask:
		return s.Queries[0].String()
	case Kill, KillWriter, Crowd:
		return fmt.Sprintf("-- %s (%d): %v", s.Kind, s.Choice, s.Queries)
	case Execute:
		return s.Text + ";"
	case Replace, Rewrite:
		return fmt.Sprintf("-- %s %s (fresh %t, %d bytes): %.600q", s.Kind, s.Path, s.Fresh, len(s.Data), s.Text)
	}
	return strings.Join(strings.Fields(fmt.Sprintf("-- %s %s %s", s.Kind, s.Path, s.Text)), " ")
}

// kind is a kind of step, with a weight that determines how often it is chosen.
type kind struct {
	name   string
	weight int
	draw   func(*Generator) Step
}

func kinds() []kind {
	return []kind{
		{"query", 700, (*Generator).ask},
		{"kill", 10, (*Generator).kill},
		{"add large file", 6, (*Generator).killWriter},
		{"crowd", 4, (*Generator).crowd},
		{"replace file", 30, (*Generator).replaceFile},
		{"append to file", 30, (*Generator).appendToFile},
		{"rewrite file", 60, (*Generator).rewriteFile},
		{"add file", 30, (*Generator).addFile},
		{"rename file", 20, (*Generator).renameFile},
		{"remove file", 12, (*Generator).removeFile},
		{"break file", 8, (*Generator).breakFile},
		{"age files", 16, only(Age)},
		{"insert", 12, (*Generator).insert},
		{"insert overwrite", 6, (*Generator).overwrite},
		{"change type", 24, (*Generator).changeType},
		{"swap names", 10, (*Generator).swapNames},
		{"move column", 6, (*Generator).moveColumn},
		{"set property", 50, (*Generator).setProperty},
		{"set location", 6, (*Generator).setLocation},
		{"drop and create", 30, (*Generator).recreate},
		{"analyze", 30, (*Generator).analyze},
		{"rules", 24, (*Generator).rules},
		{"flip bits", 20, only(FlipBits)},
		{"truncate entries", 8, only(Truncate)},
		{"swap entries", 12, only(Swap)},
		{"delete entries", 8, only(Delete)},
		{"delete cache", 3, only(DeleteFolder)},
		{"read-only cache", 3, only(Protect)},
		{"obstructed cache", 3, only(Obstruct)},
		{"clear cache", 5, (*Generator).clear},
	}
}

// Kinds returns the names of all kinds of steps.
func Kinds() (names []string) {
	for _, k := range kinds() {
		names = append(names, k.name)
	}
	return names
}

// Generator generates the random steps for one log archive.
type Generator struct {
	dice
	kinds   []kind
	tables  []*table
	table   *table // that the steps are about at present
	pending []Step // the next steps
	packers map[int]*gzip.Writer
}

const tablesPerArchive = 3

// New returns a generator, and the steps that create its files and tables.
func New(seed uint64) (g *Generator, prepare []Step) {
	g = &Generator{dice: newDice(seed), kinds: kinds(), packers: map[int]*gzip.Writer{}}
	for i := range tablesPerArchive {
		g.table = g.newTable(fmt.Sprint("t", i), seed+uint64(i))
		g.tables = append(g.tables, g.table)
		for _, f := range g.table.files {
			prepare = append(prepare, g.write(Replace, f))
		}
		prepare = append(prepare, g.recreate())
	}
	// The first queries reach all layers of the cache, so that even a short run covers them.
	for _, result := range []string{"count(*)", "count(*)", "count(*)", "max(n)", "min(n)"} {
		q := Query{User: Admin, SQL: fmt.Sprintf("select %s from %s where n > 40", result, g.table.name)}
		g.pending = append(g.pending, Step{Kind: "query", Action: Ask, Queries: []Query{q}})
	}
	return g, append(prepare, g.rules())
}

// Next returns the next step.
func (g *Generator) Next() (s Step) {
	if len(g.pending) > 0 {
		s, g.pending = g.pending[0], g.pending[1:]
		return s
	}
	if g.oneIn(25) {
		g.table = pick(g.dice, g.tables...)
	}
	total := 0
	for _, k := range g.kinds {
		total += k.weight
	}
	n := g.IntN(total)
	for _, k := range g.kinds {
		if n -= k.weight; n < 0 {
			s = k.draw(g)
			s.Kind = k.name
			break
		}
	}
	if s.Path != "" && len(g.pending) == 0 {
		s.Fresh, s.Hurried = g.oneIn(8), g.oneIn(3)
	}
	if s.Action == Protect || s.Action == Obstruct {
		g.follow(3, Step{Kind: "repair cache", Action: Repair})
	}
	if s.Queries != nil || g.oneIn(2) {
		return s
	}
	// A stale entry shows best in a query that has filled the cache just before the change. Plain local files are cached at the second read.
	q := g.ask()
	g.pending = append([]Step{q, s, q}, g.pending...)
	return q
}

// follow schedules the given number of queries as the next steps, followed by s. It is used to undo a change soon if that change prevents most caching.
func (g *Generator) follow(queries int, s Step) {
	for range queries {
		g.pending = append(g.pending, g.ask())
	}
	g.pending = append(g.pending, s)
}

func only(a Action) func(*Generator) Step {
	return func(g *Generator) Step { return Step{Action: a, Choice: g.Uint64()} }
}

func (g *Generator) ask() Step { return Step{Kind: "query", Action: Ask, Queries: []Query{g.query()}} }

func (g *Generator) kill() Step {
	// A new query has entries to write. The second time it also writes those of plain local files.
	q := g.build(g.newRecipe())
	return Step{Action: Kill, Queries: []Query{q, q}, Choice: 1 + g.Uint64N(1+g.Uint64N(120))}
}

// killWriter returns a step that adds a file with a column too large for the write buffer of a cache entry. It schedules further steps that kill a query
// while it caches that column, and then remove the file.
func (g *Generator) killWriter() Step {
	t := g.table
	f := g.newFile(t, g.IntN(hours))
	var text strings.Builder
	for range 100 {
		values, noise := g.values(t, timeOf(f.hour), f.hour), make([]byte, 1600)
		for i := range noise {
			noise[i] = 'a' + byte(g.IntN(26))
		}
		values[1], values[8] = string(noise[:8]), string(noise)
		text.WriteString(t.format.line(values) + "\n")
	}
	f.text, f.packed, f.level = text.String(), true, gzip.NoCompression
	q := Query{User: Admin, SQL: fmt.Sprintf("select min(id), max(substr(msg, %d, 9)), count(n) from %s", 1+g.IntN(1000), t.name)}
	g.pending = append(g.pending, Step{Kind: "kill", Action: KillWriter, Queries: []Query{q, q}, Choice: 1 + g.Uint64N(4)})
	g.follow(2, Step{Kind: "remove file", Action: Remove, Path: f.path})
	return g.write(Replace, f)
}

func (g *Generator) crowd() Step {
	queries := []Query{g.build(g.newRecipe()), g.query(), g.query()}
	for n := pick(g.dice, 4, 4, 6, 20); len(queries) < n; {
		queries = append(queries, pick(g.dice, queries...))
	}
	return Step{Action: Crowd, Queries: queries}
}

func (g *Generator) clear() Step {
	return Step{Action: Clear, Text: pick(g.dice, "", "default."+g.table.name)}
}

// rules returns a step that replaces the access rules. It randomly gives each user a row filter, a column mask, both or neither.
func (g *Generator) rules() Step {
	rules := []string{`{"user": "` + Admin + `", "privileges": ["OWNERSHIP", "SELECT", "INSERT", "DELETE"]}`}
	for _, user := range limitedUsers {
		filter := pick(g.dice, "", `, "filter": "status = 200"`, `, "filter": "status <> 200"`, `, "filter": "n % 2 = 0"`, `, "filter": "msg like '%error%'"`)
		mask := pick(g.dice, "", `{"name": "id", "mask": "substr(id, 1, 3)"}`, `{"name": "id", "mask": "'r0001'"}`, `{"name": "n", "mask": "n + 100"}`,
			`{"name": "status", "mask": "404"}`, `{"name": "msg", "mask": "'timeout'"}`, `{"name": "ts", "mask": "date_trunc('day', ts)"}`, `{"name": "ok", "allow": false}`)
		if mask != "" {
			mask = `, "columns": [` + mask + `]`
		}
		rules = append(rules, fmt.Sprintf(`{"user": %q, "privileges": ["SELECT"]%s%s}`, user, filter, mask))
	}
	return Step{Action: SetRules, Text: `{"tables": [` + strings.Join(rules, ", ") + `]}`}
}

var limitedUsers = [...]string{"ann", "bob"}

// dice is a source of random choices.
type dice struct{ *rand.Rand }

func newDice(seed uint64) dice { return dice{rand.New(rand.NewPCG(seed, 0))} }

func (d dice) oneIn(n int) bool { return d.IntN(n) == 0 }

func pick[T any](d dice, from ...T) T { return from[d.IntN(len(from))] }
