package main

import (
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// TestVacuumAfterFasterClock empties a trash that was filled by a machine whose clock is ahead.
func TestVacuumAfterFasterClock(t *testing.T) {
	dir := t.TempDir()
	e := enginetest.Open(t, enginetest.Config(dir), instance.Cluster{})
	e.Machine.Now = func() time.Time { return time.Now().Add(time.Hour) }
	conn := enginetest.ConnectTo(t, e)
	enginetest.SortedRows(t, conn, "create table t as select 1 a")
	enginetest.SortedRows(t, conn, "drop table t")
	for _, c := range []struct{ flags, want string }{
		{"--older-than 1s", "nothing in the trash is older than 1s"},
		{"", "deleted 1, 2 bytes"},
	} {
		if got := runShell(t, dir, "winnow vacuum --yes "+c.flags); !strings.Contains(got, c.want) {
			t.Errorf("vacuum %s: got %q, want %q", c.flags, got, c.want)
		}
	}
}
