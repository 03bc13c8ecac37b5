package scan

import (
	"cmp"

	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Cached reports whether the table of a scan allows statistics, columns and results to be cached. A value of the cache property that is neither true nor
// false counts as false. Such values can occur because winnow has not validated the tables of an external metastore.
func Cached(spec *winnowpb.Scan) bool {
	cached, err := property.Cache.Read(spec.Properties)
	return cached && err == nil
}

// CacheName returns the name under which the cache lists the entries of a scan.
func CacheName(spec *winnowpb.Scan) string { return cmp.Or(spec.Path, spec.Table) }
