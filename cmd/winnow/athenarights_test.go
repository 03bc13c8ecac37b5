package main

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/server"
	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// athenaSite is a server with authentication and Athena's API. Users may name the paths below its folder open.
type athenaSite struct {
	*testing.T
	dir     string
	cfg     server.Config
	node    *server.Node
	clients map[string]athenaClient
}

// anyHash stands for a password that no test needs. A real one takes too long to compute.
const anyHash = "$argon2id$v=19$m=8,t=1,p=1$c2FsdHNhbHRzYWx0c2FsdA$aGFzaGhhc2hoYXNoaGFzaGhhc2hoYXNoaGFzaGhhc2g"

// startAthenaSite starts the server, with the rules of dir/rules.json if that exists.
func startAthenaSite(t *testing.T, dir string) *athenaSite {
	own := t.TempDir()
	s := &athenaSite{T: t, dir: dir, cfg: server.Loopback(enginetest.Config(dir)), clients: map[string]athenaClient{}}
	s.cfg.Name, s.cfg.Engine.Cache.DefaultDir = "here", filepath.Join(own, "cache")
	s.cfg.Athena = server.Athena{API: true, Output: filepath.Join(own, "results")}
	s.cfg.Security = server.Security{
		UsersFile: filepath.Join(own, "users"), AuditLog: filepath.Join(own, "audit"),
		AllowPaths: []string{filepath.Join(dir, "open")},
	}
	if _, err := os.Stat(filepath.Join(dir, "rules.json")); err == nil {
		s.cfg.Security.RulesFile = filepath.Join(dir, "rules.json")
	}
	s.must(os.WriteFile(s.cfg.Security.UsersFile, []byte("root:"+anyHash+"\n"), 0o600))
	s.node = startNode(t, s.cfg)
	s.node.Engine().Set.Stores[""].(*local.Store).Tick = 0
	return s
}

func (s *athenaSite) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// as returns the client of a user, who is added if necessary. It has the key that winnow user key prints.
func (s *athenaSite) as(user string) athenaClient {
	if c, ok := s.clients[user]; ok {
		return c
	}
	file := s.cfg.Security.UsersFile
	if user != "root" {
		users, err := os.OpenFile(file, os.O_APPEND|os.O_WRONLY, 0)
		s.must(err)
		_, err = users.WriteString(user + ":" + anyHash + "\n")
		s.must(cmp.Or(err, users.Close()))
	}
	var profile bytes.Buffer
	cmd := userCommand()
	cmd.SetOut(&profile)
	cmd.SetArgs([]string{"key", user, "--users-file", file})
	s.must(cmd.Execute())
	var key auth.AWSKey
	_, err := fmt.Fscanf(&profile, "[winnow]\naws_access_key_id = %s\naws_secret_access_key = %s\n", &key.ID, &key.Secret)
	s.must(err)
	s.clients[user] = athenaClient{address: s.node.Addresses().HTTP, key: key}
	return s.clients[user]
}

func (s *athenaSite) admin(statements ...string) {
	s.Helper()
	for _, sql := range statements {
		s.must(s.as("root").query(s.Context(), strings.ReplaceAll(sql, "$DIR", s.dir)).err)
	}
}

// finished runs a statement that has to succeed, and returns its execution.
func (s *athenaSite) finished(user string, in object) object {
	s.Helper()
	execution, err := s.as(user).start(s.Context(), in)
	s.must(err)
	s.must(s.as(user).finish(s.Context(), execution).err)
	return execution
}

// expect checks that the response to a call, or its refusal, contains want and none of the hidden texts.
func (s *athenaSite) expect(user, operation string, in object, want string, hidden ...string) {
	s.Helper()
	text, err := s.as(user).call(s.Context(), operation, in)
	if !strings.Contains(text, want) {
		s.Errorf("%s of %s with %v: %q is not in %s (%v)", operation, user, in, want, text, err)
	}
	for _, word := range hidden {
		if strings.Contains(text, word) {
			s.Errorf("%s shows %q to %s: %s", operation, word, user, text)
		}
	}
}

