// Package property declares the properties of tables, SerDes and scheduled queries that winnow reads, as package settings does for sessions. A statement
// that sets a property is checked against the declaration. Tables that are already stored, or that come from a metastore, are not checked: for them, an
// invalid value is treated as the default.
//
// Read Tables first.
package property

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/numformat"
	"github.com/winnowdb/winnow/proto/settings"
)

// Tables lists all table properties, grouped by the kinds of tables on which they have an effect. A new property must be added to one of the groups, and
// needs a test probe in testdata/settings.
var Tables = slices.Concat(OfLayout, OfFiles, OfText, OfSerDes, OfParquet, OfORC, OfSheets)

// The groups of Tables.
var (
	// OfLayout lists the properties that determine which files belong to a table. They cannot be SerDe properties.
	OfLayout = settings.ListOf(Recursive, Partitions, PartitionFilter,
		Projection, Template, ProjectionType, ProjectionValues, ProjectionRange, ProjectionFormat, ProjectionInterval, ProjectionUnit, ProjectionDigits,
		Exclude, Layout, Mostly, Notation, Order, Shape, OtherFormats,
		EventTime, TimeColumn, TimePattern, TimeZone, TimeSlack, TimeExample, DefaultedFormat, CopiedZone,
		DroppedColumns, RenamedColumns, Keep)
	// OfFiles lists the properties that apply to files of all formats. They and the following groups may be SerDe properties too.
	OfFiles = settings.ListOf(Cache, Index, OnBadFile, ReadRestored, Compression, WriteCompression, Export)
	// OfText lists the properties that apply to all text formats.
	OfText = settings.ListOf(Strict, BadRows, NullFormat, DecimalSeparator, TimestampFormats, Header, Footer, RecordStart, CommentPrefix, SkipBlank,
		MaxLine, Encoding, LineDelimiter, RecordDelimiter, SerializationFormat, ColumnFormats, Currency, Exact, Stated, Detect,
		PayloadSkip, UsualFields, IgnoreColors)
	// OfSerDes lists the properties that apply only to the text formats that declare them.
	OfSerDes = settings.ListOf(FieldDelimiter, ItemDelimiter, MapKeyDelimiter, Escape, TakesRest, ExtendNesting, ExtendNestingMore, ExtendedBooleans,
		SeparatorChar, QuoteChar, EscapeChar, Multiline, Padded, Typed, NullForInvalid, Regex, RegexAnyCase, RegexGroups, RegexFurther, LogFields,
		Mapping, AnyCase, DotsInKeys, JSONRecords, JSONRest, JSONStrings, Grok, GrokPatterns, XPath, XMLStart, XMLEnd,
		Envelope, Payload, RegexOthers, Compatibility)
	// OfParquet lists the properties that apply to Parquet files.
	OfParquet = settings.ListOf(ParquetCompression, ParquetTimestamp, ParquetByPosition)
	// OfORC lists the properties that apply to ORC files.
	OfORC = settings.ListOf(ORCByPosition, ORCRenames)
	// OfSheets lists the properties that apply to the tables of the handlers that OfHandler names.
	OfSheets = settings.ListOf(Headers, Formats, Period, XLSXSheet, XLSXHeaders, XLSXStart, XLSXTotals, Chart, CSVDelimiter, CSVMark,
		SpreadsheetID, SpreadsheetName, Worksheet, SheetHeaders, Credentials, KeyColumns, GrowRanges)
)

// OfHandler returns the properties that have an effect on a table that is STORED BY a handler.
func OfHandler(name string) settings.List {
	switch name {
	case "xlsx":
		return settings.ListOf(Headers, Formats, Period, XLSXSheet, XLSXHeaders, XLSXStart, XLSXTotals, Chart, Mostly, Notation,
			Order, Currency, Mapping, Stated, KeyColumns, GrowRanges)
	case "csv":
		return settings.ListOf(Headers, CSVDelimiter, CSVMark, KeyColumns)
	case "html":
		return settings.ListOf(Headers, KeyColumns)
	}
	return settings.ListOf(Headers, Formats, Period, SpreadsheetID, SpreadsheetName, Worksheet, SheetHeaders, Credentials, KeyColumns,
		GrowRanges)
}

