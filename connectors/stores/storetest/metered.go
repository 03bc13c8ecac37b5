package storetest

import "github.com/winnowdb/winnow/proto/meter"

// metered checks that the store counts its requests and their bytes, each for its purpose.
func metered(f *fixture) {
	var m meter.Meter
	f.ctx = meter.For(meter.NewContext(f.ctx, &m), meter.Sample)
	f.write("d/a", "0123456789")
	if written := m.Take()[meter.Write]; written.Requests == 0 || written.Bytes < 10 {
		f.Errorf("writing 10 bytes counts as %+v", written)
	}
	listed := f.list("d/")
	if got := m.Take(); len(listed) != 1 || got[meter.Listing].Requests == 0 || len(got) != 1 {
		f.Fatalf("listing %d files counts as %s", len(listed), got)
	}
	if _, err := f.read(listed[0], 2, 5); err != nil {
		f.Fatal(err)
	}
	if got := m.Take(); got[meter.Sample] != (meter.Count{Requests: 1, Bytes: 5}) {
		f.Errorf("reading 5 bytes counts as %s", got)
	}
}
