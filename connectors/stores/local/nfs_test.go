package local

import (
	"errors"
	"io/fs"
	"syscall"
	"testing"

	"github.com/winnowdb/winnow/connectors"
)

func TestMountAdvice(t *testing.T) {
	const mounts = `/dev/a / ext4 rw 0 0
nas:/a /data nfs4 rw,hard,local_lock=none 0 0
/dev/b /data/disk xfs rw 0 0
nas:/b /good nfs4 rw,lookupcache=pos,local_lock=none 0 0
nas:/c /old\040logs nfs rw,nocto,nolock,lookupcache=none 0 0
`
	for folder, want := range map[string]string{
		"/data/wh": "add lookupcache=positive", "/old logs": "remove nocto, remove nolock",
		"/database": "", "/data/disk/wh": "", "/good/wh": "",
	} {
		if got := mountAdvice(mounts, folder); got != want {
			t.Errorf("%s: got %q, want %q", folder, got, want)
		}
	}
}

func TestStaleHandles(t *testing.T) {
	dir := t.TempDir()
	stale := func(path string) error { return &fs.PathError{Op: "stat", Path: path, Err: syscall.ESTALE} }
	if !absent(stale(dir+"/removed")) || absent(stale(dir)) {
		t.Error("a listing must skip exactly the stale files that are gone")
	}
	if err := fault(stale(dir)); !errors.Is(err, connectors.ErrChanged) {
		t.Errorf("got %v, want a changed file", err)
	}
}
