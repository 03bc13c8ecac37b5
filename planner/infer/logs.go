package infer

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/text/javaregex"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Log is a log format that STORED AS LOG knows by name.
type Log struct {
	Names   []string // the first is shown
	What    string
	Columns []LogColumn
	SerDe   string
	Props   []Prop
	Table   []Prop
	kin     string // its Guess.Family, if that does not follow from its first name
	pattern string // of an entry; its groups are the columns
	// head is set if the last column is a message. An entry is then head, pattern and the message, which captures the rest from the point where an entry
	// deviates.
	head   string
	unlike func() *javaregex.Regexp // finds entries of other logs that the pattern would match
	sign   func() *regexp.Regexp    // finds a line of an entry, if the pattern needs several lines
	start  string                   // how an entry begins, if it may have several lines
	// open is set if lines may end with additional fields, as users often append fields to the standard ones.
	open bool
	// usual returns the pattern of a complete entry. Its last group captures the message or the additional fields.
	usual     func() *javaregex.Regexp
	lenient   func() *javaregex.Regexp        // the pattern of the table, if the format has a head
	splitter  func() func(text []byte) []line // into entries
	plausible func(groups [][]cell) bool      // of a format whose pattern matches much else
	times     string                          // the columns that may hold the time of an event, the best first
}

// LogColumn is a column of a Log.
type LogColumn struct{ Name, Type string }

// Pieces of patterns.
const (
	quotedText = `"([^"\\]*(?:\\.[^"\\]*)*)"`
	// untilNext matches the shortest quoted text before the next part of the pattern. Like quotedText it repeats runs of characters, which is several
	// times faster than repeating single characters.
	untilNext = `([^ "\\]*|[^"\\]*?(?:\\.[^"\\]*?)*?)`
	request   = `"([A-Z]*) ?` + untilNext + `(?: (HTTP/[0-9.]+))?"`
	clfTime   = `\[([^\]]*)\]`
	isoStamp  = `\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d`
	isoTime   = `(` + isoStamp + `(?:[.,]\d+)?(?:Z|[+-][\d:]{2,5})?)`
	// clients matches an address, or a list of addresses forwarded by proxies.
	clients = `([^\s,]+(?:, ?[^\s,]*)*)`
)

const clfPattern = "dd/MMM/yyyy:HH:mm:ss Z"

