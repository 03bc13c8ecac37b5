package export

// support says how other engines treat a columnar format. Hive, Spark, Trino and Athena read all of them.
type support struct {
	duckDBReader string // "": it has none
	sparkProps   []string
}

// supportOf is keyed by the name of the format.
var supportOf = map[string]support{
	"parquet": {
		duckDBReader: "read_parquet",
		// Without these, Spark refuses dates before 1582 in the files of others.
		sparkProps: []string{"'datetimeRebaseMode' = 'CORRECTED'", "'int96RebaseMode' = 'CORRECTED'"},
	},
}
