package objectstore

import (
	"context"
	"iter"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/sharing"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// hidesFiles reports whether a folder marker is of the kinds that listings yield; see visibility.IsTombstoneEntry and
// visibility.Void.
func hidesFiles(key string) bool {
	return strings.Contains(key, ".winnow-replaced-") || strings.HasSuffix(key, ".pending.void/")
}

// List yields the objects under prefix, and also the object whose name is exactly prefix; see connectors.Store. It omits the empty "folder/" marker
// objects that some tools create.
func (s *Reader) List(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		b, key, base, err := s.locate(prefix)
		if err != nil {
			yield(connectors.Object{}, err)
			return
		}
		if key == "" || strings.HasSuffix(key, "/") {
			b.objects(ctx, listing{base: base, prefix: key})(yield)
			return
		}
		// The object with exactly that name is requested separately, for two reasons. Any number of other objects, such as key-old, can sort between it
		// and the objects below the folder. Also, a user who has access only to the folder is not allowed to list that name.
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		var same connectors.Object
		var failed error
		headDone := make(chan struct{})
		go func() { // ends with the response, or with ctx
			defer close(headDone)
			if same, failed = b.protocol.Head(ctx, key); same.Path != "" {
				same.Path = prefix
			}
		}()
		first := true
		begin := func() bool { // yields the object itself before those below it
			if !first {
				return true
			}
			first = false
			<-headDone
			failed = b.protocol.Explain(failed, prefix)
			if failed != nil && !connectors.IsOutage(failed) { // an outage has had all its retries
				same, failed = b.named(ctx, base, key)
			}
			if failed != nil {
				yield(same, failed)
				return false
			}
			return same.Path == "" || yield(same, nil)
		}
		for o, err := range b.objects(ctx, listing{base: base, prefix: key + "/"}) {
			isRefused := first && err != nil && refusesListing(err)
			if !begin() {
				return
			}
			// An empty object may mark a folder, whose files must not be lost.
			if isSingle := isRefused && same.Size > 0; isSingle || !yield(o, err) || err != nil {
				return
			}
		}
		begin()
	}
}

// ListWithFolders implements connectors.FolderKeyLister.
func (s *Reader) ListWithFolders(ctx context.Context, folder string) iter.Seq2[connectors.Object, error] {
	b, key, base, err := s.locate(folder)
	if err != nil {
		return func(yield func(connectors.Object, error) bool) { yield(connectors.Object{}, err) }
	}
	return b.WithMarkers(ctx, base, key)
}

// refusesListing reports whether err can be the answer to listing a file as a folder. A public object, or a signature
// for one, comes without the right to list, and a hierarchical account may reject the prefix.
func refusesListing(err error) bool {
	return slices.Contains([]diag.Kind{diag.Denied, diag.Auth, diag.Protocol}, diag.KindOf(err))
}

// named looks up an object by listing its key. It is the fallback for users who lack permission for a HEAD request; reading the object then fails with a
// clear error. If the listing is denied too, named returns the zero Object and no error. That happens if the user's permissions cover only the objects
// under a folder.
func (b *Bucket) named(ctx context.Context, base, key string) (connectors.Object, error) {
	ctx = sharing.Alone(ctx) // like the HEAD request, it must see the object as it is now
	pages := pager{b: b, listing: listing{base: base, prefix: key}}
	page, more, err := pages.next(ctx)
	found := func() bool { return len(page) > 0 && page[0].Path == base+key }
	for err == nil && more && !found() && !b.ordered() {
		page, more, err = pages.next(ctx)
	}
	if err = b.protocol.Explain(err, base+key); diag.KindOf(err) == diag.Denied {
		return connectors.Object{}, nil
	}
	if err == nil && found() {
		return page[0], nil
	}
	return connectors.Object{}, err
}

// ListDir yields the direct children of a folder; see connectors.DirLister.
func (s *Reader) ListDir(ctx context.Context, dir string) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		b, key, base, err := s.locate(dir)
		if err != nil {
			yield(connectors.Object{}, err)
			return
		}
		if key != "" && !strings.HasSuffix(key, "/") {
			key += "/"
		}
		for o, err := range b.objects(ctx, listing{base: base, prefix: key, delimiter: "/"}) {
			if !yield(o, err) || err != nil {
				return
			}
		}
	}
}

// listing holds the parameters of a request to list objects.
type listing struct {
	base      string // of the paths, "s3://bucket/"
	prefix    string // of the keys
	after     string // the key after which to begin; "" is all
	delimiter string // "" or "/"
	markers   bool   // also the empty markers "folder/"

	previous sharing.Tick // when its last response arrived
}

// pager requests the pages of a listing in sequence. It detects the end by Page.More and never by the size of a page, because a page in the middle of
// a listing can be empty.
type pager struct {
	b *Bucket
	listing
	token string
	seen  map[string]bool // tokens that were used

	last       string          // the path that the server listed last
	folders    map[string]bool // that were listed
	disordered bool            // the server has departed from byte order
}

// next returns the entries of the next page, sorted bytewise by path, and reports whether more pages follow.
func (p *pager) next(ctx context.Context) ([]connectors.Object, bool, error) {
	request := PageRequest{Prefix: p.prefix, After: p.after, Delimiter: p.delimiter, Token: p.token}
	out, err := p.listPage(ctx, request)
	if err != nil {
		return nil, false, err
	}
	page := p.inOrder(p.entries(out))
	if !out.More {
		return page, false, nil
	}
	if out.Token == "" || p.seen[out.Token] {
		return nil, false, diag.Errorf(diag.Unavailable, "%s%s: %s returned a repeated or missing continuation token in its listing",
			p.base, p.prefix, p.b.server)
	}
	if p.seen == nil {
		p.seen = map[string]bool{}
	}
	p.seen[out.Token], p.token = true, out.Token
	return page, true, nil
}

// entries merges the objects and the folders of a response into one list. It is sorted if both are.
func (p *pager) entries(out Page) []connectors.Object {
	page := make([]connectors.Object, 0, len(out.Objects)+len(out.Folders))
	folders := out.Folders
	for _, o := range out.Objects {
		key := o.Path
		for ; len(folders) > 0 && folders[0] <= key; folders = folders[1:] {
			page = append(page, connectors.Object{Path: p.base + folders[0]})
		}
		marker := strings.HasSuffix(key, "/") && (o.Size == 0 || p.delimiter != "")
		needed := marker && p.delimiter == "" && hidesFiles(key)
		if marker && !p.markers && !needed {
			continue
		}
		o.Path = p.base + key
		page = append(page, o)
	}
	for _, folder := range folders {
		page = append(page, connectors.Object{Path: p.base + folder})
	}
	return page
}

// WithMarkers yields the objects whose keys begin with prefix, including the empty markers of folders.
func (b *Bucket) WithMarkers(ctx context.Context, base, prefix string) iter.Seq2[connectors.Object, error] {
	return b.objects(ctx, listing{base: base, prefix: prefix, markers: true})
}

// ArchiveState returns the state of an archived object. setting is the session's value of settings.Archived, if any.
func ArchiveState(setting string, restored bool) connectors.Archive {
	switch {
	case setting == "" && restored:
		return connectors.Restored
	case setting == "":
		return connectors.Archived
	case setting == settings.SkipArchived, setting == settings.ReadRestored && !restored:
		return connectors.Skipped
	case !restored:
		return connectors.Tried
	}
	return connectors.Readable
}