// logFormats are the formats, in the order in which they are tried.
var logFormats = []Log{
	{
		Names: []string{"haproxy"}, What: "HAProxy's HTTP log",
		Columns: columnsOf("log_time string, host string, process string, pid bigint, client_ip string, client_port int, accept_date timestamp, " +
			"frontend string, backend string, server string, tq int, tw int, tc int, tr int, tt int, status int, bytes_read bigint, request_cookie string, " +
			"response_cookie string, termination_state string, actconn int, feconn int, beconn int, srvconn int, retries string, srv_queue int, " +
			"backend_queue int, headers string, method string, path string, protocol string"),
		pattern: `(?:(\S+ +\d+ [\d:]+|\d{4}-\S+) (\S+) )?([^\s\[]+)\[(\d+)\]: (\S+):(\d+) \[([^\]]+)\] (\S+) ([^/\s]+)/(\S+) ` +
			`(-?\d+)/(-?\d+)/(-?\d+)/(-?\d+)/\+?(-?\d+) (-?\d+) \+?(\d+) (\S+) (\S+) (\S{4}) (\d+)/(\d+)/(\d+)/(\d+)/(\+?\d+) (\d+)/(\d+) ?(\{.*\})? ` + request + `\S*`,
		Props: []Prop{{"timestamp.formats", "dd/MMM/yyyy:HH:mm:ss.SSS"}}, open: true,
	},
	{
		Names: []string{"traefik"}, What: "Traefik's access log",
		Columns: append(combined("client_ip"), columnsOf("request_count bigint, router string, server_url string, duration_ms bigint")...),
		pattern: `(\S+) (\S+) (\S+) ` + clfTime + ` ` + request + ` (\S+) (\S+) ` + quotedText + ` ` + quotedText + ` (\d+) ` + quotedText + ` ` + quotedText + ` (\d+)ms`,
		Props:   []Prop{{"timestamp.formats", clfPattern}}, open: true,
	},
	{
		Names: []string{"s3access"}, What: "S3's server access log",
		Columns: columnsOf("bucket_owner string, bucket string, time timestamp, remote_ip string, requester string, request_id string, operation string, " +
			"key string, method string, path string, protocol string, status int, error_code string, bytes_sent bigint, object_size bigint, " +
			"total_time bigint, turn_around_time bigint, referer string, user_agent string, version_id string, rest string"),
		pattern: `([0-9a-f]{64}|\S+) (\S+) ` + clfTime + ` (\S+) (\S+) ([0-9A-Z]+) ([A-Z]+\.\S+) (\S+) (?:` + request + `|-) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (?:` +
			quotedText + `|-) (?:` + quotedText + `|-) (\S+)(?: (.*))?`,
		Props: []Prop{{"timestamp.formats", clfPattern}},
	},
	{
		Names: []string{"vhost"}, kin: "nginx variant", What: "the access log of a web server with several hosts",
		Columns: append(columnsOf("virtual_host string"), combined("client_ip")...),
		pattern: `([^\s,]+) ([\d.]{7,15}|[0-9a-f]*:[0-9a-f:]+|\S+\.\S+) (\S+) (\S+) ` + clfTime + ` ` + request + ` (\d{3}|-) (\S+)(?: ` + quotedText + ` ` + quotedText + `)?`,
		Props:   []Prop{{"timestamp.formats", clfPattern}}, open: true,
	},
	{
		Names: []string{"nginx", "apache", "combined", "common"}, What: "the access log of a web server", Columns: combined("client_ip"),
		pattern: clients + ` (\S+) (\S+|.*?) ` + clfTime + ` ` + request + ` (\d{3}|-) (\S+)(?: ` + quotedText + ` ` + quotedText + `)?`,
		Props:   []Prop{{"timestamp.formats", clfPattern}}, open: true,
	},
	{
		Names: []string{"apache_error"}, What: "Apache's error log",
		Columns: columnsOf("time timestamp, module string, level string, pid bigint, tid string, client string, message string"),
		head:    `\[(\w{3} \w{3} +\d+ [\d:.]+ \d{4})\] `,
		pattern: `\[(?:([^:\]]*):)?(\w+)\](?: \[pid (\d+)(?::tid (\d+))?\])?(?: \[client ([^\]]*)\])? ?`,
		start:   `\[\w{3} \w{3} +\d+ [\d:.]+ \d{4}\] `,
		Props:   []Prop{{"timestamp.formats", "EEE MMM dd HH:mm:ss.SSS yyyy,EEE MMM dd HH:mm:ss yyyy"}},
	},
	{
		Names: []string{"nginx_error"}, What: "nginx's error log",
		Columns: columnsOf("time timestamp, level string, pid bigint, tid string, connection bigint, message string"),
		head:    `(\d{4}/\d\d/\d\d [\d:]{8}) \[(\w+)\] `, pattern: `(\d+)#(\d+): (?:\*(\d+) )?`, start: `\d{4}/\d\d/\d\d [\d:]{8} \[`,
		Props: []Prop{{"timestamp.formats", "yyyy/MM/dd HH:mm:ss"}},
	},
	{
		Names: []string{"nlb"}, What: "the TLS log of a network load balancer",
		Columns: columnsOf("type string, version string, time timestamp, elb string, listener string, client_ip string, client_port int, target_ip string, " +
			"target_port int, connection_time bigint, tls_handshake_time bigint, received_bytes bigint, sent_bytes bigint, incoming_tls_alert string, " +
			"chosen_cert_arn string, chosen_cert_serial string, tls_cipher string, tls_protocol_version string, tls_named_group string, domain_name string, " +
			"alpn_fe_protocol string, alpn_be_protocol string, alpn_client_preference_list string, tls_connection_creation_time timestamp, rest string"),
		pattern: `(tls) (\S+) (\S+) (\S+) (\S+) (\S+):(\d+) (\S+?)(?::(\d+))? (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+)(?: (\S+))?(?: (.*))?`,
	},
	{
		Names: []string{"alb"}, What: "the access log of an application load balancer",
		Columns: columnsOf("type string, time timestamp, elb string, client_ip string, client_port int, target_ip string, target_port int, " +
			"request_processing_time double, target_processing_time double, response_processing_time double, elb_status_code int, target_status_code string, " +
			"received_bytes bigint, sent_bytes bigint, method string, url string, protocol string, user_agent string, ssl_cipher string, ssl_protocol string, " +
			"target_group_arn string, trace_id string, domain_name string, chosen_cert_arn string, matched_rule_priority string, request_creation_time timestamp, " +
			"actions_executed string, redirect_url string, error_reason string, rest string"),
		pattern: `(https?|h2|grpcs|wss?) (\S+) (\S+) (\S+):(\d+) (\S+?)(?::(\d+))? (-?[\d.]+) (-?[\d.]+) (-?[\d.]+) (\S+) (\S+) (\S+) (\S+) ` +
			`"(\S*) ` + untilNext + ` ([^" ]*)" ` + quotedText + ` (\S+) (\S+) (\S+) ` + quotedText + ` ` + quotedText + ` ` + quotedText + ` (\S+) (\S+) ` +
			quotedText + ` ` + quotedText + ` ` + quotedText + `(?: (.*))?`,
	},
	{
		Names: []string{"elb"}, What: "the access log of a classic load balancer",
		Columns: columnsOf("time timestamp, elb string, client_ip string, client_port int, backend_ip string, backend_port int, request_processing_time double, " +
			"backend_processing_time double, response_processing_time double, elb_status_code int, backend_status_code string, received_bytes bigint, " +
			"sent_bytes bigint, method string, url string, protocol string, user_agent string, ssl_cipher string, ssl_protocol string"),
		pattern: `(` + isoStamp + `\S*) (\S+) (\S+):(\d+) (\S+?)(?::(\d+))? (-?[\d.]+) (-?[\d.]+) (-?[\d.]+) (\S+) (\S+) (\S+) (\S+) ` +
			`"(\S*) ` + untilNext + ` ([^"]*)"(?: ` + quotedText + ` (\S+) (\S+))?`,
		open: true,
	},
	{
		Names: []string{"squid"}, What: "Squid's access log",
		Columns: columnsOf("time double, duration_ms bigint, client_ip string, result string, status int, bytes bigint, method string, url string, user string, " +
			"hierarchy string, peer string, content_type string"),
		pattern: `(\d+\.\d+) +(\d+) (\S+) (\w+)/(\d+) (\d+) (\w+) (\S+) (\S+) (\w+)/(\S+) (\S+)`, open: true,
	},
	{
		Names: []string{"uwsgi"}, What: "uWSGI's request log",
		Columns: columnsOf("pid bigint, app int, request_number bigint, client_ip string, user string, vars int, time timestamp, method string, path string, " +
			"generated bigint, duration bigint, duration_unit string, protocol string, status int, headers int, header_bytes bigint, switches int, core int"),
		pattern: `\[pid: (\d+)\|app: (-?\d+)\|req: (-?\d+)/\d+\] (\S+) \(([^)]*)\) \{(\d+) vars in \d+ bytes\} \[([^\]]+)\] (\S+) (\S+) => generated (\d+) bytes in (\d+) (\w+) ` +
			`\((\S+) (\d+)\) (\d+) headers in (\d+) bytes \((\d+) switches on core (\d+)\)\S*`, open: true,
		Props: []Prop{{"timestamp.formats", "EEE MMM dd HH:mm:ss yyyy,EEE MMM  d HH:mm:ss yyyy"}},
	},
	{
		Names: []string{"cri"}, kin: "in cri",
		What: "a container's log", Columns: columnsOf("time timestamp, stream string, tag string, message string"),
		head: isoTime + ` `, pattern: `(stdout|stderr) ([PF]) ?`,
	},
	{
		Names: []string{"syslog5424"}, What: "syslog by RFC 5424",
		Columns: columnsOf("priority int, version int, time timestamp, host string, program string, pid string, message_id string, data string, message string"),
		head:    `<(\d+)>(\d+) (\S+) `, pattern: `(\S+) (\S+) (\S+) (\S+) (-|(?:\[(?:[^"\]]|"(?:[^"\\]|\\.)*")*\])+) ?`, start: `<\d+>\d+ `,
	},
	{
		Names: []string{"mysql_slow"}, What: "MySQL's log of slow queries",
		Columns: columnsOf("time string, user string, host string, id bigint, query_time double, lock_time double, rows_sent bigint, rows_examined bigint, query string"),
		head:    `(?:# Time: ([^\n]*)\r?\n)?`,
		pattern: `# User@Host: (\S*)\[[^\]]*\] @ ([^\[]*\[[^\]]*\])(?: +Id: +(\d+))?[^\n]*\n(?:#[^\n]*\n)*?# Query_time: ([\d.]+) +Lock_time: ([\d.]+) +Rows_sent: (\d+) +` +
			`Rows_examined: (\d+)[^\n]*(?:\n#[^\n]*)*\n?`,
		start: `# Time: `, sign: lazyregexp.New(`^# Query_time: `),
	},
	{
		Names: []string{"mysql_error"}, What: "MySQL's error log",
		Columns: columnsOf("time timestamp, thread bigint, level string, code string, subsystem string, message string"),
		head:    isoTime + ` `, pattern: `(\d+) \[(\w+)\](?: \[([^\]]*)\] \[([^\]]*)\])? `, start: isoStamp + `\S* \d+ \[`,
		unlike: compileOnce(`^[^\]]*\] +\[?(?:` + levels + `)\b`),
	},
	{
		Names: []string{"postgres"}, What: "PostgreSQL's log",
		Columns: columnsOf("time timestamp, zone string, pid bigint, session string, level string, message string"),
		head:    `(` + isoStamp + `(?:\.\d+)?) ([A-Z]{2,5}|[+-]\d+) \[(\d+)\](?:: \[\d+-\d+\])? ?`,
		pattern: `([^\n]*?) ?((?:DEBUG\d?|INFO|NOTICE|WARNING|ERROR|LOG|FATAL|PANIC|STATEMENT|DETAIL|HINT|CONTEXT|QUERY|LOCATION)):  ?`,
		start:   isoStamp + `(?:\.\d+)? (?:[A-Z]{2,5}|[+-]\d+) \[\d+\]`,
	},
	{
		Names: []string{"redis"}, What: "Redis's log", Columns: columnsOf("pid bigint, role string, time timestamp, level string, message string"),
		head: `(\d+):([A-Z]) (\d\d \w{3} \d{4} [\d:.]+) `, pattern: `([.*#-]) `,
		Props: []Prop{{"timestamp.formats", "dd MMM yyyy HH:mm:ss.SSS"}},
	},
	{
		Names: []string{"klog", "glog"}, What: "a log of klog", Columns: columnsOf("level string, time string, thread bigint, source string, message string"),
		head: `([IWEF])(\d{4} [\d:.]+) +`, pattern: `(\d+) ([^\]\n]+)\] ?`, start: `[IWEF]\d{4} \d\d:`,
	},
	{
		Names: []string{"ruby", "rails"}, What: "a log of Ruby's Logger",
		Columns: columnsOf("severity string, time timestamp, pid bigint, level string, program string, message string"),
		head:    `([A-Z]), \[` + isoTime + ` +`, pattern: `#(\d+)\] +(\w+) -- ([^:\n]*): ?`, start: `[A-Z], \[` + isoStamp,
	},
	{
		Names: []string{"java"}, What: "a log of java.util.logging", Columns: columnsOf("time timestamp, logger string, method string, level string, message string"),
		head: `(\w{3} \d\d, \d{4} [\d:]+ [AP]M) `, pattern: `(\S+)(?: (\S+))?\r?\n([A-Z]+): `, start: `\w{3} \d\d, \d{4} [\d:]+ [AP]M `,
		sign: lazyregexp.New(`^(?:SEVERE|WARNING|INFO|CONFIG|FINE|FINER|FINEST): `), Props: []Prop{{"timestamp.formats", "MMM dd',' yyyy h:mm:ss a"}},
	},
	{
		Names: []string{"dmesg"}, What: "the kernel's messages", Columns: columnsOf("seconds double, message string"), head: `\[ *(\d+\.\d+)\]`, pattern: ` ?`,
	},
	{
		Names: []string{"macos"}, What: "the output of macOS's log show",
		Columns: columnsOf("time timestamp, thread string, type string, activity string, pid bigint, ttl int, process string, message string"),
		head:    `(` + isoStamp + `\.\d+[+-]\d+) `, pattern: `(\S+) +(\S+) +(\S+) +(\d+) +(\d+) +([^:\n]*): ?`, start: isoStamp + `\.\d+[+-]\d+ 0x`,
		Props: []Prop{{"timestamp.formats", "yyyy-MM-dd HH:mm:ss.SSSZ"}}, Table: []Prop{{"comment.prefix", "Timestamp "}},
	},
	{
		Names: []string{"syslog"}, kin: "syslog",
		What: "syslog", Columns: columnsOf("time string, host string, program string, pid bigint, message string"),
		head: `(?:<\d+>)?(\w{3} [ \d]?\d [\d:]{8}|\d{4}-\d\d-\d\dT\S+) (\S+) ?`, pattern: `([^\s:\[]+|[^:\[\n]+?)(?:\[(\d+)\])?: ?`,
		unlike: compileOnce(`^(?:\w{3} +\d+ )?\S+ +(?:\[|(?:\S+ +)?[^\s:]*\b(?:` + levels + `)\b|` + anyLevels + ` )`),
		start:  `(?:<\d+>)?(?:\w{3} [ \d]?\d [\d:]{8}|\d{4}-\d\d-\d\dT\S+) `,
	},
	{
		Names: []string{"iis", "w3c"}, What: "the log of IIS, in W3C's extended format",
		Columns: columnsOf("date date, time string, s_ip string, cs_method string, cs_uri_stem string, cs_uri_query string, s_port int, cs_username string, " +
			"c_ip string, cs_user_agent string, cs_referer string, sc_status int, sc_substatus int, sc_win32_status bigint, time_taken bigint"),
		Props: []Prop{{"field.delim", " "}, {"serialization.null.format", "-"}}, Table: []Prop{{"comment.prefix", "#"}},
	},
	{
		Names: []string{"cloudfront"}, What: "CloudFront's access log",
		Columns: columnsOf("date date, time string, x_edge_location string, sc_bytes bigint, c_ip string, cs_method string, cs_host string, cs_uri_stem string, " +
			"sc_status int, cs_referer string, cs_user_agent string, cs_uri_query string, cs_cookie string, x_edge_result_type string, x_edge_request_id string, " +
			"x_host_header string, cs_protocol string, cs_bytes bigint, time_taken double, x_forwarded_for string, ssl_protocol string, ssl_cipher string, " +
			"x_edge_response_result_type string, cs_protocol_version string, fle_status string, fle_encrypted_fields int, c_port int, time_to_first_byte double, " +
			"x_edge_detailed_result_type string, sc_content_type string, sc_content_len bigint, sc_range_start bigint, sc_range_end bigint"),
		Props: []Prop{{"field.delim", "\t"}, {"serialization.null.format", "-"}}, Table: []Prop{{"comment.prefix", "#"}},
	},
	{
		Names: []string{"vpcflow"}, What: "VPC's flow log",
		Columns: columnsOf("version int, account_id string, interface_id string, srcaddr string, dstaddr string, srcport int, dstport int, protocol int, " +
			"packets bigint, bytes bigint, `start` bigint, `end` bigint, action string, log_status string"),
		Props: []Prop{{"field.delim", " "}, {"serialization.null.format", "-"}}, Table: []Prop{{"skip.header.line.count", "1"}},
	},
	{
		Names: []string{"cloudtrail"}, What: "CloudTrail's log", SerDe: "com.amazon.emr.hive.serde.CloudTrailSerde",
		Columns: columnsOf("eventversion string, useridentity struct<type:string,principalid:string,arn:string,accountid:string,accesskeyid:string,username:string>, " +
			"eventtime timestamp, eventsource string, eventname string, awsregion string, sourceipaddress string, useragent string, errorcode string, " +
			"errormessage string, requestparameters string, responseelements string, requestid string, eventid string, eventtype string, " +
			"recipientaccountid string, readonly boolean, managementevent boolean, eventcategory string"),
	},
	{Names: []string{"logfmt"}, What: "key=value pairs", SerDe: "logfmt", Columns: columnsOf("time timestamp, level string, msg string")},
}

