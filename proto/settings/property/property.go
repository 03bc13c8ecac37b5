// Package property declares the properties of tables, SerDes and scheduled queries that winnow reads, as package settings does for sessions. A statement
// that sets a property is checked against the declaration. Tables that are already stored, or that come from a metastore, are not checked: for them, an
// invalid value is treated as the default.
//
// Read Tables first.
package property

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/numformat"
	"github.com/winnowdb/winnow/proto/settings"
)

// Tables lists all properties of tables, in groups by the tables on which they have an effect. A new declaration is added to one group, and gets
// a probe in testdata/settings.
var Tables = slices.Concat(OfLayout, OfFiles, OfText, OfSerDes, OfParquet, OfSheets)

// The groups of Tables.
var (
	// OfLayout lists the properties that determine which files belong to a table. They cannot be SerDe properties.
	OfLayout = settings.ListOf(Recursive, Partitions, PartitionFilter,
		Projection, Template, ProjectionType, ProjectionValues, ProjectionRange, ProjectionFormat, ProjectionInterval, ProjectionUnit, ProjectionDigits,
		TimeColumn, TimePattern, TimeZone, TimeSlack, TimeExample, DefaultedFormat, DroppedColumns, RenamedColumns)
	// OfFiles lists the properties that apply to files of all formats. They and the following groups may be SerDe properties too.
	OfFiles = settings.ListOf(Cache, OnBadFile, ReadRestored, Compression, WriteCompression, Export)
	// OfText lists the properties that apply to all text formats.
	OfText = settings.ListOf(Strict, BadRows, NullFormat, DecimalSeparator, TimestampFormats, Header, Footer, RecordStart, CommentPrefix, SkipBlank,
		MaxLine, Encoding, LineDelimiter, RecordDelimiter, SerializationFormat, ColumnFormats, Currency, Exact, Stated, Detect)
	// OfSerDes lists the properties that apply only to the text formats that declare them.
	OfSerDes = settings.ListOf(FieldDelimiter, ItemDelimiter, MapKeyDelimiter, Escape, TakesRest, ExtendNesting, ExtendNestingMore, ExtendedBooleans,
		SeparatorChar, QuoteChar, EscapeChar, Multiline, Padded, Typed, NullForInvalid, Regex, RegexAnyCase, RegexGroups, RegexFurther, LogFields,
		Mapping, AnyCase, DotsInKeys, JSONRecords, JSONRest, JSONStrings, Grok, GrokPatterns, XPath, XMLStart, XMLEnd)
	// OfParquet lists the properties that apply to Parquet files.
	OfParquet = settings.ListOf(ParquetCompression, ParquetTimestamp, ParquetByPosition)
	// OfSheets lists the properties that apply to the tables of the handlers that OfHandler names.
	OfSheets = settings.ListOf(Headers, Formats, Period, XLSXSheet, XLSXHeaders, XLSXStart, XLSXTotals, Chart, CSVDelimiter, CSVMark,
		SpreadsheetID, SpreadsheetName, Worksheet, SheetHeaders, Credentials)
)

// OfHandler returns the properties that have an effect on a table that is STORED BY a handler.
func OfHandler(name string) settings.List {
	switch name {
	case "xlsx":
		return settings.ListOf(Headers, Formats, Period, XLSXSheet, XLSXHeaders, XLSXStart, XLSXTotals, Chart)
	case "csv":
		return settings.ListOf(Headers, CSVDelimiter, CSVMark)
	case "html":
		return settings.ListOf(Headers)
	}
	return settings.ListOf(Headers, Formats, Period, SpreadsheetID, SpreadsheetName, Worksheet, SheetHeaders, Credentials)
}

// StatedName returns the name of a column as Stated lists it, where spaces and commas separate names.
func StatedName(column string) string {
	return strings.NewReplacer(" ", "%20", ",", "%2c").Replace(column)
}

// PathName returns the name of a column or field as a part of a path in JSONStrings, where dots separate names.
func PathName(name string) string { return strings.ReplaceAll(StatedName(name), ".", "%2e") }

// TimePrefix is the key prefix of the time column properties.
const TimePrefix = "winnow.time."

// PathPartitions is the value of Partitions with which the partitions are the folders in the table's location.
const PathPartitions = "path"

// The values of Detect.
const (
	DetectDelimiter = "delimiter"
	DetectHeader    = "header"
	DetectEncoding  = "encoding"
)

// The values of JSONRecords.
const (
	RecordsAreLines  = "lines"
	RecordsAreValues = "values"
)

