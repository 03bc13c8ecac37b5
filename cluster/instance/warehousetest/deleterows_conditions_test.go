package warehousetest

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// truth is a value of SQL's logic. AND is the minimum, and OR the maximum.
type truth int

const (
	isFalse truth = iota - 1
	isUnknown
	isTrue
)

// truthOf returns the result of a comparison, which is unknown if its operand is NULL.
func truthOf(known, holds bool) truth {
	switch {
	case !known:
		return isUnknown
	case holds:
		return isTrue
	}
	return isFalse
}

// rowCondition is a condition in SQL, and the same condition in Go.
type rowCondition struct {
	sql                     string
	test                    func(r *archiveRecord) truth
	usesColumns, usesAmount bool   // $raw and the partition column do not count
	onlyDay                 string // the only partition that it accepts; "": all
}

// spares reports whether a record stays because the condition cannot be applied to it.
func (c rowCondition) spares(r *archiveRecord) bool {
	return c.usesColumns && r.corrupt || c.usesAmount && r.amount == badAmount
}

func (c rowCondition) negated() rowCondition {
	test := c.test
	c.sql, c.test = "not ("+c.sql+")", func(r *archiveRecord) truth { return -test(r) }
	return c
}

func (c rowCondition) and(other rowCondition) rowCondition {
	return c.joined("and", other, func(r *archiveRecord) truth { return min(c.test(r), other.test(r)) })
}

func (c rowCondition) or(other rowCondition) rowCondition {
	return c.joined("or", other, func(r *archiveRecord) truth { return max(c.test(r), other.test(r)) })
}

func (c rowCondition) joined(operator string, other rowCondition, test func(*archiveRecord) truth) rowCondition {
	return rowCondition{sql: fmt.Sprintf("(%s) %s (%s)", c.sql, operator, other.sql), test: test,
		usesColumns: c.usesColumns || other.usesColumns, usesAmount: c.usesAmount || other.usesAmount}
}

func (a *archive) randomCondition() rowCondition {
	c := a.simpleCondition()
	switch a.IntN(8) {
	case 0:
		c = c.negated()
	case 1:
		c = c.and(a.simpleCondition().negated())
	case 2, 3:
		c = c.or(a.simpleCondition())
	}
	if a.isPartitioned && a.oneIn(4) {
		c.onlyDay = a.anyRecord().day
		c.sql = fmt.Sprintf("(%s) and dt = '%s'", c.sql, c.onlyDay)
	}
	return c
}

func (a *archive) simpleCondition() rowCondition {
	kinds := []func() rowCondition{a.userCondition, a.userCondition}
	if a.format.amount != "" {
		kinds = append(kinds, a.amountCondition)
	}
	if !a.format.isParquet {
		kinds = append(kinds, a.rawCondition)
	}
	if a.hasKnownTimes {
		kinds = append(kinds, a.timeCondition)
	}
	return kinds[a.IntN(len(kinds))]()
}

func (a *archive) userCondition() rowCondition {
	column, one, other := a.format.user, a.pick(archiveUsers...), a.pick(archiveUsers...)
	among := func(sql string, users ...string) rowCondition {
		return rowCondition{sql: sql, usesColumns: true,
			test: func(r *archiveRecord) truth { return truthOf(r.user != "", slices.Contains(users, r.user)) }}
	}
	switch a.IntN(7) {
	case 0:
		return among(fmt.Sprintf("%s in ('%s', '%s', 'nobody')", column, one, other), one, other)
	case 1:
		return among(fmt.Sprintf("%s in (select '%s' union all select '%s')", column, one, other), one, other)
	case 2: // the subquery reads the table that changes
		var users []string
		for _, r := range a.records() {
			if r.user != "" && r.user <= one {
				users = append(users, r.user)
			}
		}
		c := among(fmt.Sprintf("%s in (select %[1]s from t where %[1]s <= '%s')", column, one), users...)
		if len(users) == 0 { // not even NULL is in an empty set
			c.test = func(*archiveRecord) truth { return isFalse }
		}
		return c
	case 3:
		return rowCondition{sql: column + " is null", usesColumns: true,
			test: func(r *archiveRecord) truth { return truthOf(true, r.user == "") }}
	}
	return among(column+" = '"+one+"'", one)
}

func (a *archive) amountCondition() rowCondition {
	c, limit := rowCondition{usesColumns: true, usesAmount: true}, a.randomAmount()
	known := func(r *archiveRecord) bool { return r.amount != "" && r.amount != badAmount }
	switch a.IntN(3) {
	case 0:
		c.sql = a.format.amount + " is null"
		c.test = func(r *archiveRecord) truth { return truthOf(true, !known(r)) }
	case 1:
		c.sql = a.format.amount + " = " + limit
		c.test = func(r *archiveRecord) truth { return truthOf(known(r), r.amount == limit) }
	case 2:
		c.sql = a.format.amount + " < " + limit
		c.test = func(r *archiveRecord) truth { return truthOf(known(r), r.amount < limit) }
	}
	return c
}

// randomAmount always has three digits, so that amounts can be compared as strings.
func (a *archive) randomAmount() string { return fmt.Sprint(200 + a.IntN(12)) }

func (a *archive) rawCondition() rowCondition {
	one, other := a.anyRecord().id, a.pick(a.anyRecord().id, a.pick(archiveUsers...))
	having := func(sql string, words ...string) rowCondition {
		return rowCondition{sql: sql, test: func(r *archiveRecord) truth {
			return truthOf(true, slices.ContainsFunc(words, func(word string) bool { return strings.Contains(r.text, word) }))
		}}
	}
	if a.oneIn(2) {
		return having("`$raw` like '%"+other+"%'", other)
	}
	return having("`$raw` rlike '"+one+"|"+other+"'", one, other)
}

// timeCondition chooses the time around a record, which may be a late one.
func (a *archive) timeCondition() rowCondition {
	from := a.anyRecord().time.Add(-time.Duration(a.IntN(3)) * time.Hour)
	return timeBetween(from, from.Add(time.Duration(1+a.IntN(8))*time.Hour))
}

func timeBetween(from, to time.Time) rowCondition {
	return rowCondition{usesColumns: true,
		sql: fmt.Sprintf("`$time` >= '%s' and `$time` < '%s'", from.Format(time.DateTime), to.Format(time.DateTime)),
		test: func(r *archiveRecord) truth {
			return truthOf(!r.corrupt, !r.time.Before(from) && r.time.Before(to))
		}}
}
