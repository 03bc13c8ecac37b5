package enginetest_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// The test counts the allocations of the process, so it does not run in parallel.
func TestInputPastLimitsIsRefused(t *testing.T) {
	cases, err := txtar.ParseFile("../../../testdata/limits.txtar")
	if err != nil {
		t.Fatal(err)
	}
	files, covered := writeOversizedFiles(t), map[string]bool{"Limit": true}
	for _, section := range cases.Files {
		covered[section.Name] = true
		for i, line := range strings.Split(string(section.Data), "\n") {
			if want, script, isCase := strings.Cut(line, "\t"); isCase {
				t.Run(fmt.Sprint(section.Name, " ", i+1), func(t *testing.T) {
					scaletest.Sample(t)
					checkRefusal(t, writtenOut(strings.ReplaceAll(script, "$DIR", files)), want)
				})
			}
		}
	}
	manual, err := os.ReadFile("../../../docs/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	tables, _, _ := strings.Cut(string(manual), "<!-- end of limits -->")
	for _, row := range regexp.MustCompile(`(?m)^\| (.+?) \|`).FindAllStringSubmatch(tables, -1) {
		if !covered[row[1]] {
			t.Errorf("testdata/limits.txtar has no section %q", row[1])
		}
	}
}

// checkRefusal checks that the last statement of script fails cheaply, with an error that contains want.
func checkRefusal(t *testing.T, script, want string) {
	const mostAllocated = 400 << 20 // including garbage
	cfg := enginetest.Config(t.TempDir())
	cfg.Memory, cfg.MaxMemory = "", "512MB"
	conn := enginetest.ConnectTo(t, enginetest.Open(t, cfg, instance.Cluster{}))
	statements := strings.Split(script, "; ")
	last := len(statements) - 1
	for _, sql := range statements[:last] {
		enginetest.SortedRows(t, conn, sql)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, _, err := enginetest.Rows(conn, statements[last])
	runtime.ReadMemStats(&after)
	if err == nil || diag.KindOf(err) == diag.Internal || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %.200v, want one with %q", err, want)
	}
	if n := after.TotalAlloc - before.TotalAlloc; n > mostAllocated {
		t.Errorf("the statement allocated %d MiB", n>>20)
	}
}

// writtenOut expands the repetitions of testdata/limits.txtar.
func writtenOut(text string) string {
	return regexp.MustCompile(`«\d+:.*?»`).ReplaceAllStringFunc(text, func(repetition string) string {
		count, item, _ := strings.Cut(strings.Trim(repetition, "«»"), ":")
		n, _ := strconv.Atoi(count) // it has only digits
		if !strings.ContainsAny(item, "#@") {
			return strings.Repeat(item, n)
		}
		var out strings.Builder
		for i := range n {
			out.WriteString(strings.ReplaceAll(strings.ReplaceAll(item, "#", strconv.Itoa(i+1)), "@", strconv.Itoa(i)))
		}
		return out.String()
	})
}

func writeOversizedFiles(t *testing.T) (dir string) {
	var mebibyte bytes.Buffer
	z := gzip.NewWriter(&mebibyte)
	z.Write(bytes.Repeat([]byte("x"), 1<<20)) // Close returns its error
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	zstd := func(window string) string { return "\x28\xb5\x2f\xfd\x00" + window + "\x11\x00\x00x\n" }
	xz, err := os.ReadFile("../../../exec/format/textfile/testdata/window192.xz")
	if err != nil {
		t.Fatal(err)
	}
	dir = t.TempDir()
	for name, data := range map[string]string{
		"288MiB.zst": zstd("\x91"), "2TiB.zst": zstd("\xf8"), "192MiB.xz": string(xz),
		"17MiB.gz": strings.Repeat(mebibyte.String(), 17), "512MiB.gz": strings.Repeat(mebibyte.String(), 512),
		"iceberg/metadata/v1.gz.metadata.json": strings.Repeat(mebibyte.String(), 257),
		"wide.csv":                             writtenOut("«30000:c#,»c\n«30000:1,»1\n«30000:2,»2\n"),
	} {
		enginetest.Write(t, dir, txtar.File{Name: name, Data: []byte(data)})
	}
	return dir
}
