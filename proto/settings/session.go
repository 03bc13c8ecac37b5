package settings

// All lists the settings of a session. A new setting must be added here, and needs a test probe in testdata/settings.
var All = ListOf(
	CredentialsProvider, Encryption, EncryptionContext, EncryptionKey, Archived, PathStyle, RequesterPays,
	DateFormatter, DefaultFormat, ManagedFormat, NullsLast, PartitionsSeparately, CompressOutput, DynamicPartitionMode, DynamicPartitions,
	GroupByPosition, ExtendedBooleans, TimeZone, OrderByPosition, ResultCache, HiveTimeout, RemoveSubqueryOrder, HivePartitionFilter, StrictTimestamps, QuotedIdentifiers,
	Recursive, OutputCodec, MaxExecutionTime, MaxRunTime, RecordDelimiter,
	Cache, Dialect, Quoting, Engine, AutoBilled, AutoBytes, ForceOverwrite, GeoDatabase, ExistingPartitions,
	MaxPartitions, MaxPlanNodes, MaxRecursion, RunTime, MaxScanBytes, OnBadFile, PartitionFilter, RulesOff, RunID, SplitBytes, Strict, Attempts,
	InferTime, PruneNullTimes, FileBytes, MergeAge, MergeSmall, MergeTarget, BlockBytes,
	DecimalLiterals, TimestampDigits, DropMissing, QualifiedNames, CatalogName, Compatibility,
)

// The values of the Archived setting. In order, they mean: read all objects and fail if one is archived; skip archived objects; and skip only the
// archived objects that have not been restored.
const (
	ReadAll      = "read_all"
	SkipArchived = "skip_all_glacier"
	ReadRestored = "read_restored_glacier_objects"
)

// The values of the Encryption setting. They select encryption with a KMS key, dual-layer encryption with a KMS key, and encryption with an S3-managed
// key.
const (
	EncryptKMS      = "sse-kms"
	EncryptKMSTwice = "dsse-kms"
	EncryptS3       = "aes256"
)

// The values of the DecimalLiterals setting.
const (
	AsDouble  = "double"
	AsDecimal = "decimal"
)

// DecimalLiterals chooses between Athena's and Trino's type for 1.5.
var DecimalLiterals = Enum("winnow.decimal.literals", AsDouble, []string{AsDouble, AsDecimal},
	"the type of a literal such as 1.5 in the Athena dialect; sessions over Trino's protocol or at level 0.1 start with decimal")

// TimestampDigits stands for Trino's precision of the timestamps in tables. It does not affect what is computed.
var TimestampDigits = Int("winnow.timestamp.digits", 3, 3, 9,
	"the fractional digits that Trino's protocol and Athena's API show of timestamps without a declared precision; "+
		"sessions over Trino's protocol start with 9")

// Compatibility is read with compat.Of.
var Compatibility = Enum("winnow.compatibility", "0.2", []string{"0.1", "0.2"},
	"the release whose behaviour applies where releases differ; sessions start with $WINNOW_COMPATIBILITY")

// AthenaCatalog is Athena's name for its default catalog.
const AthenaCatalog = "awsdatacatalog"

// CatalogName is what queries get as the name of the catalog. Statements accept every name regardless.
var CatalogName = Enum("winnow.catalog.name", "winnow", []string{"winnow", "hive", AthenaCatalog},
	"the catalog's name in metadata, and current_catalog in the Athena dialect; Trino and Athena clients start with theirs")

// The settings of S3. Read them with OfBucket or ReadOfBucket.
var (
	Encryption = WithOlderKey(Enum("fs.s3a.encryption.algorithm", "", []string{EncryptKMS, EncryptKMSTwice, EncryptS3},
		"the server-side encryption of objects written to S3; default: the bucket's setting"), "fs.s3a.server-side-encryption-algorithm")
	EncryptionContext = Pairs("fs.s3a.encryption.context", "project=logs,team=web", "the KMS encryption context of objects written to S3")
	EncryptionKey     = WithOlderKey(Text("fs.s3a.encryption.key", "", "alias/logs",
		"the ID, ARN or alias of the KMS key for objects written to S3; default: the AWS managed key"), "fs.s3a.server-side-encryption.key")
	Archived = Enum("fs.s3a.glacier.read.restored.objects", ReadAll, []string{ReadAll, SkipArchived, ReadRestored},
		"how objects in S3's Glacier and Azure's archive tier are handled; if this is not set, Glue tables skip them")
	PathStyle = Bool("fs.s3a.path.style.access", "",
		"use path-style S3 URLs (true) or virtual-hosted-style URLs (false); default: whichever the server supports")
	RequesterPays = Bool("fs.s3a.requester.pays.enabled", "false", "accept the charges for requests to Requester Pays buckets in S3")
)

