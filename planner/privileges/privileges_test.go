package privileges

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

func user(name string) catalog.Principal { return catalog.Principal{Name: name} }
func role(name string) catalog.Principal { return catalog.Principal{Role: true, Name: name} }

// table returns a table with three columns that ann owns.
func table(name string, grants ...catalog.Grant) *catalog.Table {
	t := &catalog.Table{Database: "default", Name: name, Kind: catalog.Managed, Owner: "ann", Claimed: true, Grants: grants}
	for _, c := range []string{"region", "amount", "card"} {
		t.Columns = append(t.Columns, catalog.Column{Name: c, Type: datatype.String})
	}
	return t
}

func snapshot(roles map[string]*catalog.Role, tables ...*catalog.Table) *catalog.Snapshot {
	s := catalog.Empty("/w")
	s.Roles = roles
	s.Databases["default"].Tables = catalog.NewTables(nil, tables...)
	return s
}

// TestMay: who has which privilege on a table, by owning it, by roles and by what was passed on.
func TestMay(t *testing.T) {
	roles := map[string]*catalog.Role{
		"sellers": {Name: "sellers", Members: []catalog.Principal{user("bob"), role("juniors")}},
		"juniors": {Name: "juniors", Members: []catalog.Principal{user("cid"), role("sellers")}}, // a ring ends
	}
	for _, c := range []struct {
		name      string
		grants    []catalog.Grant
		who       string
		privilege Privilege
		want      bool
	}{
		{"the owner", nil, "ann", Delete, true},
		{"an administrator", nil, "root", Insert, true},
		{"nobody else", nil, "bob", Select, false},
		{"one who was granted", []catalog.Grant{{To: user("bob"), Right: "SELECT"}}, "bob", Select, true},
		{"no other privilege than that", []catalog.Grant{{To: user("bob"), Right: "SELECT"}}, "bob", Insert, false},
		{"some columns are not the whole", []catalog.Grant{{To: user("bob"), Right: "SELECT", Columns: []string{"region"}}}, "bob", Select, false},
		{"a role", []catalog.Grant{{To: role("sellers"), Right: "SELECT"}}, "bob", Select, true},
		{"a role in a role", []catalog.Grant{{To: role("sellers"), Right: "SELECT"}}, "cid", Select, true},
		{"not in the role", []catalog.Grant{{To: role("sellers"), Right: "SELECT"}}, "dan", Select, false},
		{"public", []catalog.Grant{{To: role("public"), Right: "SELECT"}}, "dan", Select, true},
		{"passed on", []catalog.Grant{
			{To: user("dan"), Right: "SELECT", By: "bob", Passed: true}, {To: user("bob"), Right: "SELECT", Option: true, By: "ann"}}, "dan", Select, true},
		{"passed on by one who may not", []catalog.Grant{
			{To: user("dan"), Right: "SELECT", By: "bob", Passed: true}, {To: user("bob"), Right: "SELECT", By: "ann"}}, "dan", Select, false},
		{"passed on in a ring that hangs on nothing", []catalog.Grant{
			{To: user("dan"), Right: "SELECT", Option: true, By: "bob", Passed: true}, {To: user("bob"), Right: "SELECT", Option: true, By: "dan", Passed: true}},
			"dan", Select, false},
	} {
		tab := table("sales", c.grants...)
		if got := (&Policy{Admins: []string{"root"}}).Of(c.who, snapshot(roles, tab)).May(c.privilege, tab); got != c.want {
			t.Errorf("%s: %s may %s: %t", c.name, c.who, c.privilege, got)
		}
	}
}

// TestUnclaimed: the name of an owner who had not logged in is worth nothing.
func TestUnclaimed(t *testing.T) {
	tab := table("sales")
	tab.Claimed = false
	if (&Policy{}).Of("ann", snapshot(nil, tab)).May(Select, tab) {
		t.Error("a name that anybody could write makes an owner")
	}
}

