package flightsql

import "testing"

func TestNamesInTokens(t *testing.T) {
	for _, name := range []string{"ann", "root:x", "system:serviceaccount:logs:reader"} {
		if got, ok := readToken(nil, token{user: name, id: handle()}.text()); !ok || got.user != name {
			t.Errorf("%s came back as %q", name, got.user)
		}
	}
}
