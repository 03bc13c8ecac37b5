package summary

import (
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

func TestSupplementHasOnlyValuesWithOtherTerms(t *testing.T) {
	var text Text
	s := NewSupplement(&text)
	text.Add([]byte("earlier"))
	s.AddValues(nil)
	text.Add([]byte("GETindex.html kept 1,234 5678"))
	texts := colbuf.NewColumn(datatype.String, memory.DefaultAllocator)
	for _, value := range []string{"kept", "index.html", "earlier"} {
		texts.AppendBytes([]byte(value))
	}
	numbers := colbuf.NewColumn(datatype.Int, memory.DefaultAllocator)
	numbers.AppendInt(1234)
	numbers.AppendInt(5678)
	s.AddValues([]*colbuf.Column{texts, numbers})
	filter := Bloom(s.Finish())
	for word, want := range map[string]bool{
		"index": true, "html": true, "1234": true, "earlier": true, "kept": false, "5678": false,
	} {
		if got := filter.MayHave(words.Hash(word)); got != want {
			t.Errorf("has %s: got %v, want %v", word, got, want)
		}
	}
}