// combined returns the columns of an access log in the combined log format. client is the name of the first column.
func combined(client string) []LogColumn {
	return columnsOf(client + " string, ident string, user string, time timestamp, method string, path string, protocol string, status int, bytes bigint, " +
		"referer string, user_agent string")
}

// columnsOf parses a comma-separated list of column names and types.
func columnsOf(list string) (out []LogColumn) {
	for list != "" {
		name, rest, _ := strings.Cut(list, " ")
		depth, end := 0, len(rest)
		for i, c := range rest {
			if c == '<' {
				depth++
			} else if c == '>' {
				depth--
			} else if c == ',' && depth == 0 {
				end = i
				break
			}
		}
		out = append(out, LogColumn{strings.Trim(name, "`"), rest[:end]})
		list = strings.TrimPrefix(rest[end:], ", ")
	}
	return out
}

// FindLog returns the log format called name.
func FindLog(name string) (*Log, error) {
	var known []string
	for _, l := range slices.Concat(logFormats, addedFormats) {
		for _, n := range l.Names {
			if strings.EqualFold(n, name) {
				l = l.complete()
				return &l, nil
			}
			known = append(known, n)
		}
	}
	err := diag.Errorf(diag.Unknown, "unknown log format %q", name)
	if hint := diag.DidYouMean(name, known); hint != "" {
		return nil, err.WithHint("%s", hint)
	}
	return nil, err.WithHint("supported: %s", strings.Join(known, ", "))
}

