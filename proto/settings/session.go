package settings

// All lists the settings of a session. A new declaration is added here too, and gets a probe in testdata/settings.
var All = ListOf(
	Encryption, EncryptionContext, EncryptionKey, Archived, PathStyle, RequesterPays,
	DateFormatter, DefaultFormat, ManagedFormat, NullsLast, PartitionsSeparately, CompressOutput, DynamicPartitionMode, DynamicPartitions,
	GroupByPosition, ExtendedBooleans, TimeZone, OrderByPosition, ResultCache, HiveTimeout, RemoveSubqueryOrder, HivePartitionFilter, StrictTimestamps, QuotedIdentifiers,
	Recursive, OutputCodec, MaxExecutionTime, MaxRunTime, RecordDelimiter,
	Cache, Dialect, Engine, AutoBilled, AutoBytes, ForceOverwrite, GeoDatabase, ExistingPartitions,
	MaxPartitions, MaxPlanNodes, MaxRecursion, RunTime, MaxScanBytes, OnBadFile, PartitionFilter, RulesOff, RunID, SplitBytes, Strict, Attempts,
)

// The values of Archived: read all objects, and fail if one is archived; skip archived ones; or skip those that have not been restored.
const (
	ReadAll      = "read_all"
	SkipArchived = "skip_all_glacier"
	ReadRestored = "read_restored_glacier_objects"
)

// The values of Encryption: with a KMS key, with a KMS key in two layers, or with an S3-managed key.
const (
	EncryptKMS      = "sse-kms"
	EncryptKMSTwice = "dsse-kms"
	EncryptS3       = "aes256"
)

// The settings of S3. Read them with OfBucket or ReadOfBucket.
var (
	Encryption = WithOlderKey(Enum("fs.s3a.encryption.algorithm", "", []string{EncryptKMS, EncryptKMSTwice, EncryptS3},
		"how S3 encrypts the objects that are written; default: as the bucket says"), "fs.s3a.server-side-encryption-algorithm")
	EncryptionContext = Pairs("fs.s3a.encryption.context", "project=logs,team=web", "what KMS is told about each object that is written")
	EncryptionKey     = WithOlderKey(Text("fs.s3a.encryption.key", "", "alias/logs",
		"ID, ARN or alias of the key of KMS for objects that are written; default: the key that AWS manages"), "fs.s3a.server-side-encryption.key")
	Archived = Enum("fs.s3a.glacier.read.restored.objects", ReadAll, []string{ReadAll, SkipArchived, ReadRestored},
		"which S3 objects are read if some are archived; unless it is set, tables of Glue leave them out")
	PathStyle = Bool("fs.s3a.path.style.access", "",
		"put the name of an S3 bucket into the path of URLs (true) or into the host name (false); default: what the server supports")
	RequesterPays = Bool("fs.s3a.requester.pays.enabled", "false", "pay for requests to S3 buckets that charge the requester")
)

// fileFormats are the formats that Hive's settings can name.
var fileFormats = []string{"parquet", "textfile", "jsonfile", "orc", "sequencefile", "rcfile", "avro"}

// The settings of Hive and Hadoop that have an effect.
var (
	DateFormatter = Enum("hive.datetime.formatter", "DATETIME", []string{"datetime", "simple"},
		"SIMPLE: date functions use the patterns of Java's SimpleDateFormat")
	DefaultFormat = Enum("hive.default.fileformat", "", fileFormats,
		"the format of new tables that name none; the last four are not written, which a warning says")
	ManagedFormat        = Enum("hive.default.fileformat.managed", "none", append([]string{"none"}, fileFormats...), "the same for managed tables only")
	NullsLast            = Bool("hive.default.nulls.last", "true", "sort NULLs last; false: first")
	PartitionsSeparately = Bool("hive.display.partition.cols.separately", "true", "DESCRIBE shows partition columns in a part of their own")
	CompressOutput       = Bool("hive.exec.compress.output", "false", "compress the files that INSERT writes")
	// Hive treats any other word as nonstrict, so existing scripts contain these spellings.
	DynamicPartitionMode = Enum("hive.exec.dynamic.partition.mode", "nonstrict", []string{"strict", "nonstrict|nostrict|non-strict|nonstrick|unstrict"},
		"strict: an INSERT needs at least one static partition column")
	DynamicPartitions = Int("hive.exec.max.dynamic.partitions", 10000, 1, Unbounded,
		"how many partitions an INSERT may create; the default holds for each of its tasks")
	GroupByPosition  = Bool("hive.groupby.position.alias", "true", "numbers in GROUP BY are positions of columns")
	ExtendedBooleans = Bool("hive.lazysimple.extended_boolean_literal", "false", "read T, F, 1 and 0 as booleans")
	TimeZone         = Zone("hive.local.time.zone", Local, "the zone in which times are read and shown, as SET TIME ZONE")
	OrderByPosition  = Bool("hive.orderby.position.alias", "true", "numbers in ORDER BY are positions of columns")
	ResultCache      = Bool("hive.query.results.cache.nontransactional.tables.enabled", "true",
		"keep results and the outputs of tasks, and use them again while their files are unchanged")
	HiveTimeout         = Seconds("hive.query.timeout.seconds", "0s", "how long a statement may take; 0: no limit by this setting")
	RemoveSubqueryOrder = Bool("hive.remove.orderby.in.subquery", "true", "false: DISTRIBUTE BY and SORT BY order the rows of every subquery")
	HivePartitionFilter = Bool("hive.strict.checks.no.partition.filter", "false", "as winnow.require.partition.filter, unless that is set")
	StrictTimestamps    = Bool("hive.strict.timestamp.conversion", "true", "refuse casts between numbers and timestamps")
	QuotedIdentifiers   = Enum("hive.support.quoted.identifiers", "column", []string{"column", "standard", "none"},
		"standard: names may be in double quotes; none: backquotes contain patterns of column names")
	Recursive = WithOlderKey(Bool("mapreduce.input.fileinputformat.input.dir.recursive", "false",
		"read the folders below a table's folder"), "mapred.input.dir.recursive")
	OutputCodec = WithOlderKey(Codec("mapreduce.output.fileoutputformat.compress.codec", "org.apache.hadoop.io.compress.DefaultCodec",
		"org.apache.hadoop.io.compress.GzipCodec", "how files are compressed with hive.exec.compress.output"), "mapred.output.compression.codec")
	RecordDelimiter = Text("textinputformat.record.delimiter", "", "#", "the text at which records end, in tables without this property")
)

