package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog/metastore/metastoretest"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
)

// hiveSetup returns shell commands that put a link named hive on the PATH, and hide the user's configuration.
func hiveSetup(t *testing.T) string {
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.Symlink(program, filepath.Join(dir, "hive")); err != nil {
		t.Fatal(err)
	}
	return `unset HIVE_HOME HIVE_CONF_DIR HADOOP_HOME HADOOP_CONF_DIR
		export WINNOW_TEST_MAIN=1 HOME="$PWD" JOB=night PATH='` + dir + `':"$PATH"` + "\n"
}

func TestHiveCommandLine(t *testing.T) {
	testCommands(t, "hive-cli.txtar", hiveSetup(t)+"exec 2>errors")
}

func TestDashWords(t *testing.T) {
	for command, want := range map[string]string{
		"sql -hiveconf k=v -f job.hql": "winnow hive takes",
		"sql -silent":                  "winnow hive takes",
		"sql -hivevar k=v":             "write --hivevar",
		"sql -q -hfoo":                 "unknown flag -hfoo",
		"serve -http :1":               "write --http",
		"cache clear -hx":              "unknown flag -hx",
		"-hiveconf k=v":                "winnow hive takes",

		"sql -qk -eSELECT1": "", "sql -qe -hiveconf": "", "sql --null -hiveconf": "", "sql -help": "", "sql -qh": "",
		"grep -hie x": "", "grep -color x": "", "grep -- -hiveconf": "", "sql -f -": "", "sql -uuser": "",
		"__complete sql -hi": "", "sql -quiet": "", "sql -output=x -e 1": "",
	} {
		err := refuseDashWords(rootCommand(), strings.Fields(command))
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", command, err, want)
		}
	}
}

