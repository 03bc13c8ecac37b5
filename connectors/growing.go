package connectors

import (
	"context"
	"errors"
)

// mostVersions limits how often one read follows a file that keeps changing.
const mostVersions = 8

// ReadGrowing calls read with the listed version o. While that fails with ErrChanged and the file has become longer, it
// calls read with the present version. A longer file need not begin as the earlier one did.
func ReadGrowing(ctx context.Context, store Store, o Object, read func(version Object) error) error {
	for versions := 1; ; versions++ {
		err := read(o)
		if !errors.Is(err, ErrChanged) || versions == mostVersions {
			return err
		}
		now, findErr := Find(ctx, store, o.Path)
		if findErr != nil || now == nil || now.Size <= o.Size {
			return err // the caller lists the files again, which reports a lasting findErr
		}
		o = *now
	}
}
