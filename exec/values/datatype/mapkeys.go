package datatype

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/proto/diag"
)

// ParseStored is like Parse, for the type of stored values. See CheckMapKeys.
func ParseStored(s string) (arrow.DataType, error) {
	t, err := Parse(s)
	if err == nil {
		err = CheckMapKeys(t)
	}
	if err != nil {
		return nil, err
	}
	return t, nil
}

// CheckMapKeys returns an error if t contains a map with nested keys. Queries can compute such maps, but files and
// catalogs cannot hold them.
func CheckMapKeys(t arrow.DataType) (err error) {
	Contains(t, func(part arrow.DataType) bool {
		if m, ok := part.(*arrow.MapType); ok && IsNested(m.KeyType()) {
			err = diag.Errorf(diag.Type, "a map's key must be a primitive type, not %s", Name(m.KeyType()))
		}
		return err != nil
	})
	return err
}
