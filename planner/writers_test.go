package planner

import (
	"context"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/fragment"
	"github.com/winnowdb/winnow/planner/logical"
)

func TestChooseWriters(t *testing.T) {
	for _, c := range []struct {
		local     bool
		dynamic   int
		input     int64
		writers   fragment.Writers
		taskBytes int64
	}{
		{true, 0, 100 << 20, fragment.RootTask, 0},
		{true, 0, 1 << 30, fragment.EveryTask, 0},
		{true, 1, 50 << 20, fragment.RootTask, 0},
		{true, 1, 1 << 30, fragment.TaskOfPartition, 0},
		{true, 1, 8 << 30, fragment.EveryTask, 256 << 20},
		{false, 0, 100 << 20, fragment.EveryTask, 0},
		{false, 1, 1 << 30, fragment.TaskOfPartition, 0},
		{false, 1, 1 << 40, fragment.EveryTask, 1 << 30},
	} {
		table := &catalog.Table{}
		plan := &logical.Write{Table: table, Dynamic: c.dynamic, Input: &logical.Scan{Table: table}}
		size := func(context.Context, *logical.Scan) (int64, bool) { return c.input, true }
		cfg := Config{Local: c.local, Slots: 8, SplitBytes: 32 << 20, Size: size}
		if writers, bytes := chooseWriters(t.Context(), plan, cfg); writers != c.writers || bytes != c.taskBytes {
			t.Errorf("%+v: got %v and %d", c, writers, bytes)
		}
	}
}