// TestPrivilegesOverAthena runs the cases of the suites with users over Athena's API.
func TestPrivilegesOverAthena(t *testing.T) {
	var all, sent atomic.Int64 // statements of ordinary users
	check := func(t *testing.T, c *sqlCase, _ *stage) {
		for _, s := range c.steps {
			if !holdsOverAthena(s) {
				t.Errorf("%sgot\n%s\nwant\n%s", s.line, s.got.text, s.want)
			}
			if s.user != "root" {
				all.Add(1)
			}
			if s.got.overAthena {
				sent.Add(1)
			}
		}
	}
	for _, name := range []string{"privileges", "rights"} {
		s := suites[name]
		s.overAthena = true
		s.prepare = func(t *testing.T, _ *stage) { scaletest.Sample(t) } // the suite's own test runs every case
		t.Run(name, func(t *testing.T) { s.each(t, testdata, check) })
	}
	t.Logf("%d of %d statements used the API", sent.Load(), all.Load())
	if 2*sent.Load() < all.Load() {
		t.Error("most statements should use the API")
	}
}

// otherInAthena are the statements whose recorded results need Hive's dialect or its texts of values.
var otherInAthena = []string{
	"select percentile(amount, 1.0), collect_set(region) from sales",
	"select struct(*) from staff",
	"insert into plain select name, boss from staff", // a value that does not fit is an error
	"create table lab.c as select * from sales",      // it gets another format
}

// beyondAthena matches the refusal of a statement that the API cannot run for anybody.
var beyondAthena = regexp.MustCompile(`"(MALFORMED_QUERY|NOT_SUPPORTED)"`)

// runOverAthena returns false if the statement needs a session or Hive's syntax. The user then keeps that session.
// The administrator always does, because the cases need tables that were made in Hive's dialect.
func (s *stage) runOverAthena(t *testing.T, user, sql string) (outcome, bool) {
	if user == "root" || s.inSession[user] || slices.Contains(otherInAthena, sql) {
		return outcome{}, false
	}
	out := s.athena.as(user).query(t.Context(), s.expand(sql))
	if out.err != nil && beyondAthena.MatchString(out.err.Error()) {
		s.inSession[user] = strings.Contains(out.err.Error(), "keeps no session")
		return outcome{}, false
	}
	if out.err != nil {
		out.text = out.err.Error()
	}
	out.text, out.overAthena = s.stable(out.text), true
	return out, true
}

var (
	recordedError = regexp.MustCompile(`^[A-Z_]+: (.*)\n`)
	folderNumber  = regexp.MustCompile(`\.db/\w+-\d+/`) // it counts the changes of the catalog, which differ in this run
)

// holdsOverAthena compares errors by their messages, because the API has its own names for them.
func holdsOverAthena(s *step) bool {
	m := recordedError.FindStringSubmatch(s.want)
	plain := func(text string) string { return folderNumber.ReplaceAllString(text, ".db/FOLDER/") }
	failsAlike := m != nil && s.got.overAthena && s.got.err != nil && strings.Contains(plain(s.got.text), plain(m[1]))
	return failsAlike || s.holds() || folderNumber.MatchString(s.want) && plain(s.got.text) == plain(s.want)
}

