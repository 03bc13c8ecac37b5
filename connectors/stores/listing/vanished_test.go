package listing

import (
	"errors"
	"testing"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/s3"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/connectors/sys"
)

func TestVanishedFolder(t *testing.T) {
	server := s3test.New()
	defer server.Close()
	server.PageSize = 1
	for _, key := range []string{"t/compacted/a", "t/empty/", "t/full/a"} {
		server.Put(key, nil)
	}
	store := s3.New(s3.Config{Endpoint: server.URL, Anonymous: true}, sys.Host(""))
	set := Once(t.Context(), &connectors.Set{Stores: map[string]connectors.Store{"s3": store}})
	_, err := sorted(set.Stores["s3"].(*Store).ListDir(t.Context(), "s3://b/t"))
	if err := errors.Join(err, store.Remove(t.Context(), "s3://b/t/compacted")); err != nil {
		t.Fatal(err)
	}
	for folder, want := range map[string]error{"compacted": connectors.ErrChanged, "empty": nil, "never": nil} {
		if err := CheckEmpty(set, "s3://b/t/"+folder); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", folder, err, want)
		}
	}
}
