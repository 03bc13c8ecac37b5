package infer

import (
	"fmt"
	"strings"

	"github.com/winnowdb/winnow/exec/javaregex"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/proto/diag"
)

// Log is a log format that STORED AS LOG knows by name.
type Log struct {
	Names   []string // the first is shown
	What    string
	Columns []LogColumn
	SerDe   string
	Props   []Prop
	Table   []Prop
	pattern string // of an entry; its groups are the columns
	start   string // how an entry begins, if it may have several lines
	// open logs may have further fields at the end of a line, as people add them to the usual ones.
	open bool
}

// LogColumn is a column of a Log.
type LogColumn struct{ Name, Type string }

// Pieces of patterns.
const (
	quotedText = `"((?:[^"\\]|\\.)*)"`
	request    = `"([A-Z]*) ?((?:[^"\\]|\\.)*?)(?: (HTTP/[0-9.]+))?"`
	clfTime    = `\[([^\]]*)\]`
	isoStamp   = `\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d`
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
			`(-?\d+)/(-?\d+)/(-?\d+)/(-?\d+)/\+?(-?\d+) (-?\d+) \+?(\d+) (\S+) (\S+) (\S{4}) (\d+)/(\d+)/(\d+)/(\d+)/(\+?\d+) (\d+)/(\d+) ?(\{.*\})? ` + request + `.*`,
		Props: []Prop{{"timestamp.formats", "dd/MMM/yyyy:HH:mm:ss.SSS"}},
	},
	{
		Names: []string{"traefik"}, What: "Traefik's access log",
		Columns: append(combined("client_ip"), columnsOf("request_count bigint, router string, server_url string, duration_ms bigint")...),
		pattern: `(\S+) (\S+) (\S+) ` + clfTime + ` ` + request + ` (\S+) (\S+) ` + quotedText + ` ` + quotedText + ` (\d+) ` + quotedText + ` ` + quotedText + ` (\d+)ms`,
		Props:   []Prop{{"timestamp.formats", clfPattern}},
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
		Names: []string{"vhost"}, What: "the access log of a web server with several hosts",
		Columns: append(columnsOf("virtual_host string"), combined("client_ip")...),
		pattern: `(\S+) ([\d.]{7,15}|[0-9a-f]*:[0-9a-f:]+|\S+\.\S+) (\S+) (\S+) ` + clfTime + ` ` + request + ` (\d{3}|-) (\S+)(?: ` + quotedText + ` ` + quotedText + `)?`,
		Props:   []Prop{{"timestamp.formats", clfPattern}}, open: true,
	},
	{
		Names: []string{"nginx", "apache", "combined", "common"}, What: "the access log of a web server", Columns: combined("client_ip"),
		pattern: `(\S+) (\S+) (\S+|.*?) ` + clfTime + ` ` + request + ` (\d{3}|-) (\S+)(?: ` + quotedText + ` ` + quotedText + `)?`,
		Props:   []Prop{{"timestamp.formats", clfPattern}}, open: true,
	},
	{
		Names: []string{"apache_error"}, What: "Apache's error log",
		Columns: columnsOf("time timestamp, module string, level string, pid bigint, tid string, client string, message string"),
		pattern: `\[(\w{3} \w{3} +\d+ [\d:.]+ \d{4})\] \[(?:([^:\]]*):)?(\w+)\](?: \[pid (\d+)(?::tid (\d+))?\])?(?: \[client ([^\]]*)\])? ?(.*)`,
		start:   `\[\w{3} \w{3} +\d+ [\d:.]+ \d{4}\] `,
		Props:   []Prop{{"timestamp.formats", "EEE MMM dd HH:mm:ss.SSS yyyy,EEE MMM dd HH:mm:ss yyyy"}},
	},
	{
		Names: []string{"nginx_error"}, What: "nginx's error log",
		Columns: columnsOf("time timestamp, level string, pid bigint, tid string, connection bigint, message string"),
		pattern: `(\d{4}/\d\d/\d\d [\d:]{8}) \[(\w+)\] (\d+)#(\d+): (?:\*(\d+) )?(.*)`, start: `\d{4}/\d\d/\d\d [\d:]{8} \[`,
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
			`"(\S*) ((?:[^"\\]|\\.)*?) ([^" ]*)" ` + quotedText + ` (\S+) (\S+) (\S+) ` + quotedText + ` ` + quotedText + ` ` + quotedText + ` (\S+) (\S+) ` +
			quotedText + ` ` + quotedText + ` ` + quotedText + `(?: (.*))?`,
	},
	{
		Names: []string{"elb"}, What: "the access log of a classic load balancer",
		Columns: columnsOf("time timestamp, elb string, client_ip string, client_port int, backend_ip string, backend_port int, request_processing_time double, " +
			"backend_processing_time double, response_processing_time double, elb_status_code int, backend_status_code string, received_bytes bigint, " +
			"sent_bytes bigint, method string, url string, protocol string, user_agent string, ssl_cipher string, ssl_protocol string"),
		pattern: `(` + isoStamp + `\S*) (\S+) (\S+):(\d+) (\S+?)(?::(\d+))? (-?[\d.]+) (-?[\d.]+) (-?[\d.]+) (\S+) (\S+) (\S+) (\S+) ` +
			`"(\S*) ((?:[^"\\]|\\.)*?) ([^"]*)"(?: ` + quotedText + ` (\S+) (\S+))?`,
	},
	{
		Names: []string{"squid"}, What: "Squid's access log",
		Columns: columnsOf("time double, duration_ms bigint, client_ip string, result string, status int, bytes bigint, method string, url string, user string, " +
			"hierarchy string, peer string, content_type string"),
		pattern: `(\d+\.\d+) +(\d+) (\S+) (\w+)/(\d+) (\d+) (\w+) (\S+) (\S+) (\w+)/(\S+) (\S+)`,
	},
	{
		Names: []string{"uwsgi"}, What: "uWSGI's request log",
		Columns: columnsOf("pid bigint, app int, request_number bigint, client_ip string, user string, vars int, time timestamp, method string, path string, " +
			"generated bigint, duration bigint, duration_unit string, protocol string, status int, headers int, header_bytes bigint, switches int, core int"),
		pattern: `\[pid: (\d+)\|app: (-?\d+)\|req: (-?\d+)/\d+\] (\S+) \(([^)]*)\) \{(\d+) vars in \d+ bytes\} \[([^\]]+)\] (\S+) (\S+) => generated (\d+) bytes in (\d+) (\w+) ` +
			`\((\S+) (\d+)\) (\d+) headers in (\d+) bytes \((\d+) switches on core (\d+)\).*`,
		Props: []Prop{{"timestamp.formats", "EEE MMM dd HH:mm:ss yyyy,EEE MMM  d HH:mm:ss yyyy"}},
	},
	{
		Names: []string{"cri"}, What: "a container's log", Columns: columnsOf("time timestamp, stream string, tag string, message string"),
		pattern: `(` + isoStamp + `\S*) (stdout|stderr) ([PF]) ?(.*)`,
	},
	{
		Names: []string{"syslog5424"}, What: "syslog by RFC 5424",
		Columns: columnsOf("priority int, version int, time timestamp, host string, program string, pid string, message_id string, data string, message string"),
		pattern: `<(\d+)>(\d+) (\S+) (\S+) (\S+) (\S+) (\S+) (-|(?:\[(?:[^"\]]|"(?:[^"\\]|\\.)*")*\])+) ?(.*)`, start: `<\d+>\d+ `,
	},
	{
		Names: []string{"mysql_slow"}, What: "MySQL's log of slow queries",
		Columns: columnsOf("time string, user string, host string, id bigint, query_time double, lock_time double, rows_sent bigint, rows_examined bigint, query string"),
		pattern: `(?:# Time: ([^\n]*)\r?\n)?# User@Host: (\S*)\[[^\]]*\] @ ([^\[]*\[[^\]]*\])(?: +Id: +(\d+))?[^\n]*\n(?:#[^\n]*\n)*?# Query_time: ([\d.]+) +Lock_time: ([\d.]+) +Rows_sent: (\d+) +` +
			`Rows_examined: (\d+)[^\n]*(?:\n#[^\n]*)*\n?(.*)`,
		start: `# Time: `,
	},
	{
		Names: []string{"mysql_error"}, What: "MySQL's error log",
		Columns: columnsOf("time timestamp, thread bigint, level string, code string, subsystem string, message string"),
		pattern: `(` + isoStamp + `\S*) (\d+) \[(\w+)\](?: \[([^\]]*)\] \[([^\]]*)\])? (.*)`, start: isoStamp + `\S* \d+ \[`,
	},
	{
		Names: []string{"postgres"}, What: "PostgreSQL's log",
		Columns: columnsOf("time timestamp, zone string, pid bigint, session string, level string, message string"),
		pattern: `(` + isoStamp + `(?:\.\d+)?) ([A-Z]{2,5}|[+-]\d+) \[(\d+)\](?:: \[\d+-\d+\])? ?(.*?) ?((?:DEBUG\d?|INFO|NOTICE|WARNING|ERROR|LOG|FATAL|PANIC|STATEMENT|DETAIL|HINT|CONTEXT|QUERY|LOCATION)):  ?(.*)`,
		start:   isoStamp + `(?:\.\d+)? (?:[A-Z]{2,5}|[+-]\d+) \[\d+\]`,
	},
	{
		Names: []string{"redis"}, What: "Redis's log", Columns: columnsOf("pid bigint, role string, time timestamp, level string, message string"),
		pattern: `(\d+):([A-Z]) (\d\d \w{3} \d{4} [\d:.]+) ([.*#-]) (.*)`,
		Props:   []Prop{{"timestamp.formats", "dd MMM yyyy HH:mm:ss.SSS"}},
	},
	{
		Names: []string{"klog", "glog"}, What: "a log of klog", Columns: columnsOf("level string, time string, thread bigint, source string, message string"),
		pattern: `([IWEF])(\d{4} [\d:.]+) +(\d+) ([^\]]+)\] ?(.*)`, start: `[IWEF]\d{4} \d\d:`,
	},
	{
		Names: []string{"ruby", "rails"}, What: "a log of Ruby's Logger",
		Columns: columnsOf("severity string, time timestamp, pid bigint, level string, program string, message string"),
		pattern: `([A-Z]), \[(` + isoStamp + `\S*) +#(\d+)\] +(\w+) -- ([^:]*): ?(.*)`, start: `[A-Z], \[` + isoStamp,
	},
	{
		Names: []string{"dmesg"}, What: "the kernel's messages", Columns: columnsOf("seconds double, message string"), pattern: `\[ *(\d+\.\d+)\] ?(.*)`,
	},
	{
		Names: []string{"macos"}, What: "what macOS's log show writes",
		Columns: columnsOf("time timestamp, thread string, type string, activity string, pid bigint, ttl int, process string, message string"),
		pattern: `(` + isoStamp + `\.\d+[+-]\d+) (\S+) +(\S+) +(\S+) +(\d+) +(\d+) +([^:]*): ?(.*)`, start: isoStamp + `\.\d+[+-]\d+ 0x`,
		Props: []Prop{{"timestamp.formats", "yyyy-MM-dd HH:mm:ss.SSSZ"}}, Table: []Prop{{"comment.prefix", "Timestamp "}},
	},
	{
		Names: []string{"syslog"}, What: "syslog", Columns: columnsOf("time string, host string, program string, pid bigint, message string"),
		pattern: `(?:<\d+>)?(\w{3} [ \d]?\d [\d:]{8}|\d{4}-\d\d-\d\dT\S+) (\S+) ([^\s:\[]+|[^:\[]+?)(?:\[(\d+)\])?: ?(.*)`,
		start:   `(?:<\d+>)?(?:\w{3} [ \d]?\d [\d:]{8}|\d{4}-\d\d-\d\dT\S+) `,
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

// combined returns the columns of the usual access log.
func combined(client string) []LogColumn {
	return columnsOf(client + " string, ident string, user string, time timestamp, method string, path string, protocol string, status int, bytes bigint, " +
		"referer string, user_agent string")
}

// columnsOf reads a list of names and types.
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
	for i := range logFormats {
		for _, n := range logFormats[i].Names {
			if strings.EqualFold(n, name) {
				l := logFormats[i].complete()
				return &l, nil
			}
			known = append(known, n)
		}
	}
	err := diag.Errorf(diag.Unknown, "no log format %q", name)
	if hint := diag.DidYouMean(name, known); hint != "" {
		return nil, err.WithHint("%s", hint)
	}
	return nil, err.WithHint("supported: %s", strings.Join(known, ", "))
}

