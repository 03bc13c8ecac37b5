package warehousetest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// event is what a generated record says. An empty user or amount is NULL.
type event struct {
	id      string // unique, and of the form r12x
	user    string
	amount  string // digits, or badAmount
	time    time.Time
	note    string
	day     string // of its file
	corrupt bool   // its record does not have the table's format
}

const badAmount = "many"

func (e *event) stamp() string { return e.time.Format(time.DateTime) }

// fields returns the values of eventColumns.
func (e *event) fields(null string) []string {
	return []string{e.stamp(), e.id, cmp.Or(e.user, null), cmp.Or(e.amount, null), e.note}
}

const eventColumns = "(ts timestamp, id string, who string, amount int, note string)"

// recordFormat says how events are written, and which table reads them.
type recordFormat struct {
	columns, rowFormat string // if both are empty, the table is inferred
	properties         []string
	user, amount       string // the names of these columns; "": there is none
	extension          string

	head    func() string       // begins a file
	filler  func() string       // may precede a record, and is not part of one
	record  func(*event) string // without its end
	corrupt func(*event) string // likewise; nil: the format has no corrupt records
	end     string              // follows each record, except perhaps the last of a file

	hasNulls, hasBadValues, hasNoTime, hasNoYear, isParquet bool
}

func (f *recordFormat) isInferred() bool { return f.columns == "" && f.rowFormat == "" }

func (f *recordFormat) set(key, value string) {
	f.properties = append(f.properties, fmt.Sprintf("'%s'='%s'", key, value))
}

// dice makes the random choices of one seed.
type dice struct{ *rand.Rand }

func (d dice) oneIn(n int) bool { return d.IntN(n) == 0 }

func (d dice) pick(texts ...string) string { return texts[d.IntN(len(texts))] }

// rarely returns a function that mostly returns "", and otherwise one of the texts.
func (d dice) rarely(texts ...string) func() string {
	return func() string {
		if len(texts) > 0 && d.oneIn(6) {
			return d.pick(texts...)
		}
		return ""
	}
}

// recordFormats are the formats from which rows can be deleted. Each function chooses a variant.
var recordFormats = []struct {
	name   string
	choose func(dice) *recordFormat
}{
	{"delimited", delimitedFormat}, {"multidelimit", multiDelimitFormat}, {"csv", csvFormat},
	{"inferred-csv", inferredCSVFormat},
	{"json", func(d dice) *recordFormat { return jsonFormat(d, "stored as jsonfile") }},
	{"openx", func(d dice) *recordFormat { return jsonFormat(d, "row format serde 'openx'") }},
	{"inferred-json", func(d dice) *recordFormat { return jsonFormat(d, "") }},
	{"regex", regexFormat}, {"grok", grokFormat}, {"logfmt", logfmtFormat}, {"lines", linesFormat},
	{"java", javaFormat}, {"syslog", syslogFormat}, {"nginx", nginxFormat}, {"w3c", w3cFormat},
	{"docker", dockerFormat}, {"cri", criFormat}, {"parquet", parquetFormat},
}

// declaredFormat returns a format with eventColumns.
func declaredFormat(d dice, rowFormat string) *recordFormat {
	return &recordFormat{columns: eventColumns, rowFormat: rowFormat, user: "who", amount: "amount", extension: ".log",
		end: d.pick("\n", "\n", "\r\n"), hasNulls: true, hasBadValues: true}
}

// logFormat returns a built-in format, or an inferred one if the name is empty.
func logFormat(d dice, name, user, amount string) *recordFormat {
	f := &recordFormat{user: user, amount: amount, extension: ".log", end: d.pick("\n", "\n", "\r\n")}
	if name != "" {
		f.rowFormat = "stored as log '" + name + "'"
	}
	return f
}

