//go:build unix

package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// closedModes has the places of TestClosedPlaces that not even their owner may open.
var closedModes = map[string]os.FileMode{
	"folder/private": 0, "file/a.json": 0, "file/b.json.1.gz": 0, "names/sub": 0o444, "disk/lost+found": 0, "only/a.json": 0,
	"parts/y=2": 0, "parts/y=1/m=2": 0, "beside/private": 0, "hidden/.git": 0, "hidden/README.md": 0,
	"deep/sub/a.json": 0, "kinds/app.json.1": 0, "hosts/web2": 0, "odd/other": 0, "empty": 0,
}

const closedTree = `folder/a.json folder/private/a.json file/a.json file/b.json file/b.json.1.gz names/a.json
	names/sub/deep/a.json link/a.json disk/a.json disk/lost+found/a.json found/lost+found/a.json only/a.json
	parts/y=1/m=1/a.json parts/y=1/m=2/a.json parts/y=2/m=1/a.json beside/y=1/a.json beside/private/a.json
	hidden/a.json hidden/.git/a.json hidden/README.md deep/a.json deep/sub/a.json
	kinds/big.csv kinds/app.json kinds/app.json.1 hosts/web1/big.csv hosts/web1/app.json hosts/web2/app.json
	odd/big.csv odd/app.json odd/other empty report.sql again.sql`

// closedTexts has the texts of the files that are not one row of JSON, by their names.
var closedTexts = map[string]string{
	"big.csv": "city,people\nOslo,1\nRome,2\nBern,3\n", "empty": "", "report.sql": "select n from 'folder';",
	"again.sql": "select n from 'folder';\n\\g out\n",
}