// The properties that determine which files belong to a table.
var (
	Recursive  = settings.Bool("recursive", "false", "read the folders below the table's folder")
	Partitions = settings.Enum("winnow.partitions", "", []string{PathPartitions, "list"},
		"the partitions are the folders (path), or those that were added (list)")
	PartitionFilter = settings.Bool(settings.PartitionFilter.Key, "false", "refuse to read the table without a condition on its partitions")

	Projection         = settings.Bool("projection.enabled", "false", "the partitions follow from the properties below, as in Athena")
	Template           = settings.Text("storage.location.template", "", "/logs/${dt}", "the location of each projected partition")
	ProjectionType     = settings.Enum("projection.*.type", "", []string{"enum", "integer", "date", "injected"}, "how the values of the partition column * are made")
	ProjectionValues   = settings.Text("projection.*.values", "", "a,b", "the values of an enum, separated by commas")
	ProjectionRange    = settings.Checked(settings.Text("projection.*.range", "", "1,3", "the first and the last number or date"), "FROM,TO", "1")
	ProjectionFormat   = settings.Text("projection.*.format", "", "yyyy/MM/dd", "the pattern of dates")
	ProjectionInterval = settings.Int("projection.*.interval", 1, 1, 1_000_000, "the step between two numbers or dates")
	ProjectionUnit     = settings.Checked(settings.Text("projection.*.interval.unit", "", "MONTHS", "the unit of that step"), "a unit such as DAYS or HOURS", "ages")
	ProjectionDigits   = settings.Int("projection.*.digits", 1, 1, 100, "how many digits numbers have, with zeros in front")

	TimeColumn  = settings.Checked(settings.Text("winnow.time.column", "", "ts", "the column, or column.field, whose times the folders stand for"), "a column", "nowhere")
	TimePattern = settings.Text("winnow.time.pattern", "", "yyyy-dd-MM", "how partition values write the time")
	TimeZone    = settings.Checked(settings.Text("winnow.time.zone", "UTC", "Asia/Tokyo", "the zone of the folders"),
		"a time zone such as Europe/Berlin or +01:00", "Mars/Olympus")
	TimeSlack   = settings.Duration("winnow.time.slack", "1h", "how far the time of a row may lie outside its folder")
	TimeExample = settings.Text("winnow.time.example", "", "1700000000000", "a value of the column, which shows the unit of numbers or the layout of texts")

	DefaultedFormat = settings.Bool("winnow.default.format", "false", "set by winnow: the table is Parquet though its statement named no format")
	DroppedColumns  = settings.Text("winnow.dropped.columns", "", "note", "set by winnow: the dropped columns of a managed table whose values are still in its files, with commas between them")
	RenamedColumns  = settings.Text("winnow.renamed.columns", "", "note", "set by winnow: the names for which RENAME COLUMN has set mapping.NAME, with commas between them")
)

// The properties that control how files of all formats are read and written. A codec is checked by the INSERT that needs it, because tables of other
// engines name codecs that winnow only reads.
var (
	Cache     = settings.Bool(settings.Cache.Key, "true", "keep statistics, columns and results of the table's rows for later queries")
	OnBadFile = settings.Enum("on_bad_file", "error", []string{"error", "skip", "salvage"},
		"a damaged file ends the query (error), is left out (skip) or is read up to the damage (salvage)")
	ReadRestored     = settings.Bool("read_restored_glacier_objects", "false", "of the archived objects in S3, read those that were restored and leave out the others")
	Compression      = settings.Codec("compression", "", "gzip", "how INSERT compresses files")
	WriteCompression = settings.Codec("write.compression", "", "gzip", "the same, as Athena calls it")
	Export           = settings.Bool("winnow.export", "false", "the files are for other programs: a row that would not be read back as one row is only a warning")
)

// maxSkip is the maximum number of lines that can be skipped at the start or end of a file.
const maxSkip = 1_000_000

