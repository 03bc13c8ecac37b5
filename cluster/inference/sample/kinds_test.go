package sample

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/proto/warning"
)

func TestKindsOfFiles(t *testing.T) {
	const (
		access  = `192.0.2.1 - - [01/May/2024:10:00:01 +0000] "GET /a HTTP/1.1" 200 5 "-" "curl/8"` + "\n"
		app     = "2024-05-01 10:00:00,100 INFO started\n"
		syslog  = "May  1 10:00:00 host sshd[1]: started\n"
		event   = `{"eventVersion":"1.09","eventTime":"2024-03-01T00:00:00Z","eventSource":"s3","eventName":"Get"}`
		cri     = "2024-05-01T10:00:00Z stdout F "
		account = "AWSLogs/111122223333/"
		orders  = "id,item,price\n1,tea,2\n"
		rates   = "currency;rate\nEUR;1\n"
		program = "\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x03\x00\xff\xfe\x00"
	)
	type files = map[string]string
	mixed := files{}
	for i := range mostDivided {
		mixed[fmt.Sprintf("%03d.log", i)] = access
	}
	mixed["999.log"] = app
	for _, c := range []struct {
		name   string
		files  files
		paths  []string // nil: the folder
		tables string   // with the notes
		read   string   // the location that a query by the first path reads
		note   string   // a part of its notes
	}{
		{name: "one kind", files: files{"access.log": access, "access.log.1": "x\n", "other.log": access}, tables: "logs=", read: ""},
		{name: "several kinds", files: files{"access.log": access, "access.log.1": access, "app.log": app, "a.json": `{"a":1}`},
			tables: "access= without app.log*, a.json app=/app.log* a=/a.json", read: " without app.log*, a.json",
			note: "'/app.log*' (a log of messages), '/a.json' (JSON)"},
		{name: "no data", files: files{"a.csv": orders, "b.csv": orders, "README": "Read me\n", "core": program},
			tables: "logs= without README, core skipped, because they are not data files: README, core",
			read:   " without README, core", note: "README, core (no data)"},
		{name: "documents", files: files{"a.csv": orders, "b.csv": orders, "notes.md": "Read me\n"},
			tables: "logs= without **/*.md skipped, because they are not data files: notes.md", read: " without **/*.md"},
		{name: "a workbook", files: files{"a.csv": orders, "b.xlsx": strings.Repeat(zipMagic, 100)},
			tables: "b=/b.xlsx a= without b.xlsx", read: " without b.xlsx", note: "'/b.xlsx' (a workbook)"},
		{name: "families", files: files{"orders-2024-01.csv": orders, "orders-2024-02.csv": "item,id,price,tax\ntea,1,2,3\n", "rates.csv": rates},
			tables: "orders= without rates.csv rates=/rates.csv", read: ""},
		{name: "partitions", files: files{"day=1/access.log": access, "day=2/access.log": access, "day=1/app.log": app},
			tables: "access= without day=*/app.log* app=/day=*/app.log*", read: " without day=*/app.log*", note: "'/day=*/app.log*'"},
		{name: "folders", files: files{"orders/day=1/part-0.csv": orders, "rates/day=1/part-0.csv": rates}, tables: "orders=/orders rates=/rates", read: ""},
		{name: "partitions in a folder", files: files{"v1/day=1/access.log": access, "v1/day=1/app.log": app},
			tables: "access=/v1 without day=*/app.log* app=/v1/day=*/app.log*", read: "/v1 without day=*/app.log*"},
		{name: "like names", files: files{"1.log": access, "2.log": app, "3.log": access},
			tables: "logs= without 2.log t2=/2.log", read: ""},
		{name: "syslog", files: files{"auth.log": syslog + syslog, "kern.log": syslog, "syslog": syslog, "app.log": app},
			tables: "syslog= without app.log* app=/app.log*", read: " without app.log*"},
		{name: "dated folders", files: files{"web/2024/03/01/1.log": access, "web/2024/03/02/1.log": access, "jobs/2024/03/01/1.log": app},
			tables: "web= without jobs jobs=/jobs", read: " without jobs"},
		{name: "pods", files: files{
			"web/0.log": cri + access + cri + access, "api/0.log": cri + `{"a":1}`, "jobs/0.log": cri + app},
			tables: "web= without api, jobs logs=/{api,jobs}", read: ""},
		{name: "one month", files: files{"web/2024/03/01/1.log": access}, paths: []string{"/web/2024/03"},
			tables: "web=/web/2024/03", read: "/web/2024/03"},
		{name: "large digests", files: files{
			account + "CloudTrail/eu-west-1/2024/03/01/a.json":        `{"Records":[` + event + `]}`,
			account + "CloudTrail-Digest/eu-west-1/2024/03/01/a.json": `{"digestStartTime":"` + strings.Repeat("x", 999) + `"}`},
			tables: "cloudtrail_digest=/AWSLogs/*/CloudTrail-Digest cloudtrail= without AWSLogs/*/CloudTrail-Digest",
			read:   " without AWSLogs/*/CloudTrail-Digest"},
		{name: "large events", files: files{
			account + "CloudTrail/eu-west-1/2024/03/01/a.json": `{"Records":[` + event + `]}`,
			account + "CloudTrail/eu-west-1/2024/03/01/b.json": `{"Records":[` + strings.Repeat(event+",", 999) + event + `]}`},
			tables: "logs="},
		{name: "a test file", files: files{
			account + "ELBAccessLogTestFile": app, account + "elasticloadbalancing/eu-west-1/2024/03/01/a.log": access},
			tables: "elasticloadbalancing= without AWSLogs/*/ELBAccessLogTestFile " +
				"skipped, because they are not data files: ELBAccessLogTestFile",
			read: " without AWSLogs/*/ELBAccessLogTestFile"},
		{name: "too many like names", files: mixed, read: "",
			tables: "logs= /000.log (the access log of a web server) and /999.log (a log of messages) differ in format, and no file name pattern separates them"},
		{name: "single files", files: files{"access.log": access, "access.log.1": access, "access.log.2": access, "app.log": app},
			paths: []string{"/access.log", "/access.log.1", "/app.log"}, tables: "access=/{access.log,access.log.1} app=/app.log", read: "/access.log"},
		{name: "a pattern", files: files{"a1.log": access, "a2.log": access, "a2.log.1": access, "app.log": app},
			paths: []string{"/*.log"}, tables: "a=/*.log without app.log app=/app.log", read: "/*.log without app.log", note: "'/app.log'"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "logs")
			for name, text := range c.files {
				if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			paths := []string{dir}
			if c.paths != nil {
				paths = slices.Clone(c.paths)
				for i := range paths {
					paths[i] = dir + paths[i]
				}
			}
			set := visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(dir))}})
			tables, notes, err := Tables(t.Context(), set, paths, warning.Discard)
			if err != nil {
				t.Fatal(err)
			}
			var made []string
			for _, n := range tables {
				made = append(made, n.Name+"="+n.Files())
			}
			if got := strings.ReplaceAll(strings.Join(append(made, notes...), " "), dir, ""); got != c.tables {
				t.Errorf("tables: got  %s\nwant %s", got, c.tables)
			}
			found, err := Infer(t.Context(), set, paths[0], infer.Options{})
			if err != nil {
				t.Fatal(err)
			}
			var texts []string
			for _, n := range found.Notes {
				texts = append(texts, n.Text)
			}
			told := strings.ReplaceAll(strings.Join(texts, "; "), dir, "")
			read := Named{Location: found.Location, Exclude: strings.Join(found.Exclude, ",")}.Files()
			if read != dir+c.read || !strings.Contains(told, c.note) {
				t.Errorf("a query reads %s and tells %q, want %s and %q", read, told, dir+c.read, c.note)
			}
		})
	}
}