// StatedName escapes a column name for use in the value of the Stated property, in which spaces and commas separate names.
func StatedName(column string) string {
	return strings.ReplaceAll(strings.ReplaceAll(column, " ", "%20"), ",", "%2c")
}

// PathName escapes the name of a column or field for use in a path in the JSONStrings property, in which dots separate names.
func PathName(name string) string { return strings.ReplaceAll(StatedName(name), ".", "%2e") }

// TimePrefix is the key prefix of the time column properties.
const TimePrefix = "winnow.time."

// The values of Partitions.
const (
	PathPartitions = "path" // the partitions are the folders in the table's location
	ListPartitions = "list" // the partitions are registered in the catalog
)

// The values of Detect.
const (
	DetectDelimiter = "delimiter"
	DetectHeader    = "header"
	DetectEncoding  = "encoding"
	DetectEvents    = "events"
	DetectFormat    = "format"
	DetectPayload   = "payload"
	DetectColumns   = "columns" // like DetectHeader, but no line is skipped
)

// DetectsFormat reports whether Detect has DetectFormat.
func DetectsFormat(props map[string]string) bool {
	return slices.Contains(Detect.Get(props), DetectFormat)
}

// AnyType is the value of Mostly for a column in which no value has been seen.
const AnyType = "any"

// BoolNotation is the value of Notation for a string that is a boolean only where it meets one.
const BoolNotation = "bool"

// IsAnyType reports whether a property sets Mostly to AnyType.
func IsAnyType(key, value string) bool {
	return value == AnyType && strings.HasPrefix(key, Mostly.For("").Key)
}

// ClosedShape returns a key that only plans have. It says that the Shape of a column must describe its values whole.
func ClosedShape(column string) string { return "json.closed." + column }

// Copied is a key that only plans have. It lists the indexes of the data columns that a write takes from a star.
const Copied = "winnow.copied.columns"

// MayGrow is a key that only plans have. It lets a scan read a newer version of a file than the listed one.
const MayGrow = "winnow.may.grow"

// The values of JSONRecords.
const (
	RecordsAreLines  = "lines"
	RecordsAreValues = "values"
)