func TestAthenaExecutionsArePrivate(t *testing.T) {
	t.Parallel()
	s := startAthenaSite(t, t.TempDir())
	request := object{"QueryString": "select 'of ann' union all select 'of ann too'", "ClientRequestToken": "shared"}
	done := s.finished("ann", request)
	endless, err := s.as("ann").start(t.Context(), object{"QueryString": "select count(*) from unnest(sequence(1, 10000)) x (a), " +
		"unnest(sequence(1, 10000)) y (b), unnest(sequence(1, 10000)) z (c) where a * b * c % 7 = 8"})
	s.must(err)
	var first struct{ NextToken string }
	id := done["QueryExecutionId"].(string)
	s.must(s.as("ann").decode(t.Context(), "GetQueryResults", object{"QueryExecutionId": id, "MaxResults": 1}, &first))
	next := object{"QueryExecutionId": id, "NextToken": first.NextToken}
	s.expect("ann", "GetQueryResults", next, "of ann too")
	s.expect("ann", "ListQueryExecutions", nil, id)

	const missing = "QUERY_EXECUTION_NOT_FOUND"
	for _, execution := range []object{done, next, endless} {
		for _, operation := range []string{"GetQueryExecution", "GetQueryResults", "StopQueryExecution"} {
			s.expect("bob", operation, execution, missing, "of ann")
		}
	}
	s.expect("bob", "BatchGetQueryExecution", object{"QueryExecutionIds": []string{id}}, missing, "of ann")
	s.expect("bob", "ListQueryExecutions", nil, `"QueryExecutionIds":[]`)
	s.expect("bob", "StartQueryExecution", request, "QueryExecutionId", id)
	s.expect("cid", "StartQueryExecution", object{"QueryString": "select 1", "ClientRequestToken": "shared"}, "QueryExecutionId", id)
	s.expect("ann", "StartQueryExecution", request, id)
	s.expect("ann", "GetQueryExecution", endless, "State", "CompletionDateTime")
	s.expect("ann", "StopQueryExecution", endless, "{}")
	s.expect("ann", "GetQueryExecution", endless, "CANCELLED")

	audit, err := os.ReadFile(s.cfg.Security.AuditLog)
	s.must(err)
	if !bytes.Contains(audit, []byte(`"event":"login","user":"ann"`)) || bytes.Contains(audit, []byte(s.as("ann").key.Secret)) {
		t.Errorf("the audit log: %s", audit)
	}
}

// TestAthenaOutputIsLikeUnload: a user may name an output location if and only if UNLOAD may write there.
func TestAthenaOutputIsLikeUnload(t *testing.T) {
	t.Parallel()
	s := startAthenaSite(t, t.TempDir())
	enginetest.Write(t, s.dir, txtar.File{Name: "open/logs/a", Data: []byte("a\n")})
	s.must(os.Mkdir(filepath.Join(s.dir, "closed"), 0o700))
	s.must(os.Symlink(filepath.Join(s.dir, "closed"), filepath.Join(s.dir, "open", "link")))
	s.admin("create external table logs (s string) location '$DIR/open/logs'", "grant select on logs to bob")
	for folder, allowed := range map[string]bool{
		"open/free": true, "closed": false, "open/../closed": false, "open/link": false, "open/logs": false,
		"open/logs/below": false, "warehouse": false, "open/.winnow-trash": false,
	} {
		path := s.dir + "/" + folder
		unload := s.as("bob").query(t.Context(), "unload (select 1 as a) to '"+path+"/u/' with (format = 'TEXTFILE')")
		execution, err := s.as("bob").start(t.Context(),
			object{"QueryString": "select 1", "ResultConfiguration": object{"OutputLocation": path}})
		if err == nil {
			err = s.as("bob").finish(t.Context(), execution).err
		} else if !strings.Contains(err.Error(), "AccessDeniedException") {
			t.Errorf("%s: %v", folder, err)
		}
		files, _ := filepath.Glob(path + "/*.csv") // the pattern is valid
		if (unload.err == nil) != allowed || (err == nil) != allowed || (len(files) > 0) != allowed {
			t.Errorf("%s: UNLOAD: %v; as the output location: %v, with the files %q", folder, unload.err, err, files)
		}
	}
	ended, err := s.as("ann").wait(t.Context(), s.finished("ann", object{"QueryString": "select 'of ann'"}))
	s.must(err)
	if got := s.as("bob").query(t.Context(), "select * from '"+ended.ResultConfiguration.OutputLocation+"'"); !matchesPattern("DENIED\n", got) {
		t.Errorf("another user's file at the server's output location: %q, %v", got.text, got.err)
	}
}

