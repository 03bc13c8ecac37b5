package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// checkClocks warns of the instants of in whose timestamps in out are read back as other instants. A timestamp counts
// as the session's local time.
func (a assignment) checkClocks(c *Ctx, in, out arrow.Array) error {
	cast, err := castKernel(in.DataType(), datatype.TimestampLTZ)(c, []Vec{{Array: in}}, in.Len())
	if err != nil {
		return err
	}
	defer cast.Release()
	instants, stored := operand[decimal128.Num](Vec{Array: cast}), operand[decimal128.Num](Vec{Array: out})
	var otherZone, repeated int64
	for i := range in.Len() {
		if in.IsNull(i) {
			continue
		}
		switch local := toLocal(instants[i], c.Session.Zone); {
		case isTZ(in.DataType()) && stored[i] != local:
			otherZone++
		case fromLocal(local, c.Session.Zone) != instants[i]:
			repeated++
		}
	}
	a.warn(c, repeated, out.DataType(), "lost their offset in an hour that repeats: write them with SET TIME ZONE 'UTC'")
	a.warnCorrected(c, otherZone, "each time in its own zone, which winnow 0.2.0 converted to the session's: "+
		"write CAST(x AS timestamp) to confirm that, or convert it with AT TIME ZONE")
	return nil
}

// unambiguous returns a kernel that replaces the region of a timestamp by its offset if its text would be read as an
// earlier instant.
func unambiguous(t arrow.DataType) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		var zones zoneCache
		return mapText(t, func(dst, b []byte) []byte {
			z := datatype.SplitZoned(b)
			if fromLocal(z.Local(), zones.get(z.Zone)) == z.Instant() {
				return append(dst, b...)
			}
			return datatype.AppendOffset(append(dst, b[:len(b)-len(z.Zone)]...), z.Offset)
		})(c, args, n)
	}
}