// fileFormats are the formats that Hive's settings can name.
var fileFormats = []string{"parquet", "textfile", "jsonfile", "orc", "sequencefile", "rcfile", "avro"}

// formatLibraries lists the prefixes of the settings of their Java libraries.
var formatLibraries = []string{"orc.", "parquet.", "avro."}

// The settings of Hive and Hadoop that have an effect.
var (
	DateFormatter = Enum("hive.datetime.formatter", "DATETIME", []string{"datetime", "simple"},
		"the pattern syntax of date functions: Java's DateTimeFormatter (DATETIME) or SimpleDateFormat (SIMPLE)")
	DefaultFormat = Enum("hive.default.fileformat", "", fileFormats,
		"the storage format of new tables that do not specify one; winnow writes only text and Parquet, and warns about the other formats")
	ManagedFormat        = Enum("hive.default.fileformat.managed", "none", append([]string{"none"}, fileFormats...), "overrides hive.default.fileformat for managed tables")
	NullsLast            = Bool("hive.default.nulls.last", "true", "sort NULLs last in ascending order and first in descending order; false does the opposite")
	PartitionsSeparately = Bool("hive.display.partition.cols.separately", "true", "DESCRIBE lists partition columns in a separate section")
	CompressOutput       = Bool("hive.exec.compress.output", "false", "compress the files that INSERT writes")
	// Hive treats any other word as nonstrict, so existing scripts contain these spellings.
	DynamicPartitionMode = Enum("hive.exec.dynamic.partition.mode", "nonstrict", []string{"strict", "nonstrict|nostrict|non-strict|nonstrick|unstrict"},
		"strict requires an INSERT to specify at least one static partition value; nonstrict allows all to be dynamic")
	DynamicPartitions = Int("hive.exec.max.dynamic.partitions", 10000, 1, Unbounded,
		"the maximum number of partitions that an INSERT may create; the default limit applies to each of its tasks separately")
	DropMissing = Bool("hive.exec.drop.ignorenonexistent", "false",
		"allow DROP of a table, view, partition or function that does not exist; winnow hive and HiveServer2 start with true")
	QualifiedNames = Bool("hive.resultset.use.unique.column.names", "false",
		"name the result columns of * and t.column as t.column, and allow equal names; winnow hive starts with true")
	GroupByPosition  = Bool("hive.groupby.position.alias", "true", "treat integers in GROUP BY as positions in the select list")
	ExtendedBooleans = Bool("hive.lazysimple.extended_boolean_literal", "false", "read T, F, 1 and 0 as booleans")
	TimeZone         = Zone("hive.local.time.zone", Local, "the session time zone, in which times are parsed and displayed; equivalent to SET TIME ZONE")
	OrderByPosition  = Bool("hive.orderby.position.alias", "true", "treat integers in ORDER BY as positions in the select list")
	ResultCache      = Bool("hive.query.results.cache.nontransactional.tables.enabled", "true",
		"cache query results and task outputs, and reuse them while their input files are unchanged")
	HiveTimeout         = Seconds("hive.query.timeout.seconds", "0s", "the maximum run time of a statement; 0 means that this setting imposes no limit")
	RemoveSubqueryOrder = Bool("hive.remove.orderby.in.subquery", "true", "allow the optimizer to ignore DISTRIBUTE BY and SORT BY in subqueries; false makes them order the rows of every subquery")
	HivePartitionFilter = Bool("hive.strict.checks.no.partition.filter", "false", "Hive's equivalent of winnow.require.partition.filter, which overrides it")
	StrictTimestamps    = Bool("hive.strict.timestamp.conversion", "true", "reject casts between numbers and timestamps")
	QuotedIdentifiers   = Enum("hive.support.quoted.identifiers", "column", []string{"column", "standard", "none"},
		"how identifiers are quoted: in backticks (column), or also in double quotes (standard); with none, backticks enclose a regular expression for column names")
	Recursive = WithOlderKey(Bool("mapreduce.input.fileinputformat.input.dir.recursive", "false",
		"also read the subfolders of a table's location"), "mapred.input.dir.recursive")
	OutputCodec = WithOlderKey(Codec("mapreduce.output.fileoutputformat.compress.codec", "org.apache.hadoop.io.compress.DefaultCodec",
		"org.apache.hadoop.io.compress.GzipCodec", "the compression codec used when hive.exec.compress.output is true"), "mapred.output.compression.codec")
	RecordDelimiter = Text("textinputformat.record.delimiter", "", "#", "the string that separates records, for tables that do not set this property themselves")
)

// The settings of Hive's command line. The shell reads them, so they are not among those of a session.
var (
	PrintHeader  = Bool("hive.cli.print.header", "false", "print the column names before the rows")
	IgnoreErrors = Bool("hive.cli.errors.ignore", "false", "continue with the next statement after an error")
	CommandLine  = ListOf(PrintHeader, IgnoreErrors)
)