// The properties that control how text is parsed into records and values.
var (
	Strict           = settings.Bool("strict", "false", "end a query at the first value or record that cannot be read")
	BadRows          = settings.Enum("bad.rows", "null", []string{"null", "error"}, "a record without the table's format is a row of NULLs, or ends the query")
	NullFormat       = settings.Text("serialization.null.format", `\N`, "-", "the text of NULL")
	DecimalSeparator = settings.Checked(settings.Text("decimal.separator", ".", ",", "what stands before the fraction of a number"), "a point or a comma", "x")
	TimestampFormats = settings.Text("timestamp.formats", "", "dd.MM.yyyy", "further patterns of timestamps, separated by commas")
	ColumnFormats    = settings.Text("timestamp.formats.*", "", "dd.MM.yyyy", "the patterns of the column *, in the place of timestamp.formats")
	Currency         = settings.Text("winnow.currency.*", "", "$", "with winnow.exact: the currency that numbers of the column * can have")
	Exact            = settings.Bool("winnow.exact", "false", "a text is a number or a time only if that keeps its meaning, n/a is NULL, and quotes follow RFC 4180")
	Stated           = settings.Names("winnow.stated.columns", "", "n", nil, "the columns, separated by commas, that read all values of their type though winnow.exact is set")
	Detect           = settings.Names("winnow.detect", "", DetectDelimiter+","+DetectHeader+","+DetectEncoding, []string{DetectDelimiter, DetectHeader, DetectEncoding},
		"what is decided for each file, separated by commas; with header, columns are matched by name")
	Header              = settings.Int("skip.header.line.count", 0, 0, maxSkip, "how many lines are left out at the start of each file")
	Footer              = settings.Int("skip.footer.line.count", 0, 0, maxSkip, "how many lines are left out at the end of each file")
	RecordStart         = settings.Checked(settings.Text("record.start", "", "^a", "the pattern of the lines that begin a record"), "a regular expression", "(")
	CommentPrefix       = settings.Text("comment.prefix", "", "#", "lines that begin with this text are left out")
	SkipBlank           = settings.Bool("skip.blank.lines", "false", "empty lines are left out")
	MaxLine             = settings.Int("max_line_bytes", 16<<20, 0, 1<<30, "how long a record may be")
	Encoding            = settings.Checked(settings.Text("serialization.encoding", "", "ISO-8859-1", "the charset of the files, if not UTF-8"), "the name of a charset", "runes")
	LineDelimiter       = settings.Text("line.delim", "", "#", "LINES TERMINATED BY")
	RecordDelimiter     = settings.Text(settings.RecordDelimiter.Key, "", "#", "the text at which records end")
	SerializationFormat = settings.Text("serialization.format", "", ",", "the field delimiter of old tables")
)

