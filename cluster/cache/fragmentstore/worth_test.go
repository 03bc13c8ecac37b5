package fragmentstore

import (
	"testing"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestOutputsOfTinyFiles(t *testing.T) {
	for path, want := range map[string]int64{"/logs/a.gz": 100, "s3://b/a.gz": remoteOutput} {
		if got := most(&winnowpb.Split{Files: []*winnowpb.FileRange{{Path: path}}}, 1600); got != want {
			t.Errorf("%s: outputs up to %d bytes are cached, want %d", path, got, want)
		}
	}
}
