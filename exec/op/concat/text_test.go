package concat

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestTextsBecomeOneMember(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	long := strings.Repeat("line\n", heldBytes/4)
	for _, c := range []struct{ header, files, want string }{
		{"0", "a|\ufeffb\n||c\n", "a\nb\nc\n"},
		{"1", "\ufeffh\r\n|h\r\na|h\r\nb\r\n", "\ufeffh\r\na\r\nb\r\n"},
		{"1", "h\n" + long + "a|h\n" + long, "h\n" + long + "a\n" + long},
	} {
		texts, err := newTexts(&winnowpb.Scan{
			Format: "delimited", DataColumns: []*winnowpb.Field{{Name: "s", Type: "string"}},
			Properties: map[string]string{"skip.header.line.count": c.header},
		}, nil, 1<<30)
		must(err)
		var merged bytes.Buffer
		var joiner columnar.Joiner
		for file := range strings.SplitSeq(c.files, "|") {
			var packed bytes.Buffer
			z := gzip.NewWriter(&packed)
			_, err := io.WriteString(z, file)
			must(errors.Join(err, z.Close()))
			piece, err := texts.piece("a.gz", packed.Bytes())
			must(err)
			if joiner == nil {
				joiner, err = piece.NewJoiner(&merged)
				must(err)
			}
			_, err = joiner.Add(piece)
			must(err)
		}
		must(joiner.Close())
		z, err := gzip.NewReader(&merged)
		must(err)
		z.Multistream(false)
		got, err := io.ReadAll(z)
		if err != nil || string(got) != c.want {
			t.Errorf("%.40q: got %.40q, %v", c.files, got, err)
		}
	}
}