// The properties that determine which files belong to a table.
var (
	Recursive  = settings.Bool("recursive", "false", "also read the subfolders of the table's location")
	Partitions = settings.Enum("winnow.partitions", "", []string{PathPartitions, ListPartitions},
		"how partitions are found: by listing the folders (path), or from the partitions registered in the catalog (list)")
	Exclude = settings.Text("winnow.exclude", "", "**/*.tmp",
		"patterns of files and folders below the location that are not read, separated by commas")
	Layout = settings.Checked(settings.Text("winnow.layout", "", "{yyyy}/{MM}/{dd}",
		"where the paths below the location have their date, and the values of partition columns"),
		"a template such as {region}/{yyyy}/{MM}/{dd}", "{dd}")
	PartitionFilter = settings.Bool(settings.PartitionFilter.Key, "false", "reject queries that read the table without a filter on its partition columns")

	Projection         = settings.Bool("projection.enabled", "false", "turn on partition projection, as in Athena: partitions are computed from the projection.* properties")
	Template           = settings.Text("storage.location.template", "", "/logs/${dt}", "the template for the location of a projected partition, with ${column} for each partition value")
	ProjectionType     = settings.Enum("projection.*.type", "", []string{"enum", "integer", "date", "injected"}, "how the values of the projected partition column * are generated")
	ProjectionValues   = settings.Text("projection.*.values", "", "a,b", "the values of a projected column of type enum, separated by commas")
	ProjectionRange    = settings.Checked(settings.Text("projection.*.range", "", "1,3", "the first and last value of a projected column of type integer or date"), "FROM,TO", "1")
	ProjectionFormat   = settings.Text("projection.*.format", "", "yyyy/MM/dd", "the date pattern of a projected column of type date")
	ProjectionInterval = settings.Int("projection.*.interval", 1, 1, 1_000_000, "the step between consecutive values of a projected column of type integer or date")
	ProjectionUnit     = settings.Checked(settings.Text("projection.*.interval.unit", "", "MONTHS", "the time unit of projection.*.interval for a column of type date"), "a unit such as DAYS or HOURS", "ages")
	ProjectionDigits   = settings.Int("projection.*.digits", 1, 1, 100, "the number of digits to which a projected integer is padded with leading zeros")

	TimeColumn  = settings.Checked(settings.Text("winnow.time.column", "", "ts", "the column (or column.field) that holds the time by which the table is partitioned; filters on it then prune partitions"), "a column", "nowhere")
	TimePattern = settings.Text("winnow.time.pattern", "", "yyyy-dd-MM",
		"the date pattern of the partition values, for pruning by winnow.time.column and for winnow.keep")
	TimeZone = settings.Checked(settings.Text("winnow.time.zone", "UTC", "Asia/Tokyo",
		"the time zone of the partition values, for pruning by winnow.time.column and for winnow.keep"),
		"a time zone such as Europe/Berlin or +01:00", "Mars/Olympus")
	TimeSlack   = settings.Duration("winnow.time.slack", "1h", "how far the time of a row may be outside the period of its partition; pruning by time allows this margin")
	TimeExample = settings.Text("winnow.time.example", "", "1700000000000", "a sample value of winnow.time.column, which determines the unit of a numeric column or the layout of a string column")

	Keep = settings.Duration("winnow.keep", "",
		"DELETE, DROP PARTITION and TRUNCATE refuse partitions whose period ends less than this long ago")

	EventTime = settings.Checked(settings.Text("winnow.time.event", "", "ts; zone=Asia/Tokyo",
		"the columns from which $time is read, with the options zone, year and regex; none: the table has no event time"),
		"a column", "nowhere")

	CopiedZone = settings.Text("winnow.copied.zone", "", "UTC",
		"set by winnow: the zone that CREATE TABLE AS has put into winnow.time.event; an INSERT of other times removes both")
	DefaultedFormat = settings.Bool("winnow.default.format", "false", "set by winnow: the table is Parquet because that was the default format, not because its definition said so")
	DroppedColumns  = settings.Text("winnow.dropped.columns", "", "note", "set by winnow: a comma-separated list of dropped columns whose values are still in the files")
	RenamedColumns  = settings.Text("winnow.renamed.columns", "", "note", "set by winnow: a comma-separated list of the columns for which RENAME COLUMN has set mapping.NAME")
)

// The properties that control how files of all formats are read and written. A compression codec is validated only when an INSERT uses it. The reason is
// that tables created by other engines can name codecs that winnow can read but not write.
var (
	Cache = settings.Bool(settings.Cache.Key, "true", "cache the table's file statistics, columns and query results for later queries")
	Index = settings.New(settings.Declaration{
		Key: "winnow.index", Doc: "the folder in which ANALYZE keeps the file statistics for all machines; default: --index",
		Wanted: "an absolute path or a URL such as s3://bucket/index", Example: "/srv/index", Wrong: "index",
	}, func(text string) (string, bool) {
		return text, text == "" || path.IsAbs(text) || filepath.IsAbs(text) || strings.Contains(text, ":/")
	})
	OnBadFile = settings.Enum("on_bad_file", "error", []string{"error", "skip", "salvage"},
		"how a damaged file is handled: fail the query (error), skip the file (skip), or read it up to the damage (salvage)")
	ReadRestored     = settings.Bool("read_restored_glacier_objects", "false", "read archived objects (S3 Glacier, Azure) that have been restored, and skip those that have not")
	Compression      = settings.Codec("compression", "", "gzip", "the compression codec of the files that INSERT writes")
	WriteCompression = settings.Codec("write.compression", "", "gzip", "Athena's name for the property compression")
	Export           = settings.Bool("winnow.export", "false", "marks the files as output for other programs: writing a row that would not be read back as one row causes a warning instead of an error")
)