// makeClosedTree returns a folder with closedTree and a copy of this program, which another account can reach.
func makeClosedTree(t *testing.T) string {
	check := func(errs ...error) {
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir() + "/"
	program, err := os.ReadFile(os.Args[0])
	check(err, os.WriteFile(dir+"winnow", program, 0o755), os.Chmod(dir, 0o777), os.Chmod(dir+"..", 0o755))
	for name := range strings.FieldsSeq(closedTree) {
		text, ok := closedTexts[filepath.Base(name)]
		if !ok {
			text = `{"n":1}` + "\n"
		}
		check(os.MkdirAll(filepath.Dir(dir+name), 0o755), os.WriteFile(dir+name, []byte(text), 0o644))
	}
	check(os.Symlink("../folder/private/a.json", dir+"link/b.json"))
	for name, mode := range closedModes {
		check(os.Chmod(dir+name, mode))
		t.Cleanup(func() { check(os.Chmod(dir+name, 0o755)) })
	}
	return dir
}

// TestClosedPlaces runs commands beside files and folders that their account may not open.
func TestClosedPlaces(t *testing.T) {
	const (
		sql   = "sql|-q|--no-header|-e|"
		count = "select count(*) from "
		row   = `{"n":1}` + "\n"
	)
	dir := makeClosedTree(t)
	for _, c := range []struct {
		args, out string
		told      string // words on standard error, which is otherwise empty
		code      int
	}{
		{sql + count + "'folder'", "1\n", "folder/private", 0},
		{sql + count + "'file'", "1\n", "file/a.json b.json.1.gz", 0},
		{sql + count + "'names'", "1\n", "names/sub/deep", 0},
		{sql + count + "'deep'", "1\n", "deep/sub/a.json", 0},
		{sql + count + "'link'", "1\n", "link/b.json", 0},
		{sql + count + "'parts'", "1\n", "y=2 m=2", 0},
		{sql + count + "'beside'", "1\n", "private", 0},
		{sql + count + "read_text('file')", "1\n", "file/a.json", 0},
		{sql + count + "'only'", "", "DENIED only/a.json", 1},
		{sql + count + "'parts' where y = 1 and m = 1", "1\n", "", 0},
		{sql + count + "'hidden'", "1\n", "", 0},
		{sql + count + "'found'", "1\n", "", 0},
		{sql + "set winnow.strict=true;" + count + "'folder/*.json'", "1\n", "", 0},
		{sql + "set winnow.strict=true;" + count + "'folder'", "", "DENIED", 1},
		{sql + "create table a as select * from 'file'", "", "DENIED", 1},
		{sql + "create table b as select * from 'beside'", "", "DENIED", 1},
		{sql + "create table c like file 'folder'", "", "DENIED", 1},
		{sql + "create external table d (a string) location 'link';" + count + "d", "", "DENIED", 1},
		{sql + "create view e as select * from 'folder';" + count + "e", "", "DENIED", 1},
		{sql + "create table f like file 'disk'; create table g as select * from f;" + count + "g", "1\n", "", 0},
		{sql + "select 1|folder", "1\n", "private", 0},
		{sql + count + "'folder'|-o|out", "", "DENIED", 1},
		{sql + count + "beside|beside|-o|out", "", "DENIED", 1},
		{sql + count + "b|file/b.json|file/b.json.1.gz|-o|out", "", "DENIED", 1},
		{sql + "create table h as select * from app|kinds/big.csv|kinds/app.json|kinds/app.json.1", "", "DENIED", 1},
		{sql + count + "big|kinds/big.csv|kinds/app.json|kinds/app.json.1|-o|out", "", "DENIED", 1},
		{sql + count + "app|kinds|-o|out", "", "DENIED", 1},
		{sql + count + "app|odd|-o|out", "", "DENIED", 1},
		{sql + count + "app|hosts", "1\n", "web2", 0},
		{sql + "create table i as select * from app|hosts", "", "DENIED", 1},
		{sql + "set winnow.strict=true;" + count + "app|hosts", "", "DENIED", 1},
		{sql + "alter table app set tblproperties ('strict'='true');" + count + "app|hosts", "", "DENIED", 1},
		{"sql|--no-header|-f|again.sql", "1\n", "DENIED", 1},
		{"report|run|report.sql", "n\n", "DENIED", 1},
		{"grep|-rh|:1|hosts", row, "web2", 2},
		{"grep|n|empty", "", "denied", 2},
		{"grep|-r|n|folder", "folder/a.json:" + row, "private", 2},
		{"grep|-rh|--exclude-dir=private|n|folder", row, "", 0},
		{"grep|-rh|--include=b.json|n|file", row, "", 0},
		{"grep|-rq|n|folder", "", "private", 0},
		{"grep|-rq|absent|folder", "", "private", 2},
		{"grep|-rsh|n|parts", row, "", 2},
		{"grep|-rc|n|hidden", "hidden/a.json:1\n", ".git README.md", 2},
		{"grep|-l|n|only|file/a.json|file/b.json", "file/b.json\n", "only/a.json file/a.json", 2},
		{"grep|-rh|n|disk", row, "", 0},
		{"grep|-rh|n|deep", row, "sub/a.json", 2},
		{"tail|folder", row, "private", 0},
		{"tail|-q|file/a.json|file/b.json", row, "file/a.json", 1},
		{"tail|only", "", "only/a.json", 1},
	} {
		var out, told strings.Builder
		cmd := exec.Command(dir+"winnow", strings.Split(c.args, "|")...)
		cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &out, &told
		cmd.Env = []string{"WINNOW_TEST_MAIN=1", "HOME=" + dir, "WINNOW_WAREHOUSE=" + dir + "warehouse"}
		cmd.Env = append(cmd.Env, "GOCOVERDIR="+dir) // without it, a build with -cover prints a warning
		if os.Geteuid() == 0 {
			const nobody = 65534
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		}
		if err := cmd.Run(); cmd.ProcessState == nil {
			t.Skipf("an ordinary account cannot run a program in the temporary folder: %v", err)
		}
		isTold := c.told != "" || told.Len() == 0
		for word := range strings.FieldsSeq(c.told) {
			isTold = isTold && strings.Contains(told.String(), word)
		}
		if code := cmd.ProcessState.ExitCode(); code != c.code || out.String() != c.out || !isTold {
			t.Errorf("%+v: got exit code %d, %q and %q", c, code, &out, &told)
		}
	}
}