// complete returns a copy of l with the SerDe and the properties that are derived from its regular expression.
func (l Log) complete() Log {
	if l.pattern == "" {
		return l
	}
	l.SerDe = regexSerDe
	pattern := l.pattern
	if l.head != "" {
		pattern = `(?:` + l.head + `(?:` + l.pattern + `)?)?(.*)`
	}
	l.Props = append([]Prop{{property.Regex.Key, pattern}}, l.Props...)
	if l.open {
		l.Props = append(l.Props, Prop{property.RegexFurther.Key, property.FurtherFields})
	}
	if l.start != "" {
		l.Table = append([]Prop{{"record.start", l.start}}, l.Table...)
	}
	return l
}

// Fields returns the value of the log.fields property for the format's standard columns. It returns "" if files of this format do not name their fields
// in a directive.
func (l *Log) Fields() string {
	if l.pattern != "" || !slices.Contains(l.Table, Prop{property.CommentPrefix.Key, "#"}) {
		return ""
	}
	names := make([]string, len(l.Columns))
	for i, c := range l.Columns {
		names[i] = c.Name
	}
	return strings.Join(names, " ")
}

// compiled returns a copy of formats in which usual is set.
func compiled(formats []Log) []Log {
	formats = slices.Clone(formats)
	for i, l := range formats {
		pattern := l.pattern
		if l.head != "" {
			pattern = l.head + pattern + `(.*)`
		} else if l.open {
			pattern += serde.FurtherFields
		}
		formats[i].usual = compileOnce(pattern)
		formats[i].splitter = sync.OnceValue(func() func([]byte) []line { return splitterAt(l.start) })
		formats[i].lenient = sync.OnceValue(func() *javaregex.Regexp { return compile(l.complete().Props[0].Value) })
	}
	return formats
}