func TestHiveOnServer(t *testing.T) {
	dir := t.TempDir()
	node := startAllServers(t, dir)
	got := runShell(t, dir, hiveSetup(t)+"export WINNOW_SERVER="+node.Addresses().Flight+`
		TZ=Asia/Tokyo hive -S -d n=7 -hiveconf hive.cli.print.header=true -e 'reset; drop table nope;
			select * from (select ${n} n, "${env:JOB}" job, from_unixtime(0) t) q'
		hive -hiveconf hive.metastore.uris=thrift://127.0.0.1:1 -e 'select 1'
		winnow sql -e 'drop table nope' 2>/dev/null || echo "exit $?"`)
	want := "q.n\tq.job\tq.t\n7\tnight\t1970-01-01 09:00:00\n" +
		"winnow: hive.metastore.uris cannot be set for a server: start winnow serve with --metastore\nexit 1\n"
	if got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

// A server does not take its own files for those of the job.
func TestHivePathsOnServer(t *testing.T) {
	dir := t.TempDir()
	node := startAllServers(t, dir)
	got := runShell(t, dir, hiveSetup(t)+"export WINNOW_SERVER="+node.Addresses().Flight+" DIR='"+dir+`'
		echo 1 >in.csv
		hive -S -e "create table t (n int); load data local inpath '$DIR/in.csv' into table t; select * from t"
		for sql in "load data local inpath 'in.csv' into table t" "insert overwrite local directory 'out' select 1" \
			"from t insert into t select n insert overwrite local directory 'out' select n" "$(printf 'select "\351"')"
		do hive -S -e "$sql" 2>errors || echo "$? $(head -n 1 errors)"; done`)
	refusal := "64 FAILED: UNSUPPORTED: LOCAL %q would be in the server's folder, not in the job's\n"
	want := fmt.Sprintf("warning: LOCAL %q is on the server's machine\n1\n"+strings.Repeat(refusal, 3),
		dir+"/in.csv", "in.csv", "out", "out") + "64 FAILED: SYNTAX: 1:9: byte 8 (0xE9) is not UTF-8\n"
	if got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

// Paths without a scheme are in the default file system, wherever that is named.
func TestHiveDefaultFileSystem(t *testing.T) {
	bucket := s3test.New()
	defer bucket.Close()
	bucket.Put("logs/1/a", []byte("1\n"))
	bucket.Put("user/ann/in/a", []byte("2\n"))
	got := runShell(t, t.TempDir(), hiveSetup(t)+"export AWS_ENDPOINT_URL="+bucket.URL+`
		export AWS_ACCESS_KEY_ID=x AWS_SECRET_ACCESS_KEY=x AWS_REGION=us-east-1 AWS_EC2_METADATA_DISABLED=true
		export HADOOP_USER_NAME=ann
		mkdir hadoop conf
		echo 3 >in
		echo '<configuration><property><name>fs.defaultFS</name><value>s3a://b/</value></property></configuration>' |
			tee hadoop/core-site.xml >conf/hive-site.xml
		HADOOP_CONF_DIR=hadoop hive -S -e "create external table t (n int) location '/logs/1'; select * from t;
			create table u (n int)"
		load="load data inpath 'i*' overwrite into table u; select * from u;"
		HIVE_CONF_DIR=conf hive -S -e "$load load data local inpath 'in' overwrite into table u; select * from u"
		hive -S -hiveconf fs.default.name=s3a://b -e "$load"
		HADOOP_CONF_DIR=hadoop hive -S -e "set fs.defaultFS=file:///; load data inpath 'in' into table u"`)
	const copied = " was copied, and not moved as in Hive: remove its files before you load it again\n"
	const remote = "warning: s3a://b/user/ann/i*" + copied + "2\n"
	got = regexp.MustCompile(`note: moved 1 file .*\n`).ReplaceAllString(got, "")
	if want := "1\n" + remote + "3\n" + remote + "warning: in" + copied; got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

// A job finds its metastore in each of the places where it can be named, and a setting never names it in vain.
func TestHiveFindsMetastore(t *testing.T) {
	uri := metastoretest.Start(t, false).URI()
	got := runShell(t, t.TempDir(), hiveSetup(t)+"uri="+uri+`
		mkdir conf data
		echo "<configuration><property><name>hive.metastore.uris</name><value>$uri</value></property></configuration>" >conf/hive-site.xml
		hive -S -hiveconf hive.metastore.uris=$uri -e "create external table shared (n int) location '$PWD/data'"
		WINNOW_METASTORE=$uri hive -S -e "set hive.metastore.uris=$uri; show tables"
		HIVE_CONF_DIR=conf hive -S -e 'show tables'
		WINNOW_WAREHOUSE=w hive -S --config conf -e 'show tables'
		WINNOW_METASTORE=$uri WINNOW_METASTORE_ONLY=false hive -S -e 'show tables; show tables in hive.default'
		echo own
		WINNOW_WAREHOUSE=w HIVE_CONF_DIR=conf hive -S -e 'show tables'`)
	if want := "shared\nshared\nshared\nshared\nown\n"; got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

// Of the protocols of one server, only HiveServer2 has Hive's default. RESET keeps it, and a client can override it.
func TestDropOfMissingTable(t *testing.T) {
	const key = "hive.exec.drop.ignorenonexistent"
	ways := startWays(t, t.TempDir())
	for range 2 { // the second time, every way follows a session of HiveServer2
		for _, w := range ways {
			var out seen
			err := w.run(t.Context(), nil, []string{"reset", "drop table nope"}, &out)
			if isHive := strings.Contains(strings.ToLower(w.name), "hive"); isHive != (err == nil) {
				t.Errorf("%s: %v", w.name, err)
			} else if err != nil && !strings.Contains(err.Error(), "nope") {
				t.Errorf("%s: %v", w.name, err)
			}
			if w.byOptions && w.run(t.Context(), map[string]string{key: "false"}, []string{"drop table nope"}, &out) == nil {
				t.Errorf("%s: %s=false has no effect", w.name, key)
			}
		}
	}
}

func TestHostZone(t *testing.T) {
	link := filepath.Join(t.TempDir(), "localtime")
	if got := hostZone(link); got != "" {
		t.Errorf("without a link: %q", got)
	}
	if err := os.Symlink("../usr/share/zoneinfo/Asia/Tokyo", link); err != nil {
		t.Fatal(err)
	}
	if got := hostZone(link); got != "Asia/Tokyo" {
		t.Errorf("got %q", got)
	}
}