// complete adds the properties that follow from the pattern.
func (l Log) complete() Log {
	if l.pattern == "" {
		return l
	}
	l.SerDe = regexSerDe
	l.Props = append([]Prop{{"input.regex", l.pattern}}, l.Props...)
	if l.start != "" {
		l.Table = append([]Prop{{"record.start", l.start}}, l.Table...)
	}
	return l
}

// knownLog finds the log format that most entries have.
func knownLog(s Sample) *Guess {
	for i := range logFormats {
		if l := &logFormats[i]; l.pattern != "" {
			if g := l.guess(s); g != nil {
				return g
			}
		}
	}
	return nil
}

// entriesOf cuts text into records as a table with these properties does.
func entriesOf(text []byte, props []Prop) []line {
	p := map[string]string{}
	for _, of := range props {
		p[of.Key] = of.Value
	}
	f, err := serde.Lookup("lines")
	if err != nil {
		panic(err) // it is built in
	}
	t, err := f.Open(serde.Spec{Columns: []serde.Column{{Name: "line", Type: textType}}, Props: p})
	if err != nil {
		panic(err) // properties of this package
	}
	var out []line
	no := 1
	for len(text) > 0 {
		rec, n := t.Framing.Next(text, true)
		if comment := p["comment.prefix"]; len(rec) > 0 && (comment == "" || !strings.HasPrefix(string(rec), comment)) {
			out = append(out, line{string(rec), no})
		}
		no += strings.Count(string(text[:n]), "\n")
		text = text[n:]
	}
	return out
}