// unlikeTest returns a test for the entries that l.unlike finds.
func (l *Log) unlikeTest() func(line) bool {
	if l.unlike == nil {
		return func(line) bool { return false }
	}
	s := l.unlike().Searcher()
	return func(e line) bool {
		m, err := s.Find(e.text)
		return err == nil && m != nil
	}
}

// knownLog returns the table for the predefined log format that matches most entries of s, or nil if there is none.
func knownLog(s Sample) *Guess {
	some := someOf(unindented(linesOf(s.Text)))
	for _, l := range s.formats() {
		if l.pattern != "" && l.mayMatch(some) && l.mayHave(some) {
			if g := l.guess(s); g != nil {
				return g
			}
		}
	}
	return nil
}

// mayHave reports whether enough lines of a sample match this format to justify parsing the whole sample with it.
func (l *Log) mayHave(lines []line) bool {
	usual, isUnlike := l.usual().Searcher(), l.unlikeTest()
	good, unlike := 0, 0
	for i, line := range lines {
		if l.start == "" && (i-good)*2 > len(lines) {
			return false
		}
		if isDecided := good-2*unlike >= len(lines)-i && 2*good >= len(lines); isDecided {
			return true
		}
		if l.sign != nil && l.sign().MatchString(line.text) || matches(usual, line.text) {
			if good++; isUnlike(line) {
				unlike++
			}
		}
	}
	return good > 0 && unlike*2 <= good
}

