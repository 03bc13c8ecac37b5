package glue

// The following types are Glue's definitions, reduced to the fields that winnow uses. Field names match the protocol.

type database struct {
	Name        string
	Description *string           `json:",omitempty"`
	LocationUri *string           `json:",omitempty"`
	Parameters  map[string]string `json:",omitempty"`
}

type table struct {
	Name              string
	Description       string   `json:",omitempty"`
	Owner             *string  `json:",omitempty"`
	CreateTime        float64  `json:",omitempty"` // seconds since 1970; only in responses
	StorageDescriptor *storage `json:",omitempty"`
	PartitionKeys     []column // never null: Athena needs the list
	TableType         string
	Parameters        map[string]string
	ViewOriginalText  *string `json:",omitempty"`
	ViewExpandedText  *string `json:",omitempty"`
	TargetTable       *target `json:",omitempty"` // only of links that Lake Formation does not follow for these credentials

	VersionId                     string `json:",omitempty"` // only in responses
	IsRegisteredWithLakeFormation bool   `json:",omitempty"` // only in responses
}

type target struct{ CatalogId, DatabaseName, Name string }

type storage struct {
	Columns         []column
	Location        *string `json:",omitempty"`
	InputFormat     *string `json:",omitempty"`
	OutputFormat    *string `json:",omitempty"`
	Compressed      bool
	NumberOfBuckets int32
	SerdeInfo       *serde
	BucketColumns   []string          `json:",omitempty"`
	SortColumns     []order           `json:",omitempty"`
	Parameters      map[string]string `json:",omitempty"`
}

type serde struct {
	Name                 *string `json:",omitempty"`
	SerializationLibrary string  `json:",omitempty"`
	Parameters           map[string]string
}

type column struct {
	Name, Type string
	Comment    *string           `json:",omitempty"`
	Parameters map[string]string `json:",omitempty"`
	stored     []byte            // its JSON before an update; nil: it is new
}

type order struct {
	Column    string
	SortOrder int32
}

type partition struct {
	Values            []string
	StorageDescriptor *storage
	Parameters        map[string]string `json:",omitempty"`
}

// values holds the values of one partition.
type values struct{ Values []string }

type partitionUpdate struct {
	PartitionValueList []string
	PartitionInput     object
}

type partitionError struct {
	PartitionValueList []string // of an update
	PartitionValues    []string
	ErrorDetail        struct{ ErrorCode, ErrorMessage string }
}

// request holds the input fields of all operations that winnow calls.
type request struct {
	CatalogId    *string `json:",omitempty"`
	DatabaseName string  `json:",omitempty"`
	TableName    string  `json:",omitempty"`
	Name         string  `json:",omitempty"`

	NextToken           string   `json:",omitempty"`
	MaxResults          int      `json:",omitempty"`
	Segment             *segment `json:",omitempty"`
	ExcludeColumnSchema bool     `json:",omitempty"`
	Expression          string   `json:",omitempty"`
	AttributesToGet     []string `json:",omitempty"`

	DatabaseInput      any               `json:",omitempty"`
	TableInput         any               `json:",omitempty"`
	VersionId          string            `json:",omitempty"`
	PartitionInput     object            `json:",omitempty"`
	Entries            []partitionUpdate `json:",omitempty"`
	PartitionsToGet    []values          `json:",omitempty"`
	PartitionInputList []partition       `json:",omitempty"`
	PartitionsToDelete []values          `json:",omitempty"`
}

// segment identifies one part of a partition listing. Glue lets clients read the parts in parallel.
type segment struct{ SegmentNumber, TotalSegments int }

// response holds the output fields of all operations that winnow calls.
type response struct {
	NextToken    string
	DatabaseList []database
	TableList    []table
	Table        *table
	Partitions   []partition
	Errors       []partitionError
}
