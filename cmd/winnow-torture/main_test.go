package main

import (
	"os"
	"testing"
)

// TestMain lets the proof of killed writers start this program as one.
func TestMain(m *testing.M) {
	obey()
	carryOutReports()
	os.Exit(m.Run())
}

// TestProofs runs each proof at gate size; the long runs are for the command.
func TestProofs(t *testing.T) {
	seeds := map[string]uint64{"P1": 3, "P2": 2, "P3": 8, "P14": 2, "P15": 12, "P19": 12, "P27": 4, "P28": 12, "P34": 500, "P36": 1000, "P37": 2, "P38": 8, "P39": 2, "history": 10, "caches": 60, "points": 2}
	for _, p := range proofs {
		t.Run(p.name, func(t *testing.T) {
			n, ok := seeds[p.name]
			if !ok {
				t.Fatalf("%s has no gate size", p.name)
			}
			r := p.prove(t.TempDir(), 1, n)
			for _, m := range r.messages {
				t.Log(m)
			}
			if !r.holds() {
				control := -1
				if r.Control != nil {
					control = *r.Control
				}
				t.Errorf("%s (%s): %d runs, %d wrong, %d failed, %d hung, %d times outside, control %d %%", p.name, p.says, r.Runs, r.Wrong, r.Failed, r.Hung, r.Outside, control)
			}
			t.Logf("%d runs, p95 %d ms", r.Runs, r.P95)
		})
	}
}
