package hiveserver2

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/connectors/remote/hive"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestOwnClient: the client that asks Spark and Hive also asks winnow, in each way that both speak.
func TestOwnClient(t *testing.T) {
	file := filepath.Join(t.TempDir(), "users")
	if _, err := auth.Add(file, "bob", "bobs"); err != nil {
		t.Fatal(err)
	}
	users, err := auth.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	like := httptest.NewTLSServer(nil)
	defer like.Close()
	open, closed := serve(t, nil), serve(t, users, like.TLS.Certificates...)
	dial := (&net.Dialer{}).DialContext
	trust := like.Client().Transport.(*http.Transport).TLSClientConfig
	for url, password := range map[string]string{
		open.address + "/default":                                 "",
		open.address + "/;auth=noSasl":                            "",
		open.address + "/;transportMode=http;httpPath=cliservice": "",
		closed.address + "/;ssl=true":                             "bobs",
		closed.address + "/;ssl=true;transportMode=http":          "bobs",
	} {
		e, err := hive.New(hive.Config{URL: "hive2://bob@" + url, Password: password, Dial: dial, TLS: trust})
		if err != nil {
			t.Fatal(err)
		}
		a, err := e.Run(t.Context(), "select cast(1.5 as decimal(4,2)), null, 'ü', cast(0.1 as float), map('a', 1) union all select 2, 3, '', 1, null order by 1")
		if err != nil {
			t.Errorf("%s: %v", url, err)
			continue
		}
		var got []string
		for {
			rec, err := a.Next(t.Context())
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatalf("%s: %v", url, err)
			}
			for i := range int(rec.NumRows()) {
				for _, c := range rec.Columns() {
					text := "NULL"
					if c.IsValid(i) {
						text = c.(*array.String).Value(i)
					}
					got = append(got, text)
				}
			}
			rec.Release()
		}
		if text, want := strings.Join(got, "|"), `1.50|NULL|ü|0.1|{"a":1}|2.00|3||1|NULL`; text != want {
			t.Errorf("%s: %s, want %s", url, text, want)
		}
		if err := a.Close(); err != nil {
			t.Errorf("%s: %v", url, err)
		}
	}
	for _, url := range []string{"/;ssl=true", "/;ssl=true;transportMode=http"} {
		e, err := hive.New(hive.Config{URL: "hive2://bob@" + closed.address + url, Password: "wrong", Dial: dial, TLS: trust})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := e.Run(t.Context(), "select 1"); diag.KindOf(err) != diag.Auth {
			t.Errorf("a wrong password: %v", err)
		}
	}
	if n := open.open() + closed.open(); n != 0 {
		t.Errorf("%d sessions are left", n)
	}
}
