package web

import (
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/planner/privileges"
)

// as returns the client of a user who has logged in.
func (c client) as(user string) client {
	c.at = strings.Replace(c.at, "http://", "http://"+user+":x@", 1)
	return c
}

// TestViewsCheckPrivileges: what the web UI shows besides results does not bypass privileges.
func TestViewsCheckPrivileges(t *testing.T) {
	rules, err := privileges.ParseRules([]byte(`{"tables": [{"user": "clerk", "table": "sales", "filter": "n < 5"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	c := newClientOf(t, &privileges.Policy{Admins: []string{"root"}, Rules: rules})
	dir := t.TempDir()
	secret, sales := filepath.Join(dir, "secret"), filepath.Join(dir, "sales", "a")
	for file, text := range map[string]string{secret: "password\n", sales: "1\nseven\n"} {
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	root := c.as("root")
	for _, sql := range []string{
		"create external table sales (n int) location '" + filepath.Dir(sales) + "'", "grant select on table sales to user bob", "grant select on table sales to user clerk",
		"create table staff (salary int)",
	} {
		if st := root.run(sql); st.State != "done" {
			t.Fatalf("%s: %+v", sql, st.Error)
		}
	}
	faults := func(user, table, file string) string {
		_, b := c.as(user).get("/ui/view/faults?database=default&table=" + table + "&file=" + url.QueryEscape(file))
		return string(b)
	}
	if got := faults("bob", "sales", sales); !strings.Contains(got, "seven") {
		t.Errorf("bob sees the table whole, and not its bad rows: %s", got)
	}
	for _, got := range []string{
		faults("bob", "sales", secret), faults("root", "sales", secret), faults("bob", "sales", filepath.Dir(sales)+"/../secret"), faults("clerk", "sales", sales),
		faults("bob", "staff", secret), faults("guest", "sales", sales),
	} {
		if strings.Contains(got, "password") || strings.Contains(got, "seven") || !strings.Contains(got, `"error"`) {
			t.Errorf("shows what is hidden: %s", got)
		}
	}
	for user, want := range map[string]string{"bob": "DENIED", "root": "NOT_FOUND"} {
		var out struct{ Error *errorInfo }
		c.as(user).post("/ui/report", map[string]any{"Run": "none", "Again": true}, &out)
		if out.Error == nil || out.Error.Kind != want {
			t.Errorf("%s: %+v", user, out.Error)
		}
	}
	var shown map[string]any
	c.as("clerk").json("/ui/view/catalog", &shown)
	if text, err := json.Marshal(shown); err != nil || strings.Contains(string(text), dir) || strings.Contains(string(text), "staff") {
		t.Errorf("%s, %v", text, err)
	}
	st := root.run("select 1")
	if code, _ := c.as("bob").get("/ui/result/" + st.ID); code != 404 {
		t.Errorf("another's answer: %d", code)
	}
}

func TestSavedQueriesAreOfOneUser(t *testing.T) {
	c := newClientOf(t, &privileges.Policy{})
	var list []struct{ Name, SQL string }
	if c.as("ann").post("/ui/saved", map[string]string{"name": "mine", "sql": "select 1"}, &list); len(list) != 1 || list[0].SQL != "select 1" {
		t.Errorf("ann has %+v", list)
	}
	if c.as("bob").json("/ui/saved", &list); len(list) != 0 {
		t.Errorf("bob has %+v", list)
	}
}
