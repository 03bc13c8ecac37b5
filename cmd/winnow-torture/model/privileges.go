package model

import (
	"fmt"
	"slices"
	"strings"
)

// Admin is the administrator, who creates all tables.
const Admin = "root"

const (
	ann         = "ann" // has the role
	bob         = "bob" // sees the text of maskedTable as mask
	maskedTable = "m"
	mask        = "***"
	createRole  = "create role staff; grant role staff to user " + ann
)

// Rules is the rules file of all warehouses.
const Rules = `{"tables": [{"user": "` + bob + `", "table": "` + maskedTable + `", "columns": [{"name": "s", "mask": "'` + mask + `'"}]}]}`

var grantees = [...]string{"user " + ann, "user " + bob, "role staff"}

const roleGrantee = 2 // index in grantees

type privileges uint8

const (
	selecting privileges = 1 << iota
	inserting
	deleting
	allPrivileges = selecting | inserting | deleting
)

func (p privileges) String() string {
	var names []string
	for i, name := range []string{"select", "insert", "delete"} {
		if p>>i&1 == 1 {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}

// may reports whether the user has all the wanted privileges on t.
func (s scope) may(t table, wanted privileges) bool {
	if s.user == Admin {
		return true
	}
	have := t.grants[slices.Index(grantees[:], "user "+s.user)]
	if s.user == ann {
		have |= t.grants[roleGrantee]
	}
	return have&wanted == wanted
}

func (s scope) masked(name string) bool { return s.user == bob && name == maskedTable }

// removes returns the required outcome when the user removes rows from t. Users may not remove values that they cannot see.
func (s scope) removes(name string, t table) verdict {
	v := max(when(!s.may(t, deleting) || s.masked(name), fails), when(!s.may(t, selecting), mayFail))
	for _, folder := range t.folders() {
		v = max(v, min(s.reaches(folder), mayFail)) // another table may have the same files
	}
	return v
}

// reaches returns the required outcome when the user replaces the files in folder. The user needs all privileges on each table that reads the folder.
func (s scope) reaches(folder string) (v verdict) {
	for name, t := range s.tables {
		if t.near(folder) && (!s.may(t, allPrivileges) || s.masked(name)) {
			v = max(v, mayFail, when(t.reads(folder) && len(s.files(folder)) > 0, fails))
		}
	}
	for _, t := range s.dropped {
		v = max(v, when(s.user != Admin && t.near(folder), mayFail))
	}
	return v
}

// drawUser picks the user who runs the step. It sometimes picks a user other than the administrator, and does so more often if that user has privileges
// on the named table.
func (d *draft) drawUser(name string) {
	d.user = pick(d, ann, bob)
	if privileged := d.may(d.tables[name], inserting) || d.may(d.tables[name], deleting); d.oneIn(4) == privileged {
		d.user = Admin
	}
}

func (d *draft) grant() *Step {
	name, _ := d.table(anyTable)
	to, p := d.rnd.IntN(len(grantees)), pick(d, allPrivileges, allPrivileges, selecting|inserting, selecting, inserting, deleting)
	if d.oneIn(4) {
		return alteration(name, fmt.Sprintf("revoke %s on table %s from %s", p, name, grantees[to]), func(_ *effect, t *table) verdict {
			v := when(t.grants[to]&p != p, mayFail)
			t.grants[to] &^= p
			return v
		})
	}
	return alteration(name, fmt.Sprintf("grant %s on table %s to %s", p, name, grantees[to]), func(_ *effect, t *table) verdict {
		t.grants[to] |= p
		return succeeds
	})
}

// renewRole generates a step that drops the role and creates it again, so that it loses all its privileges.
func (d *draft) renewRole() *Step {
	return &Step{Text: "drop role staff; " + createRole, apply: func(e *effect) verdict {
		for name, t := range e.tables {
			t.grants[roleGrantee] = 0
			e.tables[name] = t
		}
		for i := range e.dropped {
			e.dropped[i].grants[roleGrantee] = 0
		}
		return succeeds
	}}
}
