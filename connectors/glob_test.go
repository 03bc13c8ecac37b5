package connectors

import "testing"

func TestGlob(t *testing.T) {
	for _, c := range []struct {
		location, folder string
		in, out          []string
	}{
		{"/logs/**/*.gz", "/logs/", []string{"/logs/a.gz", "/logs/x/y/a.gz"}, []string{"/logs/a.txt", "/log/a.gz"}},
		{"/logs/day=*/x?.csv", "/logs/", []string{"/logs/day=1/x1.csv"}, []string{"/logs/day=1/b/x1.csv", "/logs/x1.csv"}},
		{"/logs/{a.log*,b/?.csv}", "/logs/", []string{"/logs/a.log.1", "/logs/b/1.csv"}, []string{"/logs/b.log", "/logs/1.csv"}},
		{"/logs/{a,b}/{c}", "/logs/", []string{"/logs/a/{c}", "/logs/{a,b}/{c}"}, []string{"/logs/a/c"}},
		{`/logs/[a]\*`, "/logs/", []string{`/logs/[a]\1`}, []string{"/logs/a*", `/logs/a\1`}},
		{"s3://b/2024-*", "s3://b/", []string{"s3://b/2024-01/a", "s3://b/2024-01"}, []string{"s3://b/2023/2024-01"}},
	} {
		folder, match := Glob(c.location)
		if folder != c.folder {
			t.Errorf("%s: folder %s", c.location, folder)
		}
		for _, p := range c.in {
			if !match(p) {
				t.Errorf("%s leaves out %s", c.location, p)
			}
		}
		for _, p := range c.out {
			if match(p) {
				t.Errorf("%s takes %s", c.location, p)
			}
		}
	}
	if folder, match := Glob("/logs"); folder != "/logs" || match != nil {
		t.Errorf("a plain folder is taken for a pattern: %s", folder)
	}
}

func TestHadoopGlob(t *testing.T) {
	for _, c := range []struct{ location, folder, in, out string }{
		{"/logs/*.gz", "/logs/", "/logs/a.gz", "/logs/a.gz/b"},
		{"/logs/**/", "/logs/", "/logs/a", "/logs/a/b"},
		{"/logs/[a-c][!x]/f", "/logs/", "/logs/by/f", "/logs/bx/f"},
		{"/logs/{a,b{1,2}}", "/logs/", "/logs/b2", "/logs/b"},
		{`/logs/x/\[é\]`, "/logs/x/", "/logs/x/[é]", "/logs/x/é"},
	} {
		folder, match, err := HadoopGlob(c.location)
		if err != nil || folder != c.folder || !match(c.in) || match(c.out) {
			t.Errorf("%s: folder %q, error %v; want a match of %s and none of %s", c.location, folder, err, c.in, c.out)
		}
	}
	if _, _, err := HadoopGlob("/logs/[a"); err == nil {
		t.Error("a class without its end is accepted")
	}
}
