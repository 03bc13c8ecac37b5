package compat

// Changes lists all differences. The table in docs/upgrade.md is generated from it.
var Changes = []*Change{
	TrinoForms, DoubleLiterals, RandomIntegers, BinaryChecksums, StrictArguments, NaNResults, BinaryResults,
	BigintCounts, RealSums,
	EnrichedPaths, ServiceNames, DetectionKeepsEscapes, RefusedVariables, StoredInstants,
	GrepNamesFiles, GrepEveryLine, VacuumFails,
}

// The changes of Athena's dialect.
var (
	TrinoForms = &Change{
		Since: V01, Subject: "Athena: rows in VALUES and UNNEST, and a number before a unit",
		Before: "As in Hive", After: "As in Trino",
	}
	DoubleLiterals = &Change{
		Since: V02, Subject: "Athena: `1.5`, unless `winnow.decimal.literals` is set",
		Before: "A decimal", After: "A double, whose text is `1.5E0`",
	}
	RandomIntegers = &Change{
		Since: V02, Subject: "Athena: the argument of", Functions: []string{"rand", "random"},
		Before: "The seed of a fraction", After: "The upper limit of an integer",
	}
	BinaryChecksums = &Change{
		Since: V02, Subject: "Athena: the result of", Functions: []string{"checksum"},
		Before: "A `bigint`, as in the Hive dialect", After: "Trino's `varbinary`",
	}
	StrictArguments = &Change{
		Since: V02, Subject: "Athena: invalid input of",
		Functions: []string{
			"url_decode", "from_hex", "from_base32", "from_base64", "from_base64url",
			"lpad", "rpad", "repeat", "chr", "codepoint", "luhn_check", "soundex", "to_date", "to_timestamp", "date_add",
			"split_to_multimap", "map_from_entries", "transform_keys", "array_position", "array_remove",
		},
		Before: "NULL, or a result from what is valid", After: "An error",
	}
	NaNResults = &Change{
		Since: V02, Subject: "Athena: a number outside the domain of", Functions: []string{"asin", "acos", "log"},
		Before: "NULL", After: "NaN or an infinity",
	}
	BinaryResults = &Change{
		Since: V02, Subject: "Athena: `varbinary` values that are concatenated, reversed or padded",
		Before: "Text", After: "Bytes",
	}
	BigintCounts = &Change{
		Since: V02, Subject: "Athena: the type of",
		Functions: []string{
			"length", "char_length", "character_length", "levenshtein", "levenshtein_distance", "regexp_count",
			"row_number", "rank", "dense_rank", "ntile", "width_bucket",
			"bitwise_and", "bitwise_or", "bitwise_xor", "bitwise_not",
		},
		Before: "As in the Hive dialect, usually `integer`", After: "`bigint`",
	}
	RealSums = &Change{
		Since: V02, Subject: "Athena: for `real` values, the type of", Functions: []string{"sum", "avg", "geometric_mean"},
		Before: "`double`", After: "`real`",
	}
)

// The changes of tables and statements.
var (
	EnrichedPaths = &Change{
		Since: V02, Subject: "The columns that are inferred for a path",
		Before: "Those of the stored records",
		After:  "Those of the events in envelopes, of more log formats, and of accounts and regions",
	}
	DetectionKeepsEscapes = &Change{
		Since: V02, Subject: "`C:\\temp` in a table with OpenCSVSerde and `winnow.detect`",
		Before: "Keeps its backslash", After: "Loses it, as without detection",
	}
	StoredInstants = &Change{
		Since: V02, Subject: "What `CREATE TABLE AS` stores for a timestamp with a zone",
		Before: "Its wall-clock time in its own zone", After: "Its time in the session's zone",
	}
	RefusedVariables = &Change{
		Since: V02, Subject: "An undefined `${name}` in a statement that removes rows",
		Before: "Text, with a warning", After: "An error",
	}
)

// The changes of the command line.
var (
	ServiceNames = &Change{
		Since: V02, Subject: "The tables of `winnow PATH`",
		Before: "Named after the last folder, such as `t03`", After: "Named after their service, such as `cloudtrail`",
	}
	GrepNamesFiles = &Change{
		Since: V02, Subject: "The prefix of `winnow grep` with several files",
		Before: "The table, if there are several", After: "The file",
	}
	GrepEveryLine = &Change{
		Since: V02, Subject: "`winnow grep` on a path",
		Before: "Skips the headers and comments of logs; `-v` drops an entry if any of its lines matches",
		After:  "Searches and counts every line; `-v` keeps an entry whose first line does not match",
	}
	VacuumFails = &Change{
		Since: V02, Subject: "`winnow vacuum` without a warehouse or a confirmation",
		Before: "Exit code 0", After: "An error",
	}
)
