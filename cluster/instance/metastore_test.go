package instance

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors/client/kerberos"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestHiveMetastore: --metastore takes addresses, or the configuration of Hive that has them.
func TestHiveMetastore(t *testing.T) {
	dir := t.TempDir()
	site := func(folder, text string) string {
		at := filepath.Join(dir, folder)
		err := os.Mkdir(at, 0o755)
		if err == nil || errors.Is(err, fs.ErrExist) {
			err = os.WriteFile(filepath.Join(at, "hive-site.xml"), []byte("<configuration>"+text+"</configuration>"), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
		return at
	}
	const uris = "<property><name>hive.metastore.uris</name><value>thrift://a:9083,thrift://b:9083</value></property>"
	for _, c := range []struct {
		flag, want string
		kind       diag.Kind
	}{
		{"thrift://a:9083", "thrift://a:9083", ""},
		{site("conf", uris), "thrift://a:9083,thrift://b:9083", ""},
		{site("conf", uris) + "/hive-site.xml", "thrift://a:9083,thrift://b:9083", ""},
		{site("local", ""), "", diag.Config},
		{dir + "/none.xml", "", diag.Config},
	} {
		f := Config{Metastore: c.flag}
		if got, err := f.hiveMetastore(nil); err == nil && got.URIs != c.want || diag.KindOf(err) != c.kind || got.Login || got.TLS != nil {
			t.Errorf("%s: %+v, %v", c.flag, got, err)
		}
	}
	t.Setenv("WINNOW_METASTORE_PASSWORD", "hush")
	property := func(name, value string) string {
		return "<property><name>" + name + "</name><value>" + value + "</value></property>"
	}
	secure := site("secure", uris+property("hive.metastore.use.SSL", "true")+property("metastore.client.auth.mode", "PLAIN")+property("hive.metastore.client.plain.username", "eve"))
	f := Config{Metastore: secure}
	if got, err := f.hiveMetastore(nil); err != nil || !got.Login || got.User != "eve" || got.Password != "hush" || got.TLS == nil {
		t.Errorf("%+v, %v", got, err)
	}
	f.Metastore = site("kerberos", uris+property("hive.metastore.sasl.enabled", "true"))
	if _, err := f.hiveMetastore(nil); diag.KindOf(err) != diag.Config || !strings.Contains(err.Error(), "hive.metastore.kerberos.principal") {
		t.Errorf("Kerberos without a principal: %v", err)
	}
	site("kerberos", uris+property("hive.metastore.sasl.enabled", "true")+property("hive.metastore.kerberos.principal", "hive/_HOST@ONE.TEST"))
	login := kerberos.New(kerberos.Config{}, time.Now)
	if got, err := f.hiveMetastore(login); err != nil || got.Kerberos != login || got.Principal != "hive/_HOST@ONE.TEST" {
		t.Errorf("Kerberos: %+v, %v", got, err)
	}
}
