package connectors

import "context"

// Unwanted reports whether nothing below a folder is needed. The path of the folder ends with a slash.
type Unwanted func(folder string) bool

// AnyName stands for a name that only a wildcard matches.
const AnyName = "\x00\x00\x00"

type unwantedKey struct{}

// Context returns a copy of ctx in which Store.List and Pager.ListPages may leave out unwanted subfolders. The caller
// must still test each file. A nil u asks for complete listings.
func (u Unwanted) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, unwantedKey{}, u)
}

// IsUnwanted reports whether the listings of ctx may leave out a folder.
func IsUnwanted(ctx context.Context, folder string) bool {
	u, _ := ctx.Value(unwantedKey{}).(Unwanted)
	return u != nil && u(folder)
}
