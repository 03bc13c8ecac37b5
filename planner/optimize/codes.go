package optimize

import (
	"github.com/winnowdb/winnow/proto/warning"
)

// BadPartitionValue is the code of a warning.
var BadPartitionValue = warning.Define("BAD_PARTITION_VALUE", warning.ValuesChanged, "a partition value that does not fit its column was read as NULL")
