package sharedindex

import (
	"fmt"
	"testing"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

func windowOf(file, point int) string { return fmt.Sprint("the window of ", file, " at ", point) }

func (s site) addLayout(file int) {
	layout := &winnowpb.Layout{Codec: "gzip"}
	for point := range 5 {
		layout.Points = append(layout.Points, &winnowpb.RestartPoint{Window: []byte(windowOf(file, point))})
	}
	x := s.Open(s.Context())
	x.AddLayout(keyOf(file), layout)
	if err := x.Commit(false); err != nil {
		s.Fatal(err)
	}
}

func TestWindowsOutlastMerges(t *testing.T) {
	const files = 16
	s := newSite(t)
	s.addLayout(0)
	reader := s.Open(t.Context())
	reader.FindLayout(keyOf(0))
	for file := 1; file < files; file++ {
		s.addLayout(file)
	}
	for file := range files {
		points := reader.FindLayout(keyOf(file)).GetPoints()
		reader.LoadWindows(keyOf(file), []*winnowpb.RestartPoint{points[1], points[3]})
		if string(points[1].Window) != windowOf(file, 1) || string(points[3].Window) != windowOf(file, 3) {
			t.Errorf("file %d has the points %v", file, points)
		}
	}
	if segments := len(reader.of(layoutKind)); segments > files/4 || len(reader.Warnings()) > 0 {
		t.Errorf("%d segments, and the warnings %v", segments, reader.Warnings())
	}
}