// The properties of individual SerDes.
var (
	FieldDelimiter    = settings.Text("field.delim", "", ",", "FIELDS TERMINATED BY")
	ItemDelimiter     = settings.WithOlderKey(settings.Text("collection.delim", "", ",", "COLLECTION ITEMS TERMINATED BY"), "colelction.delim") // as Hive before 3 spelled it
	MapKeyDelimiter   = settings.Text("mapkey.delim", "", ",", "MAP KEYS TERMINATED BY")
	Escape            = settings.Text("escape.delim", "", "^", "ESCAPED BY")
	TakesRest         = settings.Bool("serialization.last.column.takes.rest", "false", "the last column has the rest of the record")
	ExtendNesting     = settings.Bool("hive.serialization.extend.nesting.levels", "false", "more delimiters, for deeply nested types")
	ExtendNestingMore = settings.Bool("hive.serialization.extend.additional.nesting.levels", "false", "still more of them")
	ExtendedBooleans  = settings.Bool("extended_booleans", "false", "read T, F, 1 and 0 as booleans")

	SeparatorChar = settings.Checked(settings.Text("separatorchar", ",", "|", "CSV: the character between fields"), "an ASCII character", "é")
	QuoteChar     = settings.Checked(settings.Text("quotechar", `"`, "|", "CSV: the character around fields"), "an ASCII character", "é")
	EscapeChar    = settings.Checked(settings.Text("escapechar", `\`, "^", "CSV: the escape character"), "an ASCII character", "é")
	Multiline     = settings.Bool("multiline", "false", "CSV: fields in quotes may have line ends")
	Padded        = settings.Bool("winnow.padded", "false", "CSV with winnow.exact: blanks around fields are dropped, and a run of blanks is one separator")
	Typed         = settings.Enum("typed", "false", []string{"false", "true", "athena", "spark"},
		"CSV: columns have their declared types, also by the rules of Athena or Spark")
	NullForInvalid = settings.Bool("use.null.for.invalid.data", "false", "CSV: as typed=athena")

	Regex        = settings.Checked(settings.Text("input.regex", "", "(.).*", "RegexSerDe: the pattern, with a group for each column"), "a regular expression", "(")
	RegexAnyCase = settings.Bool("input.regex.case.insensitive", "false", "RegexSerDe: the pattern ignores the case of letters")
	RegexGroups  = settings.Enum("input.regex.groups", "", []string{"any"}, "RegexSerDe: the pattern may have fewer or more groups than the table has columns")
	RegexFurther = settings.Enum("input.regex.further", "", []string{FurtherFields, FurtherPairs},
		"RegexSerDe: the columns beyond the groups are fields that follow the match, or key=value pairs in the last group")
	LogFields = settings.Text("log.fields", "", "b a", "delimited text: the name of each column in the files' #Fields lines, which then decide the order of the fields")

	Mapping    = settings.Text("mapping.*", "", "other", "JSON: the key of the column or field *; with winnow.detect: its name in headers")
	AnyCase    = settings.Bool("case.insensitive", "true", "OpenX: keys are read in lower case")
	DotsInKeys = settings.Bool("dots.in.keys", "false", "OpenX: an underscore in a name stands for a point in a key too")

	JSONRecords = settings.Enum("json.records", "", []string{RecordsAreValues, RecordsAreLines},
		"JSON: the records of all files are their lines, or their values and the items of outermost arrays, however a file begins")
	JSONStrings = settings.Names("json.only.strings", "", "n", nil, "JSON: the string columns and fields, such as a,b.c, in which numbers, booleans, objects and arrays are bad values")
	JSONRest    = settings.Text("json.rest.column", "", "s", "JSON: the column for the keys that have no column, and for records that are not objects")

	Grok         = settings.Checked(settings.Text("input.format", "", "%{WORD:s}.*", "Grok: the pattern"), "a pattern of Grok", "%{NOTHING:s}")
	GrokPatterns = settings.Text("input.grokcustompatterns", "", "MINE .", "Grok: further named patterns, one in each line")
	XPath        = settings.Text("column.xpath.*", "", "/r/other/text()", "XML: the path of the column *")
	XMLStart     = settings.Text("xmlinput.start", "", "<other", "XML: the tag that begins a record")
	XMLEnd       = settings.Text("xmlinput.end", "", "</other>", "XML: the tag that ends a record")
)

// The properties of Parquet files.
var (
	ParquetCompression = settings.Checked(settings.Text("parquet.compression", "", "gzip", "how INSERT compresses the pages; default: as compression says, or snappy"),
		"snappy, gzip, zstd, brotli or none", "squeeze")
	ParquetTimestamp  = settings.Enum("parquet.timestamp", "micros", []string{"micros", "nanos", "int96"}, "how INSERT writes timestamps")
	ParquetByPosition = settings.Bool("parquet.column.index.access", "false", "match columns with those of the files by position, and not by name")
)

// The properties of spreadsheets. Those that begin with gdata are the names in Hive's old handler.
var (
	Headers      = settings.Text("columns.mapping", "", "Other", "the header of each column, separated by commas; default: their names")
	Period       = settings.Enum("worksheet.per", "", []string{"year", "month", "day", "run"}, "rows go to a separate worksheet for each such period")
	XLSXSheet    = settings.Text("xlsx.sheet", "", "Other", "xlsx: the worksheet; default: the first")
	XLSXHeaders  = settings.Text("xlsx.columns.mapping", "", "Other", "xlsx: as columns.mapping")
	XLSXStart    = settings.Text("xlsx.start", "", "A1", "xlsx: the first cell of the data, from which the columns are read by position")
	XLSXTotals   = settings.Bool("xlsx.totals", "false", "xlsx: the last row below xlsx.start has totals, and is left out")
	Chart        = settings.Enum("chart", "", []string{"line", "area", "column", "bar", "pie"}, "xlsx: a chart beside the rows")
	CSVDelimiter = settings.Text("csv.delimiter", "", "|", "csv: the character between fields; default: that of the file, or a comma")
	CSVMark      = settings.Bool("csv.bom", "false", "csv: a new file begins with a byte order mark, by which Excel knows UTF-8")

	SpreadsheetID   = settings.WithOlderKey(settings.Text("gsheet.spreadsheet.id", "", "other", "Google Sheets: the long name in the spreadsheet's URL"), "gdata.spreadsheet.id")
	SpreadsheetName = settings.WithOlderKey(settings.Text("gsheet.spreadsheet.name", "", "Other", "Google Sheets: its title, looked up in Google Drive"), "gdata.spreadsheet.name")
	Worksheet       = settings.WithOlderKey(settings.Text("gsheet.worksheet", "", "Other", "Google Sheets: the tab; default: the first"), "gdata.worksheet.name")
	SheetHeaders    = settings.WithOlderKey(settings.Text("gsheet.columns.mapping", "", "Other", "Google Sheets: as columns.mapping"), "gdata.columns.mapping")
	Credentials     = settings.Text("gsheet.credentials", "", "/etc/winnow/account.json",
		"Google Sheets: the file of a service account; default: GOOGLE_APPLICATION_CREDENTIALS")
)

// Formats is a property of both spreadsheets and scheduled queries.
var Formats = settings.New(settings.Declaration{
	Key: "formats", Doc: "how the numbers of columns are shown", Example: "n: percent", Wrong: "n: pretty",
	Wanted: "a list such as 'rate: percent, p95: 0.0', with the formats 0, 0.0, 0.00 and so on, percent, 0%, 0.0% and so on, bytes and plain",
}, numformat.Parse)

// The values of RegexFurther.
const (
	FurtherFields = "fields"
	FurtherPairs  = "pairs"
)
