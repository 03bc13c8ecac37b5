package infer

import (
	"slices"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// The columns and rows of a name in logFormats never change, because definitions of tables refer to it. This file has
// what inference knows beyond that list: more formats, and better versions that it spells out in properties.

const (
	syslogTime = `\w{3} +\d\d?(?: \d{4})? [\d:]{8}(?:\.\d+)?|\d{4}-\d\d-\d\dT\S*[^\s:]`
	hostName   = `[\w.:@/%-]*[\w.-]|\(none\)`
	cefField   = `([^|\\]*(?:\\.[^|\\]*)*)\|`
	haproxyTo  = `(\S+):(\d+) \[([^\]]+)\] (\S+) ([^/\s]+)/(\S+) `
)

// mysqlCommand begins an entry of the general query log.
const mysqlCommand = `(\d{6} [ \d]\d:\d\d:\d\d|` + isoStamp + `\S*)?[ \t]+(\d+) ` +
	`(Query|Connect(?: Out)?|Quit|Init DB|Prepare|Execute|Fetch|Long Data|(?:Close|Reset) stmt|Field List|Statistics|` +
	`Ping|Kill|Refresh|Shutdown|Processlist|Debug|Change user|Set option|Reset Connection|Binlog Dump(?: GTID)?)` +
	`(?:\t|  |\r?\n|\r?$)`

// addedFormats are the formats that the plain form of a table (see Options.Plain) does not use.
var addedFormats = []Log{
	{
		Names: []string{"cef"}, What: "the Common Event Format",
		Columns: columnsOf("time string, host string, cef_version int, device_vendor string, device_product string, " +
			"device_version string, event_class_id string, name string, severity string, extension string"),
		pattern: `(?:<\d+>(?:1 )?)?(?:(` + syslogTime + `) (?:(` + hostName + `) )?)?(?:[^|"]*? )?CEF: ?(\d+)\|` +
			strings.Repeat(cefField, 6) + `(.*)`,
		Props: []Prop{{property.RegexFurther.Key, property.FurtherCEF}},
		times: "rt time end start",
	},
	{
		Names: []string{"envoy", "istio"}, What: "Envoy's access log",
		Columns: columnsOf("time timestamp, method string, path string, protocol string, status int, " +
			"response_flags string, response_code_details string, termination_details string, failure_reason string, " +
			"bytes_received bigint, bytes_sent bigint, duration_ms bigint, upstream_service_time bigint, " +
			"forwarded_for string, user_agent string, request_id string, authority string, upstream_host string"),
		pattern: `\[` + isoTime + `\] "(\S+) (\S+) ([^" ]+)" (\d+) (\S+) (?:(?:(\S+) )?(\S+) "([^"]*)" )?` +
			`(\d+) (\d+) (\d+|-) (\d+|-)` + strings.Repeat(` `+quotedText, 5),
		open: true,
	},
	{
		Names: []string{"xferlog"}, What: "the transfer log of an FTP server",
		Columns: columnsOf("time timestamp, seconds bigint, client string, bytes bigint, path string, " +
			"transfer_type string, action string, direction string, access_mode string, user string, " +
			"service string, authentication int, user_id string, status string"),
		pattern: `(\w{3} \w{3} +\d+ [\d:]{8} \d{4}) (\d+) (\S+) (\d+) (.+?) ([ab]) (\S+) ([iod]) ([agr]) (\S+) (\S+) ` +
			`(\d) (\S+)(?: ([ci]))?`,
		Props: []Prop{{property.TimestampFormats.Key, "EEE MMM dd HH:mm:ss yyyy,EEE MMM  d HH:mm:ss yyyy"}},
	},
	{
		Names: []string{"mysql_general"}, What: "MySQL's general query log",
		Columns: columnsOf("time timestamp, thread bigint, command string, argument string"),
		head:    mysqlCommand, pattern: `[ \t]*`, start: mysqlCommand,
		Props: []Prop{{property.TimestampFormats.Key, "yyMMdd HH:mm:ss,yyMMdd  H:mm:ss"}},
	},
}

// refinements are formats that only add fields to the lines of another one.
var refinements = []Log{
	{
		What: "HAProxy's TCP log", kin: "haproxy tcp",
		Columns: columnsOf("client_ip string, client_port int, accept_date timestamp, frontend string, " +
			"backend string, server string, tw int, tc int, tt int, bytes_read bigint, termination_state string"),
		pattern: `[^\[]*\[\d+\]: ` + haproxyTo + `(-?\d+)/(-?\d+)/\+?(-?\d+) \+?(\d+) (\S\S) .*`,
		Props:   []Prop{{property.TimestampFormats.Key, "dd/MMM/yyyy:HH:mm:ss.SSS"}},
	},
	forwarded,
}

// forwarded is an access log whose lines follow the header of another log, such as syslog.
var forwarded = Log{
	What: "the access log of a web server", kin: "nginx variant", Columns: combined("client_ip"),
	pattern: `[^"]*?[ |]([\d.]{7,15}|[0-9a-f]*:[0-9a-f:]+) (\S+) (\S+) ` + clfTime + ` ` + request +
		` (\d{3}|-) (\S+)(?: ` + quotedText + ` ` + quotedText + `)?`,
	Props: []Prop{{property.TimestampFormats.Key, clfPattern}}, open: true,
}

// currentFormats returns the formats of inferred tables, in the order in which they are tried.
var currentFormats = sync.OnceValue(func() []Log {
	all := slices.Concat(addedFormats, logFormats)
	for i := range all {
		all[i].revise()
	}
	alone := forwarded
	alone.Names = []string{"nginx"}
	at := slices.IndexFunc(all, func(l Log) bool { return l.Names[0] == "syslog5424" })
	return compiled(slices.Insert(all, at, alone))
})

var (
	plainFormats   = sync.OnceValue(func() []Log { return compiled(logFormats) })
	allRefinements = sync.OnceValue(func() []Log { return compiled(refinements) })
)

// formats returns the formats that s may be read as.
func (s Sample) formats() []Log {
	if s.plain {
		return plainFormats()
	}
	return currentFormats()
}

// format returns the format of s with the given first name, or nil.
func (s Sample) format(name string) *Log {
	all := s.formats()
	if i := slices.IndexFunc(all, func(l Log) bool { return l.Names[0] == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

func (l *Log) revise() {
	switch l.Names[0] {
	case "haproxy": // in a container, it writes no syslog header
		const process = `([^\s\[]+)\[(\d+)\]: `
		l.pattern = `(?:<\d+>)?` + strings.Replace(l.pattern, process, `(?:`+process+`)?`, 1)
	case "s3access":
		newer := columnsOf("host_id string, signature_version string, cipher_suite string, " +
			"authentication_type string, host_header string, tls_version string, access_point_arn string, " +
			"acl_required string")
		l.Columns = slices.Concat(l.Columns, newer)
		l.pattern = strings.TrimSuffix(l.pattern, `.*))?`) + `(\S+)?` + strings.Repeat(`(?: (\S+))?`, len(newer)-1) +
			`.*))?`
	case "nginx": // its user may contain spaces, and so could hide the header of another log
		l.unlike = compileOnce(`^(?:[^\[]*[ T])?\d\d:\d\d:\d\d[ .,Z+-]`)
	case "postgres": // it translates its levels, and writes two spaces after each
		l.pattern = strings.Replace(l.pattern, `LOCATION)):`, `LOCATION)|\p{Lu}{3,}(?= ?:  )) ?:`, 1)
	case "mysql_slow":
		l.start = `(?P<heading># Time: )|# User@Host: `
	case "mysql_error": // MariaDB pads the hour with a space
		const stamp = `\d{4}-\d\d-\d\d[T ][ \d]\d:\d\d:\d\d\S*`
		l.head, l.start = `(`+stamp+`) `, stamp+` \d+ \[`
	case "syslog":
		const program = `[\w/(%.@-][^\s:\["={]*|[\w-][\w ./()-]{0,60}?`
		l.head = `(?:<\d+>)?(` + syslogTime + `):? +(?:(` + hostName + `)(?: +(?:: )?|$))?`
		l.pattern = `(` + program + `)(?:\[(\d+)\])? ?: ?`
		l.start = `(?:<\d+>)?(?:` + syslogTime + `):? `
		l.plausible = isSyslog
	}
}

// isSyslog reports whether the groups of syslog's pattern hold hosts and programs, and not the words of a sentence or
// the rest of a time.
func isSyslog(groups [][]cell) bool {
	times, hosts, programs, pids := groups[0], groups[1], groups[2], groups[3]
	if len(hosts) > 0 && most(hosts, zoneOrYear().MatchString) {
		return false
	}
	if len(pids)*4 >= len(times) {
		return true
	}
	words, phrases := map[string]bool{}, 0
	for _, h := range hosts {
		if !strings.ContainsAny(h.text, "0123456789.-") {
			words[h.text] = true
		}
	}
	for _, p := range programs {
		if strings.Contains(p.text, " ") {
			phrases++
		}
	}
	fewHosts := len(words) <= 1 || yearlessTime().MatchString(times[0].text) ||
		slices.ContainsFunc(programs, func(p cell) bool { return p.text == "kernel" || p.text == "sudo" })
	return len(hosts)*2 > len(times) && phrases*2 <= len(programs) && fewHosts
}

var zoneOrYear = lazyregexp.New(`^(?:20\d\d|UTC|GMT|[ECMP][SD]T|[CEW]ES?T|[AP]M)$`)
