package scan

import (
	"cmp"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// CacheProperty is a table property and a setting. If it is false, nothing about the table's rows is kept for later queries.
const CacheProperty = "winnow.cache"

// Cached reports whether the table of a scan allows statistics, columns and results to be cached. Tables of a metastore were not checked by
// winnow, so a value that is neither true nor false counts as false.
func Cached(spec *winnowpb.Scan) bool {
	value, set := spec.Properties[CacheProperty]
	return !set || strings.EqualFold(value, "true")
}

// CacheName returns the name under which the cache lists the entries of a scan.
func CacheName(spec *winnowpb.Scan) string { return cmp.Or(spec.Path, spec.Table) }

// CheckCacheProperty returns an error if the properties of a table have a wrong value for CacheProperty.
func CheckCacheProperty(properties map[string]string) error {
	if v, set := properties[CacheProperty]; set && !strings.EqualFold(v, "true") && !strings.EqualFold(v, "false") {
		return diag.Errorf(diag.Config, "the table property %s must be true or false, not %q", CacheProperty, v)
	}
	return nil
}