// The settings that are specific to winnow.
var (
	Cache   = Bool("winnow.cache", "true", "use and fill the caches of file statistics, columns, outputs of tasks and results; also a table property")
	Dialect = Enum("winnow.dialect", "hive", []string{"hive", "athena"}, "the SQL dialect: its rules for quotes, NULLs, functions and casts")
	Engine  = Enum("winnow.engine", "local", []string{"local", "trino", "spark", "hive", "athena", "auto", "cluster"},
		"where queries run: in winnow (local and cluster), in another engine, or (auto) in one if they read much")
	AutoBilled         = Bool("winnow.engine.auto.billed", "false", "let winnow.engine=auto choose an engine that charges for the bytes that it reads")
	AutoBytes          = Int("winnow.engine.auto.bytes", 100<<30, 0, Unbounded, "how many bytes of files winnow reads itself with winnow.engine=auto")
	ExistingPartitions = Enum("winnow.insert_existing_partitions_behavior", "append", []string{"append", "overwrite", "error"},
		"INSERT INTO adds rows to a partition that exists (append), replaces its rows (overwrite) or fails (error); a table without partitions counts as one")
	ForceOverwrite = Bool("winnow.force.overwrite", "false", "let a statement move files of other programs, or files that another table reads, to the trash")
	GeoDatabase    = Text("winnow.geoip.database", "", "/data/geo.mmdb", "the MaxMind DB file that geoip looks addresses up in, at this path on every worker")
	MaxPartitions  = Int("winnow.max.partitions", 0, 0, Unbounded, "how many partitions of a table a query may read; 0: no limit")
	MaxPlanNodes   = Int("winnow.max.plan.nodes", 1000, 1, Unbounded, "how many tables and subqueries a statement may read")
	MaxRecursion   = Int("winnow.max.recursion", 1000, 1, Unbounded, "how many steps a WITH RECURSIVE may take")
	RunTime        = Duration("winnow.max.run.time", "", "how long a statement may take, including its wait for a slot; 0: no limit; default: --max-run-time of the server")
	MaxScanBytes   = Int("winnow.max.scan.bytes", 0, 0, Unbounded, "how many bytes of text a query may read; 0: no limit")
	OnBadFile      = Enum("winnow.on_bad_file", "", []string{"skip", "salvage", "error"},
		"a damaged file ends the query (error), is left out (skip) or is read up to the damage (salvage); default: the table's property on_bad_file")
	PartitionFilter = Bool("winnow.require.partition.filter", "false",
		"refuse to read a partitioned table without a condition on its partitions; also a table property")
	RulesOff = Names("winnow.rules.off", "", "fold", nil, "rules that the optimiser leaves out, separated by commas; explain rules lists them")
	RunID    = Text("winnow.run.id", "", "night-1",
		"a name for this run of a script; if the run is repeated under this name, its INSERTs do not add rows to a spreadsheet twice")
	SplitBytes = Int("winnow.split.bytes", 32<<20, 1, Unbounded, "bytes of files that a task reads")
	Strict     = Bool("winnow.strict", "false", "end a query at the first value or record that cannot be read")
	Attempts   = Int("winnow.task.attempts", 50, 1, Unbounded, "how often a task runs when the workers that run it are lost")
)
