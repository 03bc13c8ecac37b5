package objectstore

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
)

// No server leaves a folder out of a listing, and a request for each wanted folder can cost far more than listing them
// all. So a listing that has run deep into unwanted folders continues behind them; see connectors.Unwanted.
const (
	lastCharacter = "\U0010FFFF"
	// Skips are sequential, unlike the ranges of a long listing. So after this many, it takes twice the waste for one.
	skipsPerDoubling = 8
)

func isFolder(o connectors.Object) bool { return strings.HasSuffix(o.Path, "/") }

// unwantedAbove returns the outermost unwanted folder that contains path, or "".
func (p *rangePager) unwantedAbove(ctx context.Context, path string) string {
	for _, folder := range foldersOf(p.base+p.prefix, path) {
		if connectors.IsUnwanted(ctx, folder) {
			return folder
		}
	}
	return ""
}

// noteWaste updates p.wasted.
func (p *rangePager) noteWaste(ctx context.Context, page []connectors.Object) {
	for i, o := range slices.Backward(page) {
		if p.unwantedAbove(ctx, o.Path) == "" {
			p.wasted = len(page) - 1 - i
			return
		}
	}
	p.wasted += len(page)
}

// levelToSkip returns the listing of one level that shows how far p can skip, or nil if that is not worth a request.
func (p *rangePager) levelToSkip(ctx context.Context) *pager {
	level := &pager{b: p.b, listing: listing{base: p.base, prefix: p.prefix, delimiter: "/", previous: p.previous}}
	tolerated := max(p.pageSize, convincing) / 2
	if len(p.ranges) > 0 { // a skip discards them
		tolerated = longListing
	}
	atStart := p.requests == 0 && p.after == ""
	switch {
	case p.delimiter != "" || p.failed:
		return nil
	case atStart && connectors.IsUnwanted(ctx, p.base+p.prefix+connectors.AnyName+"/"): // as for *.json
		return level
	case p.wasted < tolerated<<(p.skips/skipsPerDoubling) || !p.b.ordered():
		return nil
	}
	folder := strings.TrimPrefix(p.unwantedAbove(ctx, p.last), p.base)
	if folder == "" { // the last entry was repeated or out of order
		return nil
	}
	level.prefix = folder[:strings.LastIndexByte(strings.TrimSuffix(folder, "/"), '/')+1]
	level.after = max(folder+lastCharacter, p.last[len(p.base):])
	return level
}

// skip is like next. It takes the files of level up to its first wanted folder, and a page of everything from there on.
// If the server cannot do that, it returns the next page as usual.
func (p *rangePager) skip(ctx context.Context, level *pager) ([]connectors.Object, bool, error) {
	p.skips++
	p.sequential += p.wasted
	p.wasted = 0
	passed, more, err := p.tryPage(ctx, level)
	isWanted := func(o connectors.Object) bool { return isFolder(o) && !connectors.IsUnwanted(ctx, o.Path) }
	if i := slices.IndexFunc(passed, isWanted); i >= 0 {
		// A server that goes folder by folder has api/ before api.gz, so it must not continue behind that file.
		name := strings.TrimSuffix(passed[i].Path, "/")
		i = slices.IndexFunc(passed, func(o connectors.Object) bool { return o.Path >= name })
		passed, more = passed[:i], true
	}
	rest := pager{b: p.b, listing: p.listing}
	rest.after = level.after
	if n := len(passed); n > 0 {
		rest.after = max(rest.after, pathBehind(passed[n-1])[len(p.base):])
	}
	files := slices.DeleteFunc(passed, isFolder)
	if isComplete := !p.failed && !more && level.prefix == p.prefix; isComplete || err != nil {
		return files, false, err
	}
	if p.failed || !p.b.ordered() {
		return p.nextPage(ctx)
	}
	page, more, err := p.tryPage(ctx, &rest)
	if p.failed && err == nil {
		return p.nextPage(ctx)
	}
	p.close()
	p.pager = rest
	p.note(page)
	return append(files, page...), more, err
}

// pathBehind returns a path after which a listing has passed a file or a folder.
func pathBehind(o connectors.Object) string {
	if isFolder(o) {
		return o.Path + lastCharacter
	}
	return o.Path
}

// tryPage returns the first page of another listing, or sets p.failed if the server has not begun where it was asked
// to. It returns only outages, because the plain listing either works or finds the cause of any other error.
func (p *rangePager) tryPage(ctx context.Context, other *pager) ([]connectors.Object, bool, error) {
	p.requests++
	page, more, err := other.next(ctx)
	if err != nil && connectors.IsOutage(p.b.protocol.Explain(err, p.base+p.prefix)) {
		return nil, false, err
	}
	from := p.base + other.after
	// A listing of one level can begin with the folder that from is in.
	ignoresStart := len(page) > 0 && page[0].Path <= from && page[0].Path+lastCharacter != from
	showsNoStart := len(page) == 0 && more
	p.failed = err != nil || (other.after != "" && (other.disordered || ignoresStart || showsNoStart))
	return page, more, nil
}
