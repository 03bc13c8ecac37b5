package main

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

// The start of such a file, by which a scan chooses its reader, has no complete line.
func TestDockerLogBeginsWithLongLine(t *testing.T) {
	const record = `{"log":"%s","stream":"stdout","time":"2025-06-01T10:00:00Z"}` + "\n"
	for _, parts := range []int{1, 20} {
		line := strings.Repeat(fmt.Sprintf(record, strings.Repeat("z", 16<<10)), parts) + fmt.Sprintf(record, `end\n`)
		on := suite{}.open(t, t.TempDir(), []txtar.File{{Name: "a-json.log", Data: []byte(line + line)}})
		if got := on.run(t, "", "select assert_true(count(*) = 2) from '$DIR/a-json.log'"); got.err != nil {
			t.Errorf("%d parts: %v", parts, got.err)
		}
	}
}