// maxSkip is the maximum number of lines that can be skipped at the start or end of a file.
const maxSkip = 1_000_000

// The properties that control how text is parsed into records and values.
var (
	Strict           = settings.Bool("strict", "false", "fail the query at the first value or record that cannot be read")
	BadRows          = settings.Enum("bad.rows", "null", []string{"null", "error"}, "how a record that does not match the table's format is handled: read it as a row of NULLs (null), or fail the query (error)")
	NullFormat       = settings.Text("serialization.null.format", `\N`, "-", "the string that represents NULL in the files")
	DecimalSeparator = settings.Checked(settings.Text("decimal.separator", ".", ",", "the decimal separator of numbers in the files"), "a point or a comma", "x")
	TimestampFormats = settings.Text("timestamp.formats", "", "dd.MM.yyyy", "additional patterns for parsing timestamps, separated by commas")
	ColumnFormats    = settings.Text("timestamp.formats.*", "", "dd.MM.yyyy", "the timestamp patterns of the column *; overrides timestamp.formats")
	Mostly           = settings.Enum("winnow.mostly.*", "", []string{"bigint", "double", "decimal", "date", "timestamp", "boolean", AnyType},
		"the type by which the string column * is computed with and sorted")
	Shape = settings.Text("winnow.shape.*", "", "struct<a:bigint>",
		"with winnow.exact: the type of the JSON objects or arrays in the string column *, which gives a.b and a[0] their types")
	OtherFormats = settings.Text("winnow.other.formats", "", "JSON",
		"names the further formats that inference has seen; such a table cannot be exported or offloaded")
	Notation = settings.Text("winnow.notation.*", "", ",",
		"with winnow.mostly.* or xlsx.start: the decimal separator or the time patterns of the column *, if they are not the table's; "+
			"log, if it holds the times of a log; or bool, if it holds T and F")
	Order = settings.Text("winnow.order.*", "", "time",
		"how the string column or field * is ordered: time, its time patterns, the first month of its times "+
			"without a year, text, which warns if the order of its values differs, or any, which decides for each value")
	Currency = settings.Text("winnow.currency.*", "", "$", "with winnow.exact: the currency symbol that numbers in the column * may have")
	Exact    = settings.Bool("winnow.exact", "false", "parse a field as a number or time only if no information is lost, read n/a as NULL, and follow RFC 4180 for quotes")
	Stated   = settings.Names("winnow.stated.columns", "", "n", nil, "the columns, separated by commas, that accept every valid value of their type even though winnow.exact is set")
	Detect   = settings.Names("winnow.detect", "", DetectDelimiter+","+DetectHeader+","+DetectEncoding,
		[]string{DetectDelimiter, DetectHeader, DetectEncoding, DetectEvents, DetectColumns, DetectFormat, DetectPayload},
		"what is detected separately for each file, as a comma-separated list; with header, columns are matched by name; "+
			"with columns too, but no line is skipped; with events, each line of a log that has its own time is a row; "+
			"with format, files and lines of other formats fill the columns by name; "+
			"with payload, so does the line that a JSON record has under log or message")
	UsualFields = settings.Int("winnow.usual.fields", 0, 0, 1<<20, "delimited text: the number of fields "+
		"that a record should have, if the last columns are only for the surplus of longer records")
	Header              = settings.Int("skip.header.line.count", 0, 0, maxSkip, "the number of lines to skip at the start of each file")
	Footer              = settings.Int("skip.footer.line.count", 0, 0, maxSkip, "the number of lines to skip at the end of each file")
	RecordStart         = settings.Checked(settings.Text("record.start", "", "^a", "for multi-line records: a regular expression that matches the first line of each record"), "a regular expression", "(")
	CommentPrefix       = settings.Text("comment.prefix", "", "#", "skip lines that begin with this string")
	SkipBlank           = settings.Bool("skip.blank.lines", "false", "skip empty lines")
	IgnoreColors        = settings.Bool("winnow.ignore.colors", "false", "find the entries and fields of a log without its colour codes")
	MaxLine             = settings.Int("max_line_bytes", 16<<20, 0, 1<<30, "the maximum length of a record, in bytes")
	Encoding            = settings.Checked(settings.Text("serialization.encoding", "", "ISO-8859-1", "the character encoding of the files, if it is not UTF-8"), "the name of a charset", "runes")
	LineDelimiter       = settings.Text("line.delim", "", "#", "the line delimiter, as set by LINES TERMINATED BY")
	RecordDelimiter     = settings.Text(settings.RecordDelimiter.Key, "", "#", "the string that separates records, instead of a newline")
	SerializationFormat = settings.Text("serialization.format", "", ",", "the field delimiter in older Hive table definitions; field.delim overrides it")
)

