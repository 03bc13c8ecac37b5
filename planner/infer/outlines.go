package infer

import (
	"slices"
	"strings"
)

// outline is a cheap test that every line of a log format passes. Compiling the patterns of all formats would take
// longer than the rest of inference.
type outline struct {
	begins string // alternatives between bars, in which 0 is any digit and ? any byte
	has    string // texts between bars, all of which occur
}

// outlines holds the outlines by the first name of a format. A format without one is always tried.
var outlines = map[string]outline{
	"cef":           {has: "CEF:"},
	"envoy":         {"[0000-", `] "`},
	"xferlog":       {begins: "??? ??? "},
	"mysql_general": {begins: "000000 |0000-| |\t"},
	"haproxy":       {has: ` [|] |/| "`},
	"traefik":       {has: `] "|ms`},
	"s3access":      {has: " [|] "},
	"vhost":         {has: `] "`},
	"nginx":         {has: `] "`},
	"apache_error":  {begins: "[??? "},
	"nginx_error":   {begins: "0000/"},
	"nlb":           {begins: "tls "},
	"alb":           {begins: "http|h2 |grpcs |ws"},
	"elb":           {"0000-", ` "`},
	"squid":         {"0", ".|/"},
	"uwsgi":         {begins: "[pid: "},
	"cri":           {"0000-", " std"},
	"syslog5424":    {begins: "<0"},
	"mysql_slow":    {begins: "# "},
	"mysql_error":   {"0000-", " ["},
	"postgres":      {"0000-", " [|: "},
	"redis":         {begins: "0:|00:|000:|0000:|00000"},
	"klog":          {begins: "?0000 "},
	"ruby":          {begins: "?, ["},
	"java":          {begins: "SEVERE|WARNING|INFO|CONFIG|FINE|??? 00, "},
	"dmesg":         {begins: "["},
	"macos":         {begins: "0000-00-00?00:00:00."},
	"syslog":        {begins: "<0|??? |0000-00-00T"},
}

func (l *Log) outline() outline {
	if l.Names == nil {
		return outline{}
	}
	return outlines[l.Names[0]]
}

// mayMatch reports whether any of the lines may have the format.
func (l *Log) mayMatch(lines []line) bool { return slices.ContainsFunc(lines, l.outline().fits) }

func (o outline) fits(l line) bool {
	for text := range strings.SplitSeq(o.has, "|") {
		if !strings.Contains(l.text, text) {
			return false
		}
	}
	for start := range strings.SplitSeq(o.begins, "|") {
		if beginsLike(l.text, start) {
			return true
		}
	}
	return false
}

func beginsLike(text, start string) bool {
	if len(text) < len(start) {
		return false
	}
	for i, want := range []byte(start) {
		if isDigit := text[i]-'0' <= 9; text[i] != want && want != '?' && (want != '0' || !isDigit) {
			return false
		}
	}
	return true
}