// withTextProperties adds some of a record delimiter, a byte order mark, header lines, comments and blank lines.
func (f *recordFormat) withTextProperties(d dice, header string) *recordFormat {
	if d.oneIn(5) {
		f.end = d.pick("<E>", "~", "%%%")
		f.set("textinputformat.record.delimiter", f.end)
	} else if d.oneIn(8) {
		f.end = "\r"
	}
	headers := d.IntN(3)
	f.set("skip.header.line.count", strconv.Itoa(headers))
	f.head = func() string { return d.pick("", "", "\ufeff") + strings.Repeat(header+f.end, headers) }
	var fillers []string
	if d.oneIn(2) {
		f.set("comment.prefix", "#")
		fillers = append(fillers, "# ann was here"+f.end, "#"+f.end+"# twice"+f.end)
	}
	if d.oneIn(2) {
		f.set("skip.blank.lines", "true")
		fillers = append(fillers, f.end, f.end+f.end)
	}
	f.filler = d.rarely(fillers...)
	return f
}

func delimitedFormat(d dice) *recordFormat {
	separator := d.pick(",", "\t", "|")
	f := declaredFormat(d, "row format delimited fields terminated by '"+separator+"'")
	f.record = func(e *event) string {
		return strings.Join(e.fields(`\N`), separator) + d.pick("", "", separator+"surplus")
	}
	return f.withTextProperties(d, "a header")
}

func multiDelimitFormat(d dice) *recordFormat {
	f := declaredFormat(d, "row format serde 'multidelimit' with serdeproperties ('field.delim'='|+|')")
	f.record = func(e *event) string { return strings.Join(e.fields(`\N`), "|+|") }
	return f.withTextProperties(d, "a header")
}

// csvRecord writes an event whose note may have a separator, quotes, and line breaks before text like a record.
func csvRecord(d dice, e *event, separator string, lineBreaks bool) string {
	fields := e.fields("")
	notes := []string{e.note, `"` + e.note + separator + ` ""so"""`}
	if lineBreaks {
		notes = append(notes, `"`+e.note+"\n\n# more\r\n"+e.stamp()+separator+"x"+separator+`y"`)
	}
	fields[4] = d.pick(notes...)
	if d.oneIn(4) {
		fields[1] = `"` + e.id + `"`
	}
	return strings.Join(fields, separator)
}

func inLatin1(text string) string { return strings.ReplaceAll(text, "é", "\xe9") }

func csvFormat(d dice) *recordFormat {
	multiline := d.oneIn(2)
	f := declaredFormat(d, fmt.Sprintf("row format serde 'csv' with serdeproperties ('typed'='spark', 'multiline'='%t')",
		multiline))
	f.extension = ".csv"
	f.record = func(e *event) string { return csvRecord(d, e, ",", multiline) }
	switch {
	case d.oneIn(3):
		f.set("serialization.encoding", "ISO-8859-1")
		f.record = func(e *event) string { return inLatin1(csvRecord(d, e, ",", multiline)) }
	case multiline:
		f.set("skip.header.line.count", "1")
		f.head = func() string { return d.pick("", "\ufeff") + "ts,id,who,amount,note" + f.end }
	default:
		f.withTextProperties(d, "ts,id,who,amount,note")
	}
	return f
}

// inferredCSVFormat has files that differ in their separator and their encoding.
func inferredCSVFormat(d dice) *recordFormat {
	f := logFormat(d, "", "who", "amount")
	f.user, f.extension, f.hasNulls = "nullif(who, '')", ".csv", true
	separator, latin1, multiline := "", false, d.oneIn(2)
	f.head = func() string {
		separator, latin1 = d.pick(",", ",", ";"), d.oneIn(3)
		header := strings.ReplaceAll("ts,id,who,amount,note", ",", separator) + f.end
		if !latin1 && d.oneIn(3) {
			return "\ufeff" + header
		}
		return header
	}
	f.record = func(e *event) string {
		if latin1 {
			return inLatin1(csvRecord(d, e, separator, multiline))
		}
		return csvRecord(d, e, separator, multiline)
	}
	return f
}

// jsonMembers returns the members of an event's object in a random order, with some that no table declares.
func jsonMembers(d dice, e *event) []string {
	members := []string{`"ts":"` + e.stamp() + `"`, `"id":"` + e.id + `"`, `"note": "` + e.note + ` \"}{\u00e9\n"`}
	if e.user != "" {
		members = append(members, `"who":"`+e.user+`"`)
	} else if d.oneIn(2) {
		members = append(members, `"who":null`)
	}
	if e.amount == badAmount {
		members = append(members, `"amount":"`+badAmount+`"`)
	} else if e.amount != "" {
		members = append(members, `"amount":`+e.amount)
	}
	if d.oneIn(2) {
		members = append(members, `"extra":{"list":[1.50,{"deep":"]"}],"big":1e3}`)
	}
	d.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	return members
}