// Compatibility is read with compat.Of.
var Compatibility = settings.Enum(settings.Compatibility.Key, "", []string{"0.1", "0.2"},
	"CSV with winnow.detect: the release whose rule for backslashes applies; default: the level of the session")

// The properties of individual SerDes.
var (
	FieldDelimiter    = settings.Text("field.delim", "", ",", "the field delimiter, as set by FIELDS TERMINATED BY")
	ItemDelimiter     = settings.WithOlderKey(settings.Text("collection.delim", "", ",", "the delimiter between the items of arrays, maps and structs, as set by COLLECTION ITEMS TERMINATED BY"), "colelction.delim") // as Hive before 3 spelled it
	MapKeyDelimiter   = settings.Text("mapkey.delim", "", ",", "the delimiter between a map key and its value, as set by MAP KEYS TERMINATED BY")
	Escape            = settings.Text("escape.delim", "", "^", "the escape character, as set by ESCAPED BY")
	TakesRest         = settings.Bool("serialization.last.column.takes.rest", "false", "the last column receives the rest of the record, including any delimiters")
	ExtendNesting     = settings.Bool("hive.serialization.extend.nesting.levels", "false", "use more delimiters, so that types can be nested more deeply")
	ExtendNestingMore = settings.Bool("hive.serialization.extend.additional.nesting.levels", "false", "use even more delimiters than hive.serialization.extend.nesting.levels does")
	ExtendedBooleans  = settings.Bool("extended_booleans", "false", "read T, F, 1 and 0 as booleans")

	SeparatorChar = settings.Checked(settings.Text("separatorchar", ",", "|", "CSV: the character that separates fields"), "an ASCII character", "é")
	QuoteChar     = settings.Checked(settings.Text("quotechar", `"`, "|", "CSV: the character that quotes fields"), "an ASCII character", "é")
	EscapeChar    = settings.Checked(settings.Text("escapechar", `\`, "^", "CSV: the escape character"), "an ASCII character", "é")
	Multiline     = settings.Bool("multiline", "false", "CSV: quoted fields may contain line breaks")
	Padded        = settings.Bool("winnow.padded", "false", "CSV with winnow.exact: trim spaces around fields, and treat consecutive spaces as one separator")
	Typed         = settings.Enum("typed", "false", []string{"false", "true", "athena", "spark"},
		"CSV: read columns as their declared types instead of as strings (true), or do so by the rules of Athena or Spark")
	NullForInvalid = settings.Bool("use.null.for.invalid.data", "false", "CSV: equivalent to typed=athena")

	Regex        = settings.Checked(settings.Text("input.regex", "", "(.).*", "RegexSerDe: the regular expression, with one capturing group for each column"), "a regular expression", "(")
	RegexAnyCase = settings.Bool("input.regex.case.insensitive", "false", "RegexSerDe: match the regular expression case-insensitively")
	RegexGroups  = settings.Enum("input.regex.groups", "", []string{"any"}, "RegexSerDe: the pattern may have fewer or more groups than the table has columns")
	RegexFurther = settings.Enum("input.regex.further", "", []string{FurtherFields, FurtherPairs, FurtherCEF},
		"RegexSerDe: fill the columns that have no group from the fields that follow the match, or from key=value pairs in the last group")
	RegexOthers = settings.Checked(settings.Text("input.regex.others", "", "1 (.).*",
		"RegexSerDe: patterns for the other formats of a log, one per line, each after the positions of its columns"),
		"positions and a regular expression", "1 (")
	LogFields = settings.Text("log.fields", "", "b a", "delimited text: the name of each column in the #Fields lines of the files; those lines then determine the order of the fields")

	Mapping    = settings.Text("mapping.*", "", "other", "JSON: the key from which the column or field * is read; with winnow.detect: the column's name in file headers")
	AnyCase    = settings.Bool("case.insensitive", "true", "OpenX JSON: convert keys to lower case when reading")
	DotsInKeys = settings.Bool("dots.in.keys", "false", "OpenX JSON: an underscore in a column name also matches a dot in a key")

	JSONRecords = settings.Enum("json.records", "", []string{RecordsAreValues, RecordsAreLines},
		"JSON: turn off detection and treat each line (lines), or each top-level value and each element of a top-level array (values), as a record")
	JSONStrings = settings.Names("json.only.strings", "", "n", nil, "JSON: the string columns and fields, such as a,b.c, that accept only JSON strings; numbers, booleans, objects and arrays count as bad values")
	JSONRest    = settings.Text("json.rest.column", "", "s", "JSON: the column that collects keys without a column of their own, and records that are not objects")

	Envelope = settings.Enum("envelope.format", "",
		[]string{"cri", "docker", "cloudwatch", "otlp", "azure", "timed", "aws_tail", "compose", "timed_compose"},
		"the SerDe envelope: how a container runtime or a log service has wrapped the events")
	Payload = settings.Enum("envelope.payload", "", []string{"json", "logfmt", "regex"},
		"the SerDe envelope: the format from which the columns after those of the envelope are read; "+
			"RegexSerDe: with json, the columns after the groups are the keys of the object in the last group")
	PayloadSkip = settings.Names("winnow.payload.skip", "", "s", nil,
		"logs: the columns, separated by commas, that are not filled from a payload, a shipper's line or a message; "+
			"a/b: the column b is not filled from the column a")

	Grok         = settings.Checked(settings.Text("input.format", "", "%{WORD:s}.*", "Grok: the pattern that parses each record"), "a Grok pattern", "%{NOTHING:s}")
	GrokPatterns = settings.Text("input.grokcustompatterns", "", "MINE .", "Grok: additional named patterns, one per line")
	XPath        = settings.Text("column.xpath.*", "", "/r/other/text()", "XML: the XPath expression from which the column * is read")
	XMLStart     = settings.Text("xmlinput.start", "", "<other", "XML: the tag that begins a record")
	XMLEnd       = settings.Text("xmlinput.end", "", "</other>", "XML: the tag that ends a record")
)

// The properties of Parquet files.
var (
	ParquetCompression = settings.Checked(settings.Text("parquet.compression", "", "gzip", "the codec with which INSERT compresses Parquet pages; default: the property compression, or snappy"),
		"snappy, gzip, zstd, brotli or none", "squeeze")
	ParquetTimestamp  = settings.Enum("parquet.timestamp", "micros", []string{"micros", "nanos", "int96"}, "the Parquet representation in which INSERT writes timestamps")
	ParquetByPosition = settings.Bool("parquet.column.index.access", "false", "match table columns to Parquet columns by position instead of by name")
)

// ORCByPosition has the names of both Hive and Athena.
var ORCByPosition = settings.WithOlderKey(settings.Bool("orc.force.positional.evolution", "false",
	"match table columns to ORC columns by position instead of by name"), "orc.column.index.access")

// ORCRenames applies only if ORCByPosition is not set.
var ORCRenames = settings.Bool("orc.detect.renames", "false",
	"match columns by position in the ORC files whose matching names all keep their positions; true in Glue")

// The properties of spreadsheets. Those that begin with gdata are the names in Hive's old handler.
var (
	Headers      = settings.Text("columns.mapping", "", "Other", "the header of each column, separated by commas; default: the column names")
	Period       = settings.Enum("worksheet.per", "", []string{"year", "month", "day", "run"}, "write rows to a separate worksheet for each year, month, day or run")
	XLSXSheet    = settings.Text("xlsx.sheet", "", "Other", "xlsx: the name of the worksheet; default: the first worksheet")
	XLSXHeaders  = settings.Text("xlsx.columns.mapping", "", "Other", "xlsx: equivalent to columns.mapping")
	XLSXStart    = settings.Text("xlsx.start", "", "A1", "xlsx: the first cell of the data; columns are read by position from this cell")
	XLSXTotals   = settings.Bool("xlsx.totals", "false", "xlsx: skip the last row below xlsx.start, because it contains totals")
	Chart        = settings.Enum("chart", "", []string{"line", "area", "column", "bar", "pie"}, "xlsx: the type of chart to add next to the rows")
	CSVDelimiter = settings.Text("csv.delimiter", "", "|", "csv: the field delimiter; default: the delimiter of the existing file, or a comma")
	CSVMark      = settings.Bool("csv.bom", "false", "csv: begin a new file with a byte order mark, so that Excel recognizes it as UTF-8")

	SpreadsheetID   = settings.WithOlderKey(settings.Text("gsheet.spreadsheet.id", "", "other", "Google Sheets: the ID of the spreadsheet, as it appears in its URL"), "gdata.spreadsheet.id")
	SpreadsheetName = settings.WithOlderKey(settings.Text("gsheet.spreadsheet.name", "", "Other", "Google Sheets: the title of the spreadsheet, which is looked up in Google Drive"), "gdata.spreadsheet.name")
	Worksheet       = settings.WithOlderKey(settings.Text("gsheet.worksheet", "", "Other", "Google Sheets: the name of the worksheet (tab); default: the first worksheet"), "gdata.worksheet.name")
	SheetHeaders    = settings.WithOlderKey(settings.Text("gsheet.columns.mapping", "", "Other", "Google Sheets: equivalent to columns.mapping"), "gdata.columns.mapping")
	Credentials     = settings.Text("gsheet.credentials", "", "/etc/winnow/account.json",
		"Google Sheets: the path of a service account key file; default: GOOGLE_APPLICATION_CREDENTIALS")
)

// GrowRanges applies to workbooks and Google Sheets.
var GrowRanges = settings.Bool("ranges.grow", "true", "INSERT extends the formulas, names, pivot tables and charts that cover all rows")

// KeyColumns has the names in lower case.
var KeyColumns = settings.New(settings.Declaration{
	Key: "key.columns", Doc: "INSERT updates the row that has the same values in these columns", Example: "s", Wrong: "s, s",
	Wanted: "distinct column names, such as 'day, url'",
}, func(text string) (names []string, ok bool) {
	if text == "" {
		return nil, true
	}
	for name := range strings.SplitSeq(strings.ToLower(text), ",") {
		name = strings.Trim(strings.TrimSpace(name), "`")
		if name == "" || slices.Contains(names, name) {
			return nil, false
		}
		names = append(names, name)
	}
	return names, true
})

// Formats is a property of both spreadsheets and scheduled queries.
var Formats = settings.New(settings.Declaration{
	Key: "formats", Doc: "the display format of each numeric column", Example: "n: percent", Wrong: "n: pretty",
	Wanted: "a list such as 'rate: percent, p95: 0.0', with the formats 0, 0.0, 0.00 and so on, percent, 0%, 0.0% and so on, bytes and plain",
}, numformat.Parse)

// The values of RegexFurther.
const (
	FurtherFields = "fields"
	FurtherPairs  = "pairs"
	FurtherCEF    = "cef"
)
