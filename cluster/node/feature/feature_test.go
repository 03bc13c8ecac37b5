package feature

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/node/worker"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestFeaturesAreCurrent(t *testing.T) {
	if Newest != worker.Protocol && Newest != worker.Protocol+1 {
		t.Errorf("Newest is %d, but the protocol is %d", Newest, worker.Protocol)
	}
	for _, f := range all {
		if f.Protocol > Next {
			t.Errorf("%s: raise Newest to %d", f.Name, f.Protocol)
		}
		if f.Protocol < worker.Protocol {
			t.Errorf("%s: all supported workers have it, so remove it and the code for those that do not", f.Name)
		}
	}
}

// TestIgnoredKeysArePinned fails for a new table property, or a new setting outside winnow.*, because older workers
// ignore those. If tasks read it, add a feature before you change the digest.
func TestIgnoredKeysArePinned(t *testing.T) {
	const pinned = "57f5fdbd6b593883"
	keys := append(slices.DeleteFunc(settings.All.Keys(), settings.Own), property.Tables.Keys()...)
	slices.Sort(keys)
	if got := fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(keys, " ")))); got != pinned {
		t.Errorf("the keys have the digest %s; pinned is %s", got, pinned)
	}
}

// A worker of 0.3.0 has the protocol Newest, but reads a formula without a result as NULL without a warning.
func TestWorkbookNeedsThisRevision(t *testing.T) {
	scan := &winnowpb.Node{Op: &winnowpb.Node_HandlerScan{HandlerScan: &winnowpb.HandlerScan{Handler: "xlsx"}}}
	needed := Needed(&winnowpb.Plan{Stages: []*winnowpb.Stage{{Root: scan}, {}}})
	released, current := member.Release{Protocol: 12, Features: 13}, member.Release{Protocol: 12, Features: 13, Current: true}
	if released.Has(needed) || !current.Has(needed) {
		t.Errorf("a scan of a workbook needs protocol %d", needed)
	}
}

func TestNeededByScans(t *testing.T) {
	for _, c := range []struct {
		scan *winnowpb.Scan
		want int
	}{
		{&winnowpb.Scan{Format: "logfmt"}, 0},
		{&winnowpb.Scan{Format: "logfmt", Strict: true}, 12},
		{&winnowpb.Scan{Format: "json"}, Next},
		{&winnowpb.Scan{Format: "json", Properties: map[string]string{property.JSONRecords.Key: "lines"}}, 12},
		{&winnowpb.Scan{Properties: map[string]string{property.NullFormat.Key: "-"}}, 0},
		{&winnowpb.Scan{Properties: map[string]string{property.NullFormat.Key: "1900-01-01"}}, Next},
		{&winnowpb.Scan{Properties: map[string]string{property.OnBadFile.Key: "skip"}}, Next},
		{&winnowpb.Scan{Format: "csv", Strict: true}, 13},
		{&winnowpb.Scan{Properties: map[string]string{property.RecordStart.Key: "a"}}, 12},
		{&winnowpb.Scan{Time: &winnowpb.TimeColumn{}}, 13},
		{&winnowpb.Scan{Properties: map[string]string{settings.Compatibility.Key: "0.1"}}, 13},
	} {
		stage := &winnowpb.Stage{Root: &winnowpb.Node{Op: &winnowpb.Node_Scan{Scan: c.scan}}}
		if got := Needed(&winnowpb.Plan{Stages: []*winnowpb.Stage{stage, {}}}); got != c.want {
			t.Errorf("%v needs protocol %d, want %d", c.scan, got, c.want)
		}
	}
}

func TestNeededForFiles(t *testing.T) {
	for path, want := range map[string]int{
		"/a.log": 0, "/a.gz": 0, "/a.zst": 0, "/a.deflate": Next, "/a.zip": Next, "/a.tar.gz": Next, "/a.xz": Next,
		"gs://b/a.log": Next,
	} {
		if got := NeededFor(&winnowpb.Split{Files: []*winnowpb.FileRange{{Path: "/first"}, {Path: path}}}); got != want {
			t.Errorf("%s needs protocol %d, want %d", path, got, want)
		}
	}
}