// guess returns the table for the sample s if s has the log format l. If the format has a message column, a majority of the entries must match, and that
// column captures the rest. Otherwise nine in ten must match, because the rest become rows of NULLs that every query warns about.
func (l *Log) guess(s Sample) *Guess {
	entries := l.splitter()(s.Text)
	for _, p := range l.Table {
		if p.Key == property.CommentPrefix.Key {
			entries = slices.DeleteFunc(entries, func(e line) bool { return strings.HasPrefix(e.text, p.Value) })
		}
	}
	g := l.table(entries)
	if g == nil {
		return nil
	}
	if l.start == "" || entries[0].no > 1 {
		g.skipBlankLines(s.Text)
	}
	g.withLogTimes(s)
	return g
}

// table implements guess for the entries of a sample.
func (l *Log) table(entries []line) *Guess {
	full := l.complete()
	groups, others := groupsOf(l.usual(), entries)
	odd := len(others)
	if l.head != "" && odd > 0 && others[0] == entries[0] { // a banner
		odd--
	}
	if len(others) == len(entries) || odd*2 >= len(entries) || l.head == "" && odd*10 > len(entries) {
		return nil
	}
	if l.plausible != nil && !l.plausible(groups) {
		return nil
	}
	g := &Guess{What: l.What, Family: l.family(), Table: slices.Clone(full.Table), Records: len(entries), log: l}
	if len(others) == 0 {
		g.matched = slices.Clip(entries)
	}
	if l.Names != nil {
		g.Log = l.Names[0]
		if named, _ := FindLog(g.Log); named.Props[0] != full.Props[0] {
			g.Props = append(g.Props, full.Props[0])
		}
	}
	if l.head != "" && len(others) > 0 {
		more, _ := groupsOf(l.lenient(), others)
		for i := range more {
			groups[i] = append(groups[i], more[i]...)
		}
		others = nil
	}
	for _, e := range others[:min(len(others), maxMisfits)] {
		g.misfits = append(g.misfits, Misfit{e.no, shorten(e.text)})
	}
	for i, c := range l.Columns {
		column := l.checked(c, groups[i])
		column.Sure = (len(entries) - len(others)) * 100 / len(entries)
		g.Columns = append(g.Columns, column)
	}
	if l.open {
		g.further(groups[len(l.Columns)], logfields.Numbered)
	} else if propOf(l.Props, property.RegexFurther.Key) == property.FurtherCEF {
		g.further(groups[len(l.Columns)-1], logfields.Spaced)
	}
	g.timeFrom(l.times)
	g.markMisreadColumns()
	return g
}

