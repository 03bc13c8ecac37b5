package listing

import (
	"context"
	"iter"
	"strings"

	"github.com/winnowdb/winnow/connectors"
)

// ListNames implements connectors.NameLister. It makes no request if the folder has been listed with all below it.
func (s *Store) ListNames(ctx context.Context, prefix, after string) iter.Seq2[connectors.NamePage, error] {
	folder := prefix[:strings.LastIndexByte(prefix, '/')+1]
	listed, _ := s.known(folder)
	if byName, ok := s.Pager.(connectors.NameLister); ok && listed == nil {
		return byName.ListNames(ctx, prefix, after)
	}
	return func(yield func(connectors.NamePage, error) bool) {
		var page connectors.NamePage
		all, err := s.level(ctx, folder)
		for _, o := range all {
			if strings.HasPrefix(o.Path, prefix) && o.Path > after {
				page.Objects = append(page.Objects, o)
			}
		}
		yield(page, err)
	}
}
