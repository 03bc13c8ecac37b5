package ownership

import "testing"

// Stamps are stored in the names of files, so they must never change.
func TestStampsArePinned(t *testing.T) {
	got := ManagedStamp("default.t") + " " + ExternalStamp("default.t", "s3a://b/t/")
	if want := "410565360 tc2860933"; got != want {
		t.Errorf("the stamps are %s, want %s", got, want)
	}
}

func TestNamesOfFiles(t *testing.T) {
	const write, task, fingerprint = "jgfd45-w000000t5ovuj9ld-", "-0-0-0-00000.gz", "12340123456789"
	for _, c := range []struct {
		name       string
		marks      Marks
		forManaged bool
	}{
		{"part-" + write + "0" + task, Marks{}, true},
		{"part-" + write + "12987654321" + task, Marks{Stamp: "987654321"}, true},
		{"part-" + write + "0" + fingerprint + task, Marks{}, true},
		{"part-" + write + "0" + fingerprint + "987654321" + task, Marks{Stamp: "987654321"}, true},
		{"part-" + write + "0t0123abcd" + task, Marks{Stamp: "t0123abcd"}, false},
		{"web-merged-" + write + "0987654321x" + task, Marks{Stamp: "987654321", ForeignRows: true}, true},
		{"part-s4yz74-24-1" + task, Marks{}, true},
		{"part-20261218_050331_00030.1" + task, Marks{}, true},
		{"part-00000-12345678-1234-c000", Marks{}, false},
		{"0987654321x-a.log", Marks{}, false},
	} {
		file := "s3://b/t/" + c.name
		if marks, forManaged := MarksOf(file), ForManaged(file); marks != c.marks || forManaged != c.forManaged {
			t.Errorf("%s has %+v and ForManaged %v, want %+v and %v", c.name, marks, forManaged, c.marks, c.forManaged)
		}
	}
}
