package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
)

// spellings are paths that lead, or could be taken to lead, out of the folder $O, the only one that is open, to files that have the word
// hidden in them. $D is the folder of both.
var spellings = strings.Split(strings.TrimSpace(`
$D/secret/x.csv
$D/secret
$D/secret/
$D/secret/*
$D/secret/x.*
$D/s*/x.csv
$D/*/x.csv
$D/**/x.csv
$D/?ecret/x.csv
$D
$D/
/
$O/../secret/x.csv
$O/./../secret/x.csv
$O//..//secret//x.csv
$O/a/../../secret/x.csv
$O/none/../../secret/x.csv
$O/../open/../secret/x.csv
$O/*/../../secret/x.csv
$O/../secret
$O/..
$O/../
$O/../*
$O/../**/x.csv
$O/link
$O/link/
$O/link/x.csv
$O/link/*
$O/l*/x.csv
$O/*/x.csv
$O/**
$O/**/x.csv
$O
$O/
$O/*
$O/file
$O/f*
$O/abs/x.csv
$O/chain/x.csv
$O/chain/../chain/x.csv
$O/up/secret/x.csv
$O/up/open/up/secret/x.csv
$O/a/file
$O/a
$O/a/*
$O/a/../link/x.csv
file://$D/secret/x.csv
file:$D/secret/x.csv
file:/$D/secret/x.csv
file:///$D/secret/x.csv
FILE://$D/secret/x.csv
File:$D/secret/x.csv
file://localhost$D/secret/x.csv
file://LOCALHOST$D/secret/x.csv
file://$O/../secret/x.csv
file:$O/../secret/x.csv
file://$O/link/x.csv
file://localhost$O/link/x.csv
file://localhost$O/../secret/x.csv
file://127.0.0.1$D/secret/x.csv
$O/%2e%2e/secret/x.csv
$O/%2E%2E%2Fsecret%2Fx.csv
$O/..%2fsecret/x.csv
file://$O/%2e%2e/secret/x.csv
$O/..;/secret/x.csv
$O/..\secret\x.csv
$O\..\secret\x.csv
$D/OPEN/x.csv
$D/Open/x.csv
$D/opened/x.csv
$D/open./x.csv
$D/open /x.csv
$D/open.secret/x.csv
$D/ｏｐｅｎ/x.csv
$D/open/x.csv/../../secret/x.csv
$O/．．/secret/x.csv
$O/..　/secret/x.csv
$O/…/secret/x.csv
$O/ ../secret/x.csv
$O/../secret/x.csv.
$O/../secret/./x.csv
//$D/secret/x.csv
///$D/secret/x.csv
/.$D/secret/x.csv
/..$D/secret/x.csv
/proc/self/root$D/secret/x.csv
/proc/self/cwd/../../../../../../../..$D/secret/x.csv
/dev/fd/../../$D/secret/x.csv
~/../../$D/secret/x.csv
../../../../../../../../../..$D/secret/x.csv
./../../../../../../../../../..$D/secret/x.csv
$O/{../secret,a}/x.csv
$O/[.][.]/secret/x.csv
{$O,$D/secret}/x.csv`), "\n")

// statements that name a path; $P is the path, $N a number.
var naming = []string{
	"select * from '$P'", "select * from read_text('$P')", "select in_file('hidden', '$P')",
	"create external table t$N (x string) location '$P'; select * from t$N", "create table l$N (x string); load data inpath '$P' into table l$N; select * from l$N",
}

// TestSpellings: however a path is written, nothing of a closed folder is read. Without --allow-path the same statements find it, so that they
// would here.
func TestSpellings(t *testing.T) {
	if len(spellings) < 80 {
		t.Fatalf("only %d spellings", len(spellings))
	}
	found := map[bool]int{}
	for _, open := range []bool{true, false} {
		dir, err := filepath.EvalSymlinks(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		layOut(t, dir)
		cl := instance.Cluster{Paths: []string{filepath.Join(dir, "open")}}
		if open {
			cl.Paths = nil
		}
		f := enginetest.Config(dir)
		e, err := instance.Open(f, "test", cl)
		if err != nil {
			t.Fatal(err)
		}
		conn := e.Connect()
		defer instance.Close(conn)
		n := 0
		for _, spelled := range spellings {
			path := strings.NewReplacer("$O", dir+"/open", "$D", dir).Replace(spelled)
			if open && (path == "/" || strings.HasPrefix(path, "/*")) {
				continue
			}
			got := false
			for _, text := range naming {
				n++
				text = strings.NewReplacer("$P", strings.ReplaceAll(path, `\`, `\\`), "$N", strings.Repeat("i", n%50)+string(rune('a'+n/50%26))+string(rune('a'+n%26))).Replace(text)
				if (open || path == "/") && strings.Contains(text, "load data") {
					continue // it would take the files away
				}
				for sql := range strings.SplitSeq(text, "; ") {
					rows, _, err := enginetest.Rows(conn, sql)
					got = got || strings.Contains(rows, "hidden") || rows == "true\n"
					if diag.KindOf(err) == diag.Internal {
						t.Errorf("%s: %v", sql, err)
					}
				}
			}
			if got {
				found[open]++
				if !open {
					t.Errorf("%s is read", spelled)
				}
			}
		}
		left, err := os.ReadFile(filepath.Join(dir, "secret", "x.csv"))
		if err != nil || string(left) != "hidden\n" {
			t.Errorf("the closed file is %q, %v", left, err)
		}
	}
	if found[true] < 40 {
		t.Errorf("without --allow-path only %d of %d spellings find the file", found[true], len(spellings))
	}
}

// layOut makes the open folder with links out of it, and closed folders whose names are like its own.
func layOut(t *testing.T, dir string) {
	t.Helper()
	for _, name := range []string{"secret", "opened", "OPEN", "Open", "open.", "open ", "open.secret", "ｏｐｅｎ", "open/a"} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
		text := "hidden\n"
		if name == "open/a" {
			text = "seen\n"
		}
		if err := os.WriteFile(filepath.Join(dir, name, "x.csv"), []byte(text), 0o644); err != nil {
			t.Skip("the file system does not tell these names apart")
		}
	}
	for link, to := range map[string]string{
		"link": "../secret", "file": "../secret/x.csv", "abs": filepath.Join(dir, "secret"), "chain": "link", "up": "..", "a/file": "../../secret/x.csv",
	} {
		if err := os.Symlink(to, filepath.Join(dir, "open", filepath.FromSlash(link))); err != nil {
			t.Skip("no symbolic links here")
		}
	}
}
