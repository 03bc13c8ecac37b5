package client_test

import (
	"testing"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/proto/compat"
)

func TestOnlyServerOfThatReleaseNeedsNoLevel(t *testing.T) {
	for release, server := range map[compat.Level]client.State{
		compat.V01: {}, compat.V02: {EventTime: true}, "later": {EventTime: true, Level: compat.V02},
	} {
		for _, level := range []compat.Level{compat.V01, compat.V02, "9.9"} {
			if got := server.IsRelease(level); got != (level == release) {
				t.Errorf("server %s, level %s: %v", release, level, got)
			}
		}
	}
}