func TestAthenaOutputTakesWranglersTable(t *testing.T) {
	t.Parallel()
	s := startAthenaSite(t, t.TempDir())
	s.admin("grant create on database default to public")
	random := "temp_table_" + strings.Repeat("5e", 16)
	for i, c := range []struct {
		user, folder string
		allowed      bool
	}{{"ann", random, true}, {"bob", random, false}, {"bob", "temp_table_1", false}, {"bob", "../" + random, false}} {
		const create = "create table t%d with (external_location = '%s/%s') as select 1 as a"
		got := s.as(c.user).query(t.Context(), fmt.Sprintf(create, i, s.cfg.Athena.Output, c.folder))
		if (got.err == nil) != c.allowed {
			t.Errorf("%s in %s: %v", c.user, c.folder, got.err)
		}
	}
}

func TestAthenaMetadataIsFiltered(t *testing.T) {
	t.Parallel()
	s := startAthenaSite(t, t.TempDir())
	s.admin("create table sales (region string, card string)", "create table staff (salary int)", "create database vault",
		"create table vault.keys (secret string)", "grant select (region) on sales to bob")
	in := func(database, table string) object {
		return object{"CatalogName": "AwsDataCatalog", "DatabaseName": database, "TableName": table}
	}
	s.expect("root", "ListDatabases", in("", ""), "vault")
	s.expect("root", "ListTableMetadata", in("default", ""), "salary")
	s.expect("bob", "ListDatabases", in("", ""), "default", "vault")
	s.expect("bob", "ListTableMetadata", in("default", ""), "region", "card", "staff")
	s.expect("bob", "GetTableMetadata", in("default", "sales"), "region", "card")
	s.expect("bob", "GetTableMetadata", in("default", "staff"), "Table staff not found")
	s.expect("bob", "ListTableMetadata", in("vault", ""), "Database vault not found")
	s.expect("bob", "GetTableMetadata", in("vault", "keys"), "Database vault not found")
	s.admin("revoke select (region) on sales from bob")
	s.expect("bob", "GetTableMetadata", in("default", "sales"), "not found")
}

// TestAthenaRefusesClients has the clients on this machine. .ci/integration/authentication.py has those of others.
func TestAthenaRefusesClients(t *testing.T) {
	t.Parallel()
	open := athenaClient{address: startAllServers(t, t.TempDir()).Addresses().HTTP}
	off := athenaClient{address: startNode(t, server.Loopback(enginetest.Config(t.TempDir()))).Addresses().HTTP}
	secured := startAthenaSite(t, t.TempDir()).as("root")
	const page, remote = "web pages are refused", "only to clients on the server's machine"
	for _, c := range []struct {
		client              athenaClient
		header, value, want string
	}{
		{open, "", "", "QueryExecutionId"},
		{open, "Origin", "http://site.example", page},
		{open, "Origin", "http://" + open.address, page},
		{open, "Sec-Fetch-Site", "cross-site", page},
		{open, "Host", "site.example", remote},
		{open, "X-Forwarded-For", "192.0.2.1", remote},
		{off, "", "", "start it with --athena-api"},
		{secured, "Host", "db1.example", "QueryExecutionId"},
		{secured, "Origin", "http://site.example", page},
		{athenaClient{address: secured.address}, "", "", "UnrecognizedClientException"},
		{athenaClient{address: secured.address, key: auth.AWSKey{ID: secured.key.ID}}, "", "", "UnrecognizedClientException"},
	} {
		if c.header != "" {
			c.client.header = http.Header{c.header: {c.value}}
		}
		text, err := c.client.call(t.Context(), "StartQueryExecution", object{"QueryString": "select 1"})
		if !strings.Contains(text, c.want) {
			t.Errorf("%s: %s: %q is not in %s (%v)", c.header, c.value, c.want, text, err)
		}
	}
}