// TestCatalog: what one has no privilege on is not there.
func TestCatalog(t *testing.T) {
	s := snapshot(nil, table("sales", catalog.Grant{To: user("bob"), Right: "SELECT", Columns: []string{"region"}}), table("staff"))
	s.Databases["vault"] = &catalog.Database{Name: "vault", Tables: catalog.NewTables(nil, table("keys"))}
	seen := (&Policy{}).Of("bob", s).Catalog()
	if names := seen.Database("default").Tables.Names(); !slices.Equal(names, []string{"sales"}) {
		t.Errorf("tables %v", names)
	}
	if cols := seen.Table("default", "sales").Columns; len(cols) != 1 || cols[0].Name != "region" {
		t.Errorf("columns %v", cols)
	}
	if seen.Database("vault") != nil {
		t.Error("a database without a table for bob is there")
	}
	if len(s.Table("default", "sales").Columns) != 3 {
		t.Error("the whole catalog has changed")
	}
}

// TestRules: the first rule that matches decides alone; one without privileges only limits.
func TestRules(t *testing.T) {
	rules, err := ParseRules([]byte(`{"tables": [
		{"user": "root", "privileges": ["OWNERSHIP"]},
		{"user": "eve", "privileges": []},
		{"user": "bob|cid", "table": "sal.*", "privileges": ["SELECT"], "filter": "region = 'north'", "columns": [{"name": "Card", "mask": "'x'"}]},
		{"user": "bob", "table": "sales", "privileges": ["INSERT"]},
		{"catalog": "hive", "table": "news", "filter": "amount > '1'"},
		{"catalog": "other", "privileges": ["SELECT"]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	p := &Policy{Rules: rules, Admins: []string{"root"}}
	sales, news := table("sales"), table("news", catalog.Grant{To: role("public"), Right: "SELECT"})
	s := snapshot(nil, sales, news)
	for _, c := range []struct {
		who  string
		t    *catalog.Table
		want string // "" is DENIED
	}{
		{"root", sales, "all"}, {"bob", sales, "region = 'north'"}, {"dan", sales, ""}, {"eve", news, ""}, {"dan", news, "amount > '1'"},
		{"ann", news, "amount > '1'"}, // an owner too
	} {
		got := ""
		if g, err := p.Of(c.who, s).Read(c.t); err == nil {
			if got = strings.Join(g.Filters, ","); g.All {
				got = "all"
			}
		}
		if got != c.want {
			t.Errorf("%s reads %s by %q, want %q", c.who, c.t.Name, got, c.want)
		}
	}
	if p.Of("bob", s).May(Insert, sales) {
		t.Error("a later rule has given a privilege")
	}
	g, err := p.Of("bob", s).Read(sales)
	if err != nil || !slices.Equal(g.Masks("card"), []string{"'x'"}) || g.Masks("region") != nil {
		t.Errorf("masks %v, %v", g, err)
	}
}

// TestWrongRules: a file that is not understood whole is refused, and the error says where it is wrong.
func TestWrongRules(t *testing.T) {
	for text, want := range map[string]string{
		``:                 "empty",
		`{"tables": [}`:    "invalid character",
		`{"tables": []} x`: "after the JSON object",
		`{"tabels": []}`:   `unknown field "tabels"`,
		`{"tables": [{"privileges": ["SELECT"]}, {"user": "("}]}`:     "rule 2 of tables: user",
		`{"tables": [{"privileges": ["READ"]}]}`:                      "unknown privilege READ",
		`{"tables": [{"filter": "region = "}]}`:                       "rule 1 of tables: filter",
		`{"tables": [{"filter": "true) or (true"}]}`:                  "filter",
		`{"tables": [{"columns": [{"name": "a", "mask": "x y z"}]}]}`: "mask of a",
		`{"tables": [{"columns": [{"mask": "x"}]}]}`:                  "no name",
		`{"tables": [{"columns": [{"name": "a", "alow": false}]}]}`:   "alow",
		`{"schemas": [{"schema": "x"}]}`:                              "rule 1 of schemas: owner",
		`{"tables": [{"user": "a", "role": "b", "group": "c"}]}`:      "role and group",
	} {
		var d *diag.Error
		if _, err := ParseRules([]byte(text)); !errors.As(err, &d) || d.Kind != diag.Config || !strings.Contains(d.Msg, want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
	if _, err := ParseRules([]byte("\ufeff{\"tables\": []}\r\n")); err != nil {
		t.Errorf("a file with a mark of its encoding: %v", err)
	}
}

// TestRevoke: what was passed on ends with the privilege that it came from.
func TestRevoke(t *testing.T) {
	list := Give(nil, []catalog.Grant{{To: user("bob"), Right: "SELECT", Option: true, By: "ann"}})
	list = Give(list, []catalog.Grant{{To: user("cid"), Right: "SELECT", Option: true, By: "bob", Passed: true}})
	list = Give(list, []catalog.Grant{{To: user("dan"), Right: "SELECT", By: "cid", Passed: true}, {To: user("eve"), Right: "SELECT", By: "ann"}})
	of := func(list []catalog.Grant) string {
		var names []string
		for _, g := range list {
			names = append(names, g.To.Name)
		}
		return strings.Join(names, " ")
	}
	for _, c := range []struct {
		name string
		got  []catalog.Grant
		want string
	}{
		{"the privilege", Revoke(list, []catalog.Grant{{To: user("bob"), Right: "SELECT"}}, false, false), "eve"},
		{"its grant option", Revoke(list, []catalog.Grant{{To: user("bob"), Right: "SELECT"}}, true, false), "bob eve"},
		{"another's gift", Revoke(list, []catalog.Grant{{To: user("eve"), Right: "SELECT", By: "bob"}}, false, true), "bob cid dan eve"},
		{"columns of the whole", Revoke(list, []catalog.Grant{{To: user("eve"), Right: "INSERT"}}, false, false), "bob cid dan eve"},
	} {
		if got := of(c.got); got != c.want {
			t.Errorf("%s is revoked: %q is left, want %q", c.name, got, c.want)
		}
	}
}

// TestGroups: the groups of an identity provider are roles, and none of them is that of the administrators.
func TestGroups(t *testing.T) {
	p := &Policy{Admins: []string{"root"}}
	tab := table("t", catalog.Grant{To: role("sellers"), Right: "SELECT"}, catalog.Grant{To: role("all"), Right: "INSERT"})
	snap := snapshot(map[string]*catalog.Role{"sellers": {Name: "sellers"}, "all": {Name: "all", Members: []catalog.Principal{role("sellers")}}}, tab)
	snap.Groups = map[string]*catalog.Groups{"bob": {Names: []string{Admin, "sellers"}}}
	bob, dan := p.Of("Bob", snap), p.Of("dan", snap)
	if !bob.May(Select, tab) || !bob.May(Insert, tab) || bob.Admin() || dan.May(Select, tab) {
		t.Errorf("bob has the roles %v, dan %v", bob.Roles(), dan.Roles())
	}
}

// TestAttachedCatalog: a rule of a file written for Trino means the same tables of an attached metastore, whose databases are called hive.db.
func TestAttachedCatalog(t *testing.T) {
	rules, err := ParseRules([]byte(`{"tables": [
		{"user": "bob", "catalog": "hive", "schema": "web", "table": "logs", "privileges": ["SELECT"], "filter": "n < 5"},
		{"user": "bob", "privileges": ["SELECT"]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	logs := table("logs")
	logs.Catalog, logs.Database = "hive", "hive.web"
	snap := snapshot(nil)
	snap.Databases["hive.web"] = &catalog.Database{Name: "hive.web", Catalog: "hive", Tables: catalog.NewTables(nil, logs)}
	g, err := (&Policy{Rules: rules}).Of("bob", snap).Read(logs)
	if err != nil || len(g.Filters) != 1 {
		t.Errorf("%+v, %v", g, err)
	}
}

func TestRuleShowsEmptyAttachedDatabase(t *testing.T) {
	rules, err := ParseRules([]byte(`{"tables": [
		{"table": "sales", "privileges": ["SELECT"]}, {"user": "ann", "schema": "lab", "privileges": ["SELECT"]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	lab := &catalog.Database{Catalog: "hive", Name: "lab"}
	for who, want := range map[string]bool{"ann": true, "bob": false} {
		if got := (&Policy{Rules: rules}).Of(who, snapshot(nil)).seesTableIn(lab); got != want {
			t.Errorf("%s sees it: %t", who, got)
		}
	}
}
