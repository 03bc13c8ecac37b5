package concat

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/protection"
	"github.com/winnowdb/winnow/proto/diag"
)

// Whoever could not read the small files must not be able to read the merged one, so it gets their protection.

func (c *concat) protectionOf(ctx context.Context, o connectors.Object) (protection.Protection, error) {
	if store, ok := c.store.(protection.Store); ok {
		return store.ProtectionOf(ctx, o)
	}
	return protection.Protection{}, nil
}

func (c *concat) create(ctx context.Context, out *output) (io.WriteCloser, error) {
	if store, ok := c.store.(protection.Store); ok {
		return store.CreateProtected(ctx, out.path, out.kind.protection)
	}
	return c.store.Create(ctx, out.path)
}

// leaveIfUnprotectable drops out, with a warning, if err says that the user may not give it its protection. To read
// with a KMS key or as a group takes fewer permissions than to write so. It returns any other error.
func (c *concat) leaveIfUnprotectable(out *output, err error) error {
	isKeyDenied := out.kind.protection.Encryption != "" && !out.stored && diag.KindOf(err) == diag.Denied
	if !isKeyDenied && !errors.Is(err, protection.ErrGroup) {
		return err
	}
	for _, name := range out.sources {
		c.leave(connectors.Parent(out.final)+"/"+name, fmt.Sprint("a new file cannot be protected like it: ", err))
	}
	c.open = slices.DeleteFunc(c.open, func(o *output) bool { return o == out })
	return out.abort()
}
