package infer

// Options are the parts of a format that the user has stated. The zero value leaves all to inference.
type Options struct {
	Format    string // "csv", "json", "log", "xlsx" or "parquet"
	Delimiter byte
	Quote     *byte // 0: fields have no quotes
	Escape    *byte // 0: quotes are doubled
	Header    *bool
	Skip      *int // lines above the header, or above the data if there is none
	Comment   string
	Encoding  string
	Point     byte // the decimal mark
	Null      *string
}
