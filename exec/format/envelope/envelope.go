// Package envelope knows the wrappings in which container runtimes and log services deliver the output of a program,
// which is called the payload. It rewrites the text of a file so that each event is one record: it joins the parts of
// long lines and opens batches. A record still has the fields of its envelope, which package serde decodes. Rewriting
// such records again does not change them.
//
// Read Format first, then Reader.
package envelope

import (
	"regexp"
	"sync"
)

// Format is one kind of envelope.
type Format struct {
	Name string // a value of the property envelope.format
	// Prefix is the regular expression of the text before the payload. It is "" if an event is a JSON object.
	Prefix  string
	Fields  []string // the names of the groups of Prefix, or the keys that follow the payload in JSON
	Payload string   // the name of the field with the payload; "": the event is the payload

	part func(line []byte) (part, bool)          // nil: lines are not cut into parts
	open func(w *events, batch []byte) (ok bool) // nil: events are not in batches

	compile sync.Once
	prefix  *regexp.Regexp
}

// Time is the regular expression of the time in a prefix.
const Time = `\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-][\d:]{2,5})?`

const (
	colour  = `(?:\x1b\[[\d;]*m)?`
	service = colour + `([A-Za-z][\w.-]*) +\|` + colour + ` ?` + colour
)

// The formats.
var (
	CRI = &Format{
		Name: "cri", Payload: "message", part: criPart,
		Prefix: `(\S+) (stdout|stderr) ([PF]\S*) ?`, Fields: []string{"time", "stream", "tag"},
	}
	Docker = &Format{
		Name: "docker", Payload: "log", part: dockerPart,
		Fields: []string{"stream", "time", "attrs"},
	}
	CloudWatch   = &Format{Name: "cloudwatch", Payload: "message", open: (*events).cloudWatch}
	OTLP         = &Format{Name: "otlp", Payload: "body", open: (*events).otlp}
	Azure        = &Format{Name: "azure", open: (*events).azure}
	Timed        = prefixed("timed", `(`+Time+`) `, "time")
	AWSTail      = prefixed("aws_tail", `(`+Time+`) (\S+) ?`, "time", "logstream")
	Compose      = prefixed("compose", service, "service")
	TimedCompose = prefixed("timed_compose", service+`(`+Time+`) ?`, "service", "time")
)

func prefixed(name, prefix string, fields ...string) *Format {
	return &Format{Name: name, Prefix: prefix, Fields: fields, Payload: "message"}
}

// Find returns the format with the given name, or nil.
func Find(name string) *Format {
	for _, f := range []*Format{CRI, Docker, CloudWatch, OTLP, Azure, Timed, AWSTail, Compose, TimedCompose} {
		if f.Name == name {
			return f
		}
	}
	return nil
}

// Pattern returns the regular expression of a record with a prefix. Its groups are the fields and the payload. A record
// without the prefix is all payload.
func (f *Format) Pattern() string { return `(?:` + f.Prefix + `)?(.*)` }

// HasParts reports whether one event can be spread over several lines, which need not be adjacent. f may be nil.
func (f *Format) HasParts() bool { return f != nil && f.part != nil }

// HasBatches reports whether one JSON value holds many events. f may be nil.
func (f *Format) HasBatches() bool { return f != nil && f.open != nil }

// Rewrites reports whether files must be read through a Reader, and thus from their start. f may be nil.
func (f *Format) Rewrites() bool { return f.HasParts() || f.HasBatches() }
