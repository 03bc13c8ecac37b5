package warning

import (
	"cmp"
	"maps"
	"slices"
)

// Rows are missing.
var (
	DamagedFile       = Define("DAMAGED_FILE", RowsMissing, "a file is damaged, so all or a part of it was skipped")
	EmptyFile         = Define("EMPTY_FILE", RowsMissing, "a file with the name of a compressed file is empty")
	TrailingBytes     = Define("TRAILING_BYTES", RowsMissing, "data after the end of a compressed stream was not read")
	TrailingText      = Define("TRAILING_TEXT", RowsMissing, "text after the JSON value of a record was not read")
	MergedLines       = Define("MERGED_LINES", RowsMissing, "lines that begin no record were read as one row")
	ArchivedFiles     = Define("ARCHIVED_FILES", RowsMissing, "archived objects were skipped")
	SubfoldersSkipped = Define("SUBFOLDERS_SKIPPED", RowsMissing, "files in subfolders were not read")
	OtherKinds        = Define("OTHER_KINDS", RowsMissing, "files of other kinds than the table's were not read")
	NoPartitions      = Define("NO_PARTITIONS", RowsMissing, "the folders of a table are not named after its partition column")
	FolderMissing     = Define("FOLDER_MISSING", RowsMissing, "the folder of a table does not exist")
	LateRows          = Define("LATE_ROWS", RowsMissing, "rows lie outside the time of their folder, so conditions on the time can miss them")
	PendingRows       = Define("PENDING_ROWS", RowsMissing, "rows still wait to be added to a workbook")
	WrittenRows       = Define("WRITTEN_ROWS", RowsMissing, "rows were written that are not read back as they are")
	NotProjected      = Define("NOT_PROJECTED", RowsMissing, "rows were written to a partition that the table's projection excludes")
)

// Values are changed.
var (
	BadValues      = Define("BAD_VALUES", ValuesChanged, "values that do not fit their column were read as NULL")
	CorruptRows    = Define("CORRUPT_ROWS", ValuesChanged, "records that do not have the table's format were read as NULL")
	LostFractions  = Define("LOST_FRACTIONS", ValuesChanged, "numbers lost their fractions in an integer column")
	TruncatedDates = Define("TRUNCATED_DATES", ValuesChanged, "text after a date was ignored")
	NotUTF8        = Define("NOT_UTF8", ValuesChanged, "text is not valid UTF-8")
	NULBytes       = Define("NUL_BYTES", ValuesChanged, "a text file contains NUL bytes")
	FewFields      = Define("FEW_FIELDS", ValuesChanged, "some records have fewer fields than the table has columns")
	ExtraFields    = Define("EXTRA_FIELDS", ValuesChanged, "some records have more fields than the table has columns")
	UnclosedQuote  = Define("UNCLOSED_QUOTE", ValuesChanged, "records end within quotes or after an escape character")
	WrongDelimiter = Define("WRONG_DELIMITER", ValuesChanged, "a file has another delimiter than its table")
	HeaderAsData   = Define("HEADER_AS_DATA", ValuesChanged, "a header was read as a row")
	HeaderMismatch = Define("HEADER_MISMATCH", ValuesChanged, "the header of a file does not match the columns of its table")
	MissingColumn  = Define("MISSING_COLUMN", ValuesChanged, "a file lacks a column, which was read as NULL")
	CommentLines   = Define("COMMENT_LINES", ValuesChanged, "comment lines were read as rows")
	BlankLines     = Define("BLANK_LINES", ValuesChanged, "blank lines were read as rows")
	TotalRow       = Define("TOTAL_ROW", ValuesChanged, "a row of totals was read as data")
	SplitLine      = Define("SPLIT_LINE", ValuesChanged, "the parts of a long line of a container log could not be joined")
	ReadTwice      = Define("READ_TWICE", ValuesChanged, "a file or folder was read twice")
	UnknownZone    = Define("UNKNOWN_ZONE", ValuesChanged, "times with an ambiguous or unknown zone were read in another zone")
	Overflow       = Define("OVERFLOW", ValuesChanged, "results of arithmetic did not fit their type")
	LossyCast      = Define("LOSSY_CAST", ValuesChanged, "values were changed to fit the columns that store them")
	LostNanos      = Define("LOST_NANOS", ValuesChanged, "timestamps were cut to microseconds in an Arrow result")
	FunctionFailed = Define("FUNCTION_FAILED", ValuesChanged, "a function returned NULL, because its pattern or expression failed")
	WrittenValues  = Define("WRITTEN_VALUES", ValuesChanged, "values were written that are read back differently")
	Unclassified   = Define("UNCLASSIFIED", ValuesChanged, "a node of an earlier version gave a warning without a code")
)