// The settings that are specific to winnow.
var (
	Cache   = Bool("winnow.cache", "true", "use the caches of file statistics, columns, task outputs and query results; also a table property")
	Dialect = Enum("winnow.dialect", "hive", []string{"hive", "athena"}, "the SQL dialect, which determines the rules for quoting, NULLs, functions and casts")
	Quoting = Enum("winnow.quoting", "hive", []string{"hive", "standard"},
		"the quotes of the Hive dialect: with standard, double quotes enclose a name, and strings follow standard SQL")
	Engine = Enum("winnow.engine", "local", []string{"local", "trino", "spark", "hive", "athena", "auto", "cluster"},
		"where queries run: in winnow (local, cluster), in another engine, or in another engine only if they scan more than winnow.engine.auto.bytes (auto)")
	AutoBilled         = Bool("winnow.engine.auto.billed", "false", "allow winnow.engine=auto to choose an engine that charges by the bytes scanned")
	AutoBytes          = Int("winnow.engine.auto.bytes", 100<<30, 0, Unbounded, "with winnow.engine=auto, the largest scan, in bytes of files, that winnow runs itself instead of offloading the query")
	ExistingPartitions = Enum("winnow.insert_existing_partitions_behavior", "append", []string{"append", "overwrite", "error"},
		"what INSERT INTO does if the partition exists: add rows (append), replace its rows (overwrite) or fail (error); an unpartitioned table is treated as one partition")
	ForceOverwrite = Bool("winnow.force.overwrite", "false", "allow a statement to move files to the trash even if another program wrote them or another table reads them")
	GeoDatabase    = Text("winnow.geoip.database", "", "/data/geo.mmdb", "the path of the MaxMind DB file that geoip uses; the file must exist at this path on every worker")
	MaxPartitions  = Int("winnow.max.partitions", 0, 0, Unbounded, "the maximum number of partitions of one table that a query may read; 0 means no limit")
	MaxPlanNodes   = Int("winnow.max.plan.nodes", 1000, 1, Unbounded, "the maximum number of tables and subqueries in a statement")
	MaxRecursion   = Int("winnow.max.recursion", 1000, 1, Unbounded, "the maximum number of iterations of a WITH RECURSIVE query")
	RunTime        = Duration("winnow.max.run.time", "", "the maximum run time of a statement, including the time it is queued; 0 means no limit; default: the server's --max-run-time")
	MaxScanBytes   = Int("winnow.max.scan.bytes", 0, 0, Unbounded, "the maximum number of bytes of text that a query may scan; 0 means no limit")
	OnBadFile      = Enum("winnow.on_bad_file", "", []string{"skip", "salvage", "error"},
		"how a damaged file is handled: fail the query (error), skip the file (skip), or read it up to the damage (salvage); default: the table property on_bad_file")
	PartitionFilter = Bool("winnow.require.partition.filter", "false",
		"reject queries that read a partitioned table without a filter on its partition columns; also a table property")
	RulesOff = Names("winnow.rules.off", "", "fold", nil, "the optimizer rules to disable, separated by commas; EXPLAIN RULES lists them")
	RunID    = Text("winnow.run.id", "", "night-1",
		"an ID for this run of a script; if the script is rerun with the same ID, its INSERTs do not add the same rows to a spreadsheet again")
	SplitBytes = Int("winnow.split.bytes", 32<<20, 1, Unbounded, "the split size: the number of bytes of input files that one task reads")
	BlockBytes = Int("winnow.index.block.bytes", 16<<20, 1, 1<<30,
		"the bytes of text in each block into which ANALYZE divides large files for a shared index")
	FileBytes = Int("winnow.write.file.bytes", 512<<20, 1, Unbounded,
		"the target size of the files written to a table or folder: a file that has reached it is closed")
	MergeAge = Duration("winnow.merge.min.age", "5m",
		"CONCATENATE leaves the files that were modified within this time, and DELETE refuses them on disk and in HDFS")
	MergeSmall = Int("hive.merge.smallfiles.avgsize", 16_000_000, 0, Unbounded,
		"CONCATENATE merges the files that have fewer bytes than this")
	MergeTarget = Int("hive.merge.size.per.task", 256_000_000, 0, Unbounded,
		"the target size of the files that CONCATENATE writes")
	PruneNullTimes = Bool("winnow.time.prune.nulls", "false",
		"a time range OR time IS NULL prunes like the range alone, and so finds NULL only in the files of that range")
	InferTime = Bool("winnow.time.infer", "",
		"guess from the dates in their paths which files to skip, if a table declares no time column; "+
			"unset: only while a path is explored")
	Strict   = Bool("winnow.strict", "false", "fail a statement whose result would lack rows or have changed values")
	Attempts = Int("winnow.task.attempts", 50, 1, Unbounded, "the maximum number of attempts to run a task when its workers are lost or fail")
)