// checked returns the column c of the log format with its predefined type if all values parse as that type. Otherwise the type is inferred from the
// values.
func (l *Log) checked(c LogColumn, values []cell) Column {
	column := Column{Name: c.Name, Type: c.Type, values: values}
	if c.Type == "string" {
		if c.Name == "time" && len(values) > 0 {
			if found := typed(c.Name, values); found.Type == "timestamp" {
				return found
			}
			column.Note, column.Tell = "unsure: a time that may have no year", true
			column.Harmless = true
		}
		return column
	}
	formats := ""
	if i := slices.IndexFunc(l.Props, func(p Prop) bool { return p.Key == property.TimestampFormats.Key }); i >= 0 {
		formats = l.Props[i].Value
	}
	t, err := datatype.Parse(c.Type)
	if err != nil {
		panic(err) // a type of this package
	}
	values = present(values)
	if c.Type != "timestamp" {
		if firstUnread(t, nil, []part{{cells: values}}) == nil {
			return column
		}
		return typed(c.Name, values)
	}
	if readsTimes(formats, values) {
		return column
	}
	return despiteDamage(typed(c.Name, values), func(name string, some []cell) Column {
		if formats != "" && readsTimes(formats, some) {
			return Column{Name: name, Type: c.Type, Formats: []string{formats}}
		}
		return typed(name, some)
	})
}

