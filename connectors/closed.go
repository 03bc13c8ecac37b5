package connectors

// Access says whether this process may open what a listing has found. A store that cannot tell says Permitted.
type Access uint8

const (
	Permitted  Access = iota // nothing shows that it is closed
	Unreadable               // a file whose version is known
	Unlisted                 // a folder, whose path ends with a slash, or an entry of which only the name is known
)

// IsClosed reports whether this process lacks the permission to open o.
func (o Object) IsClosed() bool { return o.Access != Permitted }

// LostAndFound is the folder that some file systems create in their root.
const LostAndFound = "lost+found"

// ClosedLister is a Store that can tell which places this process may not open.
type ClosedLister interface {
	// WithClosed returns a view of the store whose listings yield Unlisted objects instead of failing.
	WithClosed() Store
}

// WithClosed returns that view of s, or s itself if it is no ClosedLister.
func WithClosed(s Store) Store {
	if lister, ok := s.(ClosedLister); ok {
		return lister.WithClosed()
	}
	return s
}