// guess returns the table of s if nine of ten entries are of the format.
func (l *Log) guess(s Sample) *Guess {
	full := l.complete()
	entries := entriesOf(s.Text, full.Table)
	if len(entries) == 0 {
		return nil
	}
	rest := ""
	if l.open {
		rest = `((?: .*)?)`
	}
	re, err := javaregex.Compile(l.pattern+rest, javaregex.DotAll)
	if err != nil {
		panic(fmt.Sprintf("log format %s: %s", l.Names[0], err))
	}
	g := &Guess{What: l.What, Log: l.Names[0], Table: full.Table, Records: len(entries)}
	var extra []string
	bad, searcher := 0, re.Searcher()
	for i, e := range entries {
		m, err := searcher.FullMatch(e.text)
		if err != nil || m == nil {
			if len(g.misfits) < maxMisfits {
				g.misfits = append(g.misfits, Misfit{e.no, shorten(e.text)})
			}
			if bad++; bad*10 > len(entries) || bad > 20 && bad*2 > i {
				return nil
			}
			continue
		}
		if l.open {
			extra = append(extra, e.text[m[len(m)-2]:m[len(m)-1]])
		}
	}
	for _, c := range l.Columns {
		g.Columns = append(g.Columns, Column{Name: c.Name, Type: c.Type, Sure: (len(entries) - bad) * 100 / len(entries), Note: logNote(c)})
	}
	if l.open {
		g.further(l, extra)
	}
	return g
}

// logNote returns a note about a column of a known log format that can vary.
func logNote(c LogColumn) string {
	if c.Name == "time" && c.Type == "string" {
		return "unsure: a time whose year may not be written"
	}
	return ""
}

// further adds columns for the fields that follow the usual ones.
func (g *Guess) further(l *Log, rests []string) {
	pattern, columns := tokens(rests)
	if len(columns) == 0 {
		return
	}
	g.SerDe, g.Log = regexSerDe, ""
	g.set("input.regex", l.pattern+pattern)
	g.Props = append(g.Props, l.Props...)
	g.What += " with further fields"
	for i, values := range columns {
		name := fmt.Sprintf("extra%d", i+1)
		c := typed(name, values)
		if c.Type != "double" && c.Type != "bigint" {
			c = Column{Name: name, Type: "string", Sure: 100}
		}
		g.Columns = append(g.Columns, c)
	}
}

func shorten(s string) string {
	s, _, _ = strings.Cut(s, "\n")
	if r := []rune(s); len(r) > 60 {
		return string(r[:60]) + "…"
	}
	return s
}