// further adds columns for the extra fields that follow the standard fields of a log format. rests holds the remaining text of each entry.
func (g *Guess) further(rests []cell, style logfields.Style) {
	k := newKeyed(g, style)
	k.CutsLists = style == logfields.Numbered && !haveLists(rests)
	for _, rest := range rests {
		k.add(rest)
	}
	if len(k.Names) > 0 {
		g.What += " with further fields"
		g.typeColumns(k.Names, k.values)
	}
}

// haveLists reports whether the commas in the further fields of a log are within lists, and do not separate columns.
// The number of fields then varies less if each list counts as one.
func haveLists(rests []cell) bool {
	if !slices.ContainsFunc(rests, func(rest cell) bool { return logfields.MayHaveList([]byte(rest.text)) }) {
		return false
	}
	cut, joined := map[int]bool{}, map[int]bool{}
	for _, rest := range rests {
		items, fields := logfields.CountUnnamed([]byte(rest.text))
		cut[items], joined[fields] = true, true
	}
	return len(joined) < len(cut)
}

func shorten(s string) string {
	s, _, _ = strings.Cut(s, "\n")
	if r := []rune(s); len(r) > 60 {
		return string(r[:60]) + "…"
	}
	return s
}

// family returns the Guess.Family of the log.
func (l *Log) family() string {
	if l.kin != "" || l.Names == nil {
		return l.kin
	}
	return l.Names[0] + " variant" // the name itself is the kind of the unchanged format
}
