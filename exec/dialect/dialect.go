// Package dialect describes the differences between the SQL dialects of winnow. Parser, binder and scans use it. The operators do not, because a plan
// contains the functions that the binder has chosen.
//
// Read Dialect first.
package dialect

import (
	"strings"

	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/settings"
)

// Dialect determines how statements are parsed and what they mean. DDL statements (CREATE TABLE with columns, ALTER, SHOW, …) follow Hive in all
// dialects, as they do in Athena.
type Dialect struct {
	Name string // as the setting winnow.dialect has it

	// These fields control how a query is parsed.
	QuotedNames    bool // "a" is a name, as `a` is; otherwise it is a string
	PlainTexts     bool // in a string, two single quotes mean one and \ is literal; otherwise \ escapes, and two quotes end one string and begin the next
	DoubledQuotes  bool // two single quotes mean one in DDL too, where \ escapes
	Literals       bool // .5 is a number, x'6162' bytes and json '[1]' JSON
	IntersectFirst bool // INTERSECT binds tighter than UNION and EXCEPT; else all bind alike, from the left
	TrinoWords     bool // only the words that Trino reserves need quotes; else those that Hive reserves
	// TrinoForms selects Trino's interpretation of three ambiguous forms. A unit at the end of a select item is its alias, not part of an interval. A
	// row in VALUES has a column for each field. UNNEST with one name keeps a row whole even if it has one field.
	TrinoForms bool

	// These fields control the semantics of queries.
	Functions     string // prefix of the functions, operators and casts that are the dialect's own; "" if it has none
	ExactDecimals bool   // 1.50 is a decimal(3,2); else a decimal(2,1)
	NullsLast     bool   // NULL comes last whichever way is sorted; else it is the largest value
	OwnZones      bool   // a timestamp may have a zone of its own; else all have the session's
	Unnamed       string // begins the names of columns without one
	NamesAsTyped  bool   // the columns of a result are named as they were typed, also where two have one name

	// These fields control the semantics of tables.
	Folders bool // a table without partitions has the files of all folders below its own

	// These fields control how table names are resolved. They come from the session or the view, and are empty in the dialects below.
	Catalog  string // name of a catalog that is attached, as in hive.db.table; "": there is none
	Alias    string // another name of that catalog, or ""
	Database string // the current database; names of databases are looked up in its catalog first
}

// Hive is the default dialect.
var Hive = Dialect{Name: "hive", Unnamed: "_c"}

// These are the Hive dialect with standard SQL's quotes for names, and for names and strings. They apply to sessions
// that enable such quoting and to views created in them.
var (
	standardNames  = Dialect{Name: "hive standard", QuotedNames: true, Unnamed: "_c"}
	standardQuotes = Dialect{Name: "hive standard quotes", QuotedNames: true, PlainTexts: true, DoubledQuotes: true, Unnamed: "_c"}
)

// Athena reads queries as Trino does.
var Athena = Dialect{
	Name: "athena", QuotedNames: true, PlainTexts: true, Literals: true, IntersectFirst: true, TrinoWords: true, TrinoForms: true,
	Functions: "athena:", ExactDecimals: true, NullsLast: true, OwnZones: true, Unnamed: "_col", NamesAsTyped: true,
	Folders: true,
}

// Named returns the dialect called name. ok is false if there is none.
func Named(name string) (Dialect, bool) {
	for _, d := range []Dialect{Hive, standardNames, standardQuotes, Athena} {
		if strings.EqualFold(strings.TrimSpace(name), d.Name) {
			return d, true
		}
	}
	return Hive, name == ""
}

// Of returns the dialect that the settings of a session select.
func Of(values map[string]string) Dialect {
	d, _ := Named(settings.Dialect.Get(values))
	if d == Hive && settings.Quoting.Get(values) == "standard" {
		return standardQuotes
	}
	if d == Hive && settings.QuotedIdentifiers.Get(values) == "standard" {
		return standardNames
	}
	return d
}

// Settings returns the settings for which Of returns d.
func (d Dialect) Settings() map[string]string {
	switch d.Name {
	case standardQuotes.Name:
		return map[string]string{settings.Quoting.Key: "standard"}
	case standardNames.Name:
		return map[string]string{settings.QuotedIdentifiers.Key: "standard"}
	}
	return map[string]string{settings.Dialect.Key: d.Name}
}

// IsAthena reports whether d is Athena, in any catalog and database.
func (d Dialect) IsAthena() bool { return d.Name == Athena.Name }

// Definitions returns the dialect that is used to parse DDL statements when the session's dialect is d.
func (d Dialect) Definitions() Dialect {
	if d.DoubledQuotes { // for Hive's "quoteChar" = "\""; the parser takes such a string as a name where it needs one
		d.QuotedNames, d.PlainTexts = false, false
	}
	if !d.IsAthena() {
		return d
	}
	h := Hive
	h.Catalog, h.Database = d.Catalog, d.Database
	return h
}

// Attached reports whether the current database belongs to d.Catalog, the attached catalog.
func (d Dialect) Attached() bool {
	return d.Catalog != "" && strings.HasPrefix(d.Database, d.Catalog+".")
}

// PlainName returns the name that a function has in plans without the prefix of its dialect.
func PlainName(function string) string { return strings.TrimPrefix(function, Athena.Functions) }

// DoubleLiterals reports whether 1.5 is a double in the statements of a session with the given settings.
func DoubleLiterals(values map[string]string) bool {
	if Of(values) != Athena {
		return false
	}
	if rule, isSet := settings.DecimalLiterals.Lookup(values); isSet {
		return rule == settings.AsDouble
	}
	return compat.Of(values).Has(compat.DoubleLiterals)
}
