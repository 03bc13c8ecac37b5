package timeindex

import (
	"bytes"
	"encoding/gob"
	"reflect"
	"slices"
	"testing"
)

func TestMembersShareADecoder(t *testing.T) {
	type olderRecord struct{ Offset int64 }
	few, many := []Record{{Offset: 1}}, slices.Repeat([]Record{{Length: 2}}, 300)
	var m memberReader
	for i, step := range []struct {
		stored any
		want   []Record
		shares bool
	}{
		{many, many, false}, {few, few, true}, {[]olderRecord{{1}}, few, false}, {few, few, false}, {many, many, true},
	} {
		var stream bytes.Buffer
		if err := gob.NewEncoder(&stream).Encode(step.stored); err != nil {
			t.Fatal(err)
		}
		var got []Record
		before := m.decoder
		err := m.decode(stream.Bytes(), &got)
		if shares := m.decoder == before; err != nil || !reflect.DeepEqual(got, step.want) || shares != step.shares {
			t.Errorf("step %d: %d records, %v; shares the decoder: %t", i, len(got), err, shares)
		}
	}
}