// The rows are correct.
var (
	Inferred         = Define("INFERRED", Advice, "a note: how a path is read")
	NoEffect         = Define("NO_EFFECT", Advice, "a clause, property or setting has no effect")
	IgnoredOption    = Define("IGNORED_OPTION", Advice, "an option is unknown or invalid and was ignored; strict mode refuses it")
	SuspiciousSQL    = Define("SUSPICIOUS_SQL", Advice, "an expression probably does not mean what was intended")
	RenamedColumn    = Define("RENAMED_COLUMN", Advice, "a note: a column of the result was renamed, because its name is taken")
	Definition       = Define("DEFINITION", Advice, "a definition is not used exactly as it was written")
	ExistingFiles    = Define("EXISTING_FILES", Advice, "existing files do not fit a new or changed definition")
	SharedFolder     = Define("SHARED_FOLDER", Advice, "another table, warehouse or program uses the same folder")
	OldFiles         = Define("OLD_FILES", Advice, "files or rows of an earlier write remain")
	Partitions       = Define("PARTITIONS", Advice, "the statement affects which partitions a table has")
	EmptyPartition   = Define("EMPTY_PARTITION", Advice, "a partition has no files")
	UncommittedFiles = Define("UNCOMMITTED_FILES", Advice, "files of a write that is not committed yet were skipped")
	LinkedFile       = Define("LINKED_FILE", Advice, "a file with two names was read once")
	PrunedByPath     = Define("PRUNED_BY_PATH", Advice, "files were skipped by the dates in their paths")
	TimeColumn       = Define("TIME_COLUMN", Advice, "advice about the time column of a table")
	GuessedYear      = Define("GUESSED_YEAR", Advice, "times without a year got it from their file")
	ConvertedToUTC   = Define("CONVERTED_TO_UTC", Advice, "a note: timestamps with a zone were converted to UTC")
	FileName         = Define("FILE_NAME", Advice, "the compression of a file differs from its name")
	Padding          = Define("PADDING", Advice, "NUL bytes follow the end of a compressed stream")
	GuessedEncoding  = Define("GUESSED_ENCODING", Advice, "a file was read as Windows-1252")
	QuotesKept       = Define("QUOTES_KEPT", Advice, "quotes were kept as part of values")
	SpacesKept       = Define("SPACES_KEPT", Advice, "spaces after delimiters were kept as part of values")
	GuessedHeader    = Define("GUESSED_HEADER", Advice, "the titles or the header of a file differ from those of the others")
	SkippedTotal     = Define("SKIPPED_TOTAL", Advice, "a last row that sums the others was skipped")
	UnknownColumns   = Define("UNKNOWN_COLUMNS", Advice, "a file has columns or keys that its table lacks")
	Statistics       = Define("STATISTICS", Advice, "statistics were not built or are out of date")
	StaleCatalog     = Define("STALE_CATALOG", Advice, "the catalog may not be the newest")
	NotUpgraded      = Define("NOT_UPGRADED", Advice, "the workers have an earlier version")
	LakeFormation    = Define("LAKE_FORMATION", Advice, "the filters that Lake Formation may have for a table are not applied")
	FragileSession   = Define("FRAGILE_SESSION", Advice, "the client loses its database and settings when it reconnects")
	Privileges       = Define("PRIVILEGES", Advice, "the statement affects grants")
	Schedule         = Define("SCHEDULE", Advice, "advice about a scheduled query")
	Workbook         = Define("WORKBOOK", Advice, "advice about a workbook")
	Following        = Define("FOLLOWING", Advice, "TAIL cannot see or follow all files")
	CleanUp          = Define("CLEAN_UP", Advice, "files could not be cleaned up; the next write tries again")
	NoSummary        = Define("NO_SUMMARY", Advice, "the client could not fetch the warnings of the statement")
)

// Kind describes a code.
type Kind struct {
	Code    Code
	Class   Class
	Meaning string // reveals no data, so that every user may see it
}

// kinds is complete once the codes above are initialized.
var kinds = map[Code]Kind{}

// Define declares a code.
func Define(code Code, class Class, meaning string) Code {
	kinds[code] = Kind{code, class, meaning}
	return code
}

// Meaning describes c without revealing any data.
func (c Code) Meaning() string { return cmp.Or(kinds[c].Meaning, "the data has a problem") }

// Kinds returns all codes, the most severe first.
func Kinds() []Kind {
	return slices.SortedFunc(maps.Values(kinds), func(a, b Kind) int {
		return cmp.Or(cmp.Compare(a.Class.rank(), b.Class.rank()), cmp.Compare(a.Code, b.Code))
	})
}