func jsonFormat(d dice, rowFormat string) *recordFormat {
	f := declaredFormat(d, rowFormat)
	f.extension = ".json"
	if rowFormat == "" {
		f.columns, f.hasBadValues = "", false
	}
	f.head = d.rarely("\ufeff")
	f.record = func(e *event) string { return "{" + strings.Join(jsonMembers(d, e), ",") + "}" }
	switch d.pick("lines", "lines", "pretty", "together") {
	case "lines":
		f.filler = d.rarely(f.end)
		if !f.isInferred() {
			f.set("skip.blank.lines", "true")
			f.corrupt = func(e *event) string {
				return d.pick(`{"id":"`+e.id+`","who":"ann","no`, `{"id":"`+e.id+`"} by ann`, "panic in "+e.id)
			}
		}
	case "pretty":
		f.filler = d.rarely(f.end)
		f.record = func(e *event) string {
			return "{" + f.end + "  " + strings.Join(jsonMembers(d, e), ","+f.end+"  ") + f.end + "}"
		}
	case "together":
		f.end = ""
		if !f.isInferred() && d.oneIn(2) { // detection would take some of these files for lines
			f.set("json.records", "values")
			f.record = func(e *event) string {
				return "{" + strings.Join(jsonMembers(d, e), d.pick(",", ",\n")) + "}" + d.pick("", " ", "\n", "\r\n")
			}
		}
	}
	return f
}

func spacedRecord(e *event) string {
	user := ""
	if e.user != "" {
		user = " by " + e.user
	}
	return fmt.Sprintf("%s %s%s [%s] %s", e.stamp(), e.id, user, e.amount, e.note)
}

func garbledRecord(e *event) string { return "2020-garbled " + e.id + " of ann" }

func regexFormat(d dice) *recordFormat {
	f := declaredFormat(d, `row format serde 'regex' with serdeproperties
		('input.regex'='(?s)(\\S+ [0-9:]+) (\\S+)(?: by (\\S+))? \\[(\\w+)?\\] (.*)')`)
	f.record, f.corrupt = spacedRecord, garbledRecord
	if d.oneIn(2) {
		return f.withTextProperties(d, "a header")
	}
	f.set("record.start", `\\d{4}-`)
	f.record = func(e *event) string { return spacedRecord(e) + stackTrace(d, f.end) }
	return f
}

func grokFormat(d dice) *recordFormat {
	f := declaredFormat(d, `row format serde 'grok' with serdeproperties ('input.format'=
		'%{TIMESTAMP_ISO8601:ts} %{WORD:id}(?: by %{WORD:who})? \\[%{WORD:amount}?\\] %{GREEDYDATA:note}')`)
	f.record, f.corrupt = spacedRecord, garbledRecord
	return f.withTextProperties(d, "a header")
}

func logfmtFormat(d dice) *recordFormat {
	f := declaredFormat(d, "row format serde 'logfmt'")
	f.record = func(e *event) string {
		pairs := []string{`ts="` + e.stamp() + `"`, "id=" + e.id, "who=" + e.user, "amount=" + e.amount,
			`note="` + e.note + `"`, d.pick("extra=1", "extra=")}
		return strings.Join(slices.DeleteFunc(pairs, func(pair string) bool { return strings.HasSuffix(pair, "=") }), " ")
	}
	return f.withTextProperties(d, "a header")
}

func linesFormat(d dice) *recordFormat {
	f := declaredFormat(d, "row format serde 'lines'")
	f.columns, f.user, f.amount, f.hasNoTime = "(line string)", `nullif(regexp_extract(line, ' by (\\w+)'), '')`, "", true
	f.record = func(e *event) string { return spacedRecord(e) + d.pick("", "", " \xff\x01 ") }
	return f.withTextProperties(d, "a header")
}

// stackTrace returns the further lines of an entry, or none.
func stackTrace(d dice, end string) string {
	if !d.oneIn(3) {
		return ""
	}
	frames := strings.Repeat(end+"\tat app.Main.run(Main.java:10)", 1+d.IntN(8))
	return end + "java.lang.IllegalStateException: full" + frames + d.pick("", end+end+"Caused by: x.Y"+frames)
}

