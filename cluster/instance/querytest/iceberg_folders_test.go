package querytest

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/catalog/iceberg/icebergtest"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/planner/privileges"
)

const protected = "a table that you may not read in full"

// withUsers opens an engine whose administrator is root. The result connects l as a user.
func (l *lake) withUsers() (as func(user string) *lake) {
	policy := &privileges.Policy{Admins: []string{"root"}}
	e := l.open(instance.Cluster{Rights: func() *privileges.Policy { return policy }, Paths: []string{"s3://b"}}, false)
	return func(user string) *lake {
		other := *l
		other.conn = e.Coord.Connect(user)
		l.t.Cleanup(func() { l.Check(other.conn.Close(context.Background())) })
		return &other
	}
}

// tableAt writes a table with one row, and returns its metadata file.
func (l *lake) tableAt(root, data, declared string) string {
	w := icebergtest.Writer{T: l.t, Root: "s3://b/" + root, Put: l.Put, Change: icebergtest.Record{"properties": icebergtest.Record{
		"write.data.path": declared, "schema.name-mapping.default": `[{"field-id": 1, "names": ["id"]}]`,
	}}}
	return w.Commit(l.row(data, 7))
}

func (l *lake) declare(name, location string) {
	l.t.Helper()
	l.returns("create table "+name+" (x int) location '"+location+"' tblproperties ('table_type' = 'ICEBERG')", "")
}

func TestPrivilegesCoverDeclaredFolders(t *testing.T) {
	l := newLake(t)
	as := l.withUsers()
	root, bob := as("root"), as("bob")
	root.returns("grant create on database default to user bob", "")
	bob.returns("create external table early (id bigint) stored as parquet location 's3://b/data/all/a'", "")
	bob.returns("create table mine (id bigint) stored as parquet", "")
	for _, name := range []string{"a", "b"} {
		l.tableAt(name, "data/all/"+name, "s3a://b/data/all/")
		root.declare(name, "s3://b/"+name)
	}
	root.declare("pinned", l.tableAt("pinned", "pinned/data", ""))
	for _, name := range []string{"a", "pinned"} {
		root.returns("grant select (id) on table "+name+" to user bob", "")
		bob.returns("select id from "+name, "7")
	}
	for _, path := range []string{"data", "data/all/a/n7", "data/a*/*/*", "pinned/data/n7"} {
		for _, sql := range []string{
			"select * from ?", "select * from read_parquet(?)", "select * from read_text(?)", "select in_file('a', ?)",
			"create external table x (id bigint) location ?", "load data inpath ? into table mine",
			"insert overwrite directory ? select 1", "tail 1 select * from ?",
		} {
			bob.says(strings.Replace(sql, "?", "'s3://b/"+path+"'", 1), protected)
		}
	}
	bob.says("copy (select 1) to 's3://b/data/all/a/new.csv'", protected)
	bob.says("select * from early", "shares its files with another table")

	// What a user's own metadata declares opens no files, and closes none.
	bob.declare("greedy", l.tableAt("greedy", "data/all/b", "s3://b"))
	bob.says("select * from greedy", "names a file that you may not read")
	as("ann").returns("select id from read_parquet('"+l.row("data/free", 1).Path+"')", "1")
}

func TestDeclaredFoldersAreReadOnce(t *testing.T) {
	l := newLake(t)
	l.publish(l.tableAt("t", "data", "s3://b/data"))
	var requests atomic.Int64
	l.bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, ".metadata.json") {
			requests.Add(1)
		}
		return false
	})
	bob := l.withUsers()("bob")
	for range 3 {
		bob.says("select * from 's3://b/data'", protected)
	}
	if n := requests.Load(); n != 1 {
		t.Errorf("%d requests for the metadata", n)
	}
}
