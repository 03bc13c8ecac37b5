// Package compat lists what releases have changed although the earlier behaviour was not wrong. The setting
// winnow.compatibility selects a release, and stored definitions record theirs. The list repairs the past: it is no way
// to introduce new changes of behaviour.
//
// Code never compares levels, but asks whether a level has a change. It does so while planning wherever it can, because
// workers do not get the setting.
//
// Read Changes first.
package compat

import (
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// Variable is the environment variable with the level of new sessions.
const Variable = "WINNOW_COMPATIBILITY"

// Level names the release whose behaviour is wanted.
type Level string

// The levels.
const (
	Unrecorded Level = ""    // of a definition that 0.1.0 or 0.2.0 stored; it has the changes of Default
	Prerelease Level = "0.0" // only of views that builds before 0.1.0 stored
	V01        Level = "0.1"
	V02        Level = "0.2"

	Default = V02
)

var levels = []Level{Prerelease, V01, V02}

// Of returns the level that the settings of a session or the properties of a table select.
func Of(values map[string]string) Level { return Level(settings.Compatibility.Get(values)) }

// Has reports whether c applies at level l.
func (l Level) Has(c *Change) bool {
	return slices.Index(levels, cmp.Or(l, Default)) >= slices.Index(levels, c.Since)
}

// IsRecorded reports whether a definition with level l was stored by a version that has levels.
func (l Level) IsRecorded() bool { return l != Unrecorded && l != Prerelease }

// Check returns an error for a level that a later version has stored.
func (l Level) Check() error {
	if l == Unrecorded || slices.Contains(levels, l) {
		return nil
	}
	return diag.Errorf(diag.Unsupported, "it has the compatibility level %s, which this version does not know", l).
		WithHint("upgrade winnow")
}

// Change is one difference between two releases.
type Change struct {
	Since                  Level
	Subject, Before, After string   // for the manual, in Markdown
	Functions              []string // the functions of Athena's dialect that it concerns
}

// OfFunction returns the change that concerns a function of Athena's dialect, or nil.
func OfFunction(name string) *Change {
	for _, c := range Changes {
		if slices.Contains(c.Functions, name) {
			return c
		}
	}
	return nil
}