func javaFormat(d dice) *recordFormat {
	if d.oneIn(2) {
		f := logFormat(d, "java", "substr(logger, 5, 3)", "")
		f.record = func(e *event) string {
			return fmt.Sprintf("%s app.%s run%sSEVERE: %s %s%s", e.time.Format("Jan 02, 2006 3:04:05 PM"), e.user, f.end,
				e.id, e.note, stackTrace(d, f.end))
		}
		return f
	}
	f := logFormat(d, "", "thread", "")
	f.record = func(e *event) string {
		return fmt.Sprintf("%s,000 %s [%s] com.shop.Cart - %s %s%s", e.stamp(), d.pick("INFO", "ERROR"), e.user, e.id,
			e.note, stackTrace(d, f.end))
	}
	return f
}

func syslogFormat(d dice) *recordFormat {
	f := logFormat(d, d.pick("syslog", ""), "host", "pid")
	f.hasNoYear = true
	f.record = func(e *event) string {
		return fmt.Sprintf("%s %s sshd[%s]: %s %s", e.time.Format(time.Stamp), e.user, e.amount, e.id, e.note)
	}
	return f
}

func nginxFormat(d dice) *recordFormat {
	f := logFormat(d, d.pick("nginx", ""), "substr(path, 2, 3)", "bytes")
	f.record = func(e *event) string {
		return fmt.Sprintf(`192.0.2.1 - - [%s] "GET /%s/%s HTTP/1.1" 200 %s "-" "%s"`,
			e.time.Format("02/Jan/2006:15:04:05 -0700"), e.user, e.id, e.amount, e.note)
	}
	if !f.isInferred() {
		f.corrupt = garbledRecord
	}
	return f
}

// w3cFormat changes the order of the fields in the middle of files.
func w3cFormat(d dice) *recordFormat {
	f := logFormat(d, d.pick("iis", ""), "cs_username", "sc_status")
	f.hasNulls = true
	names := []string{"cs-uri-stem", "cs-username", "sc-status", "c-ip"}
	f.head = func() string {
		d.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
		return "#Software: Microsoft Internet Information Services 10.0" + f.end +
			"#Fields: date time " + strings.Join(names, " ") + f.end
	}
	f.filler = func() string {
		if d.oneIn(6) {
			return f.head()
		}
		return ""
	}
	f.record = func(e *event) string {
		values := map[string]string{"cs-uri-stem": "/" + e.id, "cs-username": e.user, "sc-status": e.amount,
			"c-ip": "192.0.2.1"}
		text := e.stamp()
		for _, name := range names {
			text += " " + cmp.Or(values[name], "-")
		}
		return text
	}
	return f
}

func containerPayload(e *event) string {
	return fmt.Sprintf(`{"level":"info","id":"%s","who":"%s","amount":%s,"msg":"%s"}`, e.id, e.user, e.amount, e.note)
}

func dockerFormat(d dice) *recordFormat {
	f := logFormat(d, "", "who", "amount")
	f.end = "\n"
	f.record = func(e *event) string {
		return fmt.Sprintf(`{"log":%q,"stream":"%s","time":"%s"}`, containerPayload(e)+"\n", d.pick("stdout", "stderr"),
			e.time.Format(time.RFC3339))
	}
	return f
}

func criFormat(d dice) *recordFormat {
	f := logFormat(d, "", "who", "amount")
	if d.oneIn(3) {
		f = logFormat(d, "cri", "get_json_object(message, '$.who')", "")
	}
	f.end = "\n"
	f.record = func(e *event) string {
		return e.time.Format(time.RFC3339) + d.pick(" stdout", " stderr") + " F " + containerPayload(e)
	}
	return f
}

func parquetFormat(d dice) *recordFormat {
	f := declaredFormat(d, "stored as parquet")
	f.columns = d.pick(eventColumns, "(id string, amount bigint, who string, ts timestamp, meta struct<tags:array<string>>)")
	f.extension, f.end, f.hasBadValues, f.isParquet = ".parquet", "", false, true
	f.record = func(e *event) string { return parquetRecord(d, e) }
	return f
}
