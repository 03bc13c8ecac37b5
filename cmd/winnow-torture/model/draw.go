package model

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// kind is a family of steps. Its draw function generates a random step, or returns nil if no step of this kind is possible in the current state.
type kind struct {
	name   string
	weight int
	draw   func(*draft) *Step
}

var kinds = []kind{
	{"create", 3, (*draft).create},
	{"create as", 2, (*draft).createAs},
	{"insert", 12, (*draft).insert},
	{"multi-insert", 3, (*draft).multiInsert},
	{"directory", 3, (*draft).directory},
	{"unload", 2, (*draft).unload},
	{"load", 10, (*draft).load},
	{"truncate", 3, (*draft).truncate},
	{"delete", 3, (*draft).delete},
	{"undelete", 14, func(d *draft) *Step { return d.undelete(false) }},
	{DeleteRows, 8, (*draft).deleteRows},
	{"undelete rows", 14, func(d *draft) *Step { return d.undelete(true) }},
	{"or replace", 2, (*draft).replaceTable},
	{"drop", 3, (*draft).drop},
	{"undrop", 12, (*draft).undrop},
	{"rename", 3, (*draft).rename},
	{"set location", 2, (*draft).setLocation},
	{"set fileformat", 2, (*draft).setFormat},
	{"change columns", 2, (*draft).changeColumns},
	{"add partition", 3, (*draft).addPartition},
	{"drop partition", 3, (*draft).dropPartition},
	{"rename partition", 6, (*draft).renamePartition},
	{"exchange partition", 20, (*draft).exchangePartition},
	{"move partition", 2, (*draft).movePartition},
	{"msck", 2, (*draft).repair},
	{"database", 2, (*draft).createOrDropDatabase},
	{"vacuum", 2, (*draft).vacuum},
	{"grant", 4, (*draft).grant},
	{"role", 1, (*draft).renewRole},
	{"schedule", 2, (*draft).defineSchedule},
	{"report", 14, (*draft).report},
	{"foreign file", 2, (*draft).putFile},
	{"slow query", 2, (*draft).slowQuery},
	{"copy", 1, (*draft).copyWarehouse},
	{"older catalog", 2, (*draft).olderCatalog},
	{"backup", 2, (*draft).backUpOrRestore},
	{"adopt", 4, (*draft).adopt},
}

// Kinds returns the names of the families of steps.
func Kinds() (names []string) {
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

// Generator generates the random steps of one history.
type Generator struct {
	rnd        *rand.Rand
	kinds      []kind // each as often as its weight says
	steps, ids int
	lastBackup string // its path
}

// NewGenerator returns a generator that omits a random half or so of the kinds of steps, so that the remaining kinds interact more often. If prefer
// names some kinds, nearly all other kinds are omitted.
func NewGenerator(rnd *rand.Rand, prefer []string) *Generator {
	g := &Generator{rnd: rnd}
	for _, k := range kinds {
		if k.name == "create" || k.name == "insert" || slices.Contains(prefer, k.name) || rnd.IntN(2+8*len(prefer)) == 0 {
			g.kinds = append(g.kinds, slices.Repeat([]kind{k}, k.weight)...)
		}
	}
	return g
}

// firstTables is the number of tables that a warehouse gets before anything else happens in it.
const firstTables = 2

// Draw returns a random step for a warehouse. The last argument is a step that will run concurrently, or nil. Draw returns only steps whose outcome is
// specified despite that concurrency. A step that is bound to fail is usually discarded and generated again.
func (g *Generator) Draw(all States, warehouse int, other *Step) *Step {
	for {
		d := &draft{Generator: g, scope: all[0].scope(warehouse, Admin), other: other}
		k := pick(d, g.kinds...)
		if len(d.tables) < firstTables && d.oneIn(2) {
			k = kinds[min(1, g.rnd.IntN(3))] // more often with rows
		}
		step := k.draw(d)
		if step == nil || other != nil && !step.Concurrent {
			continue
		}
		g.steps++
		step.Kind, step.number, step.Warehouse, step.User, step.uses = k.name, g.steps, d.index, d.user, d.uses
		if all.Specifies(step, other) && (!all.Refuses(step) || d.oneIn(5)) {
			return step
		}
	}
}

// draft is a step under construction. It consults one possible state to produce a plausible step; only the step's apply function determines its effect.
type draft struct {
	*Generator
	scope
	other *Step // runs at the same time; may be nil
	uses  []string
}

func pick[T any](d *draft, from ...T) T { return from[d.rnd.IntN(len(from))] }

func (d *draft) oneIn(n int) bool { return d.rnd.IntN(n) == 0 }

var tableNames = [...]string{"a", "b", maskedTable, "d.a", "d.b"}

// Tables returns the names that tables can have.
func Tables() []string { return tableNames[:] }

func inDatabase(name string) bool { return strings.HasPrefix(name, "d.") }

// Qualified returns a name that means the same table in every session and statement.
func Qualified(name string) string {
	if inDatabase(name) {
		return name
	}
	return "default." + name
}

// use records that the step uses the named table or folder, and returns name.
func (d *draft) use(name string) string {
	d.uses = append(d.uses, name)
	return name
}

// table picks a random table, preferring one that the concurrent step uses. The function fits selects the candidates. The returned name is "" if there
// is no candidate.
func (d *draft) table(fits func(table) bool) (string, table) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(d.tables)), func(name string) bool { return !fits(d.tables[name]) })
	if i := slices.IndexFunc(names, inDatabase); i >= 0 && d.borrows && d.oneIn(2) {
		names = names[i : i+1]
	}
	if len(names) == 0 {
		return "", table{}
	}
	if d.other != nil {
		for _, name := range d.other.uses {
			if slices.Contains(names, name) {
				names = append(names, name, name, name)
			}
		}
	}
	name := d.use(pick(d, names...))
	return name, d.tables[name]
}

func anyTable(table) bool { return true }

func partitionedTable(t table) bool { return t.partitioned }

// partitionOf picks a random partition number, usually that of an existing partition of t.
func (d *draft) partitionOf(t table) int {
	p := d.rnd.IntN(partitionCount)
	for range 2 * partitionCount {
		if t.partitions[p].folder == "" {
			p = d.rnd.IntN(partitionCount)
		}
	}
	return p
}

func partitionClause(p int) string { return fmt.Sprintf("partition (p = '%c')", partitionValues[p]) }

// statement returns a step for a SQL statement that takes effect in a single commit.
func statement(text string, apply func(*effect) verdict) *Step {
	return &Step{Text: text, Killable: true, Concurrent: true, apply: apply}
}

// alteration returns a step for a SQL statement that modifies the named table by calling change. It returns nil if name is "".
func alteration(name, text string, change func(*effect, *table) verdict) *Step {
	if name == "" {
		return nil
	}
	return statement(text, func(e *effect) verdict {
		t, v := e.table(name)
		if v != succeeds {
			return v
		}
		v = change(e, &t)
		e.tables[name] = t
		return v
	})
}

// table looks up a table that the step uses. If the table does not exist, the verdict is that the step must fail.
func (e *effect) table(name string) (table, verdict) {
	t, ok := e.tables[name]
	return t, max(when(!ok, fails), when(ok && e.stranded(t), unspecified))
}
