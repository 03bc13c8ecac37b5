package shell

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
)

func TestGrepInZoneOfHost(t *testing.T) {
	last := time.Now().UTC().Add(-time.Minute).Truncate(time.Minute).Add(time.Second)
	for _, c := range []struct {
		host, since string
		hours       time.Duration // of the log's clock
		count, zone string        // zone is the one that a warning names
	}{
		{"Asia/Tokyo", "30m", 9, "1", ""},
		{"EST", "30m", -5, "1", ""},
		{"EST", "30m", 0, "1", ""},
		{"EST", "30m", 9, "3", "+09:00"},
		{"", "30m", -5, "0", "-05:00"},
		{"Asia/Tokyo", last.Format(time.RFC3339), 9, "3", ""},
	} {
		dir, text := t.TempDir(), ""
		for _, ago := range []time.Duration{2, 1, 0} {
			text += last.Add((c.hours-ago)*time.Hour).Format(time.DateTime) + ",000 ERROR failed\n"
		}
		enginetest.Write(t, dir, txtar.File{Name: "t/app.log", Data: []byte(text)})
		var out, warnings strings.Builder
		s, err := New(Options{
			Client: client.Embedded{Conn: enginetest.Connect(t, dir)}, Out: &out, Err: &warnings, NoSummary: true,
			Stores: visibility.Unguarded(&connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(dir))}}),
		})
		g, flags := Grep{HostZone: c.host}, pflag.NewFlagSet("grep", pflag.ContinueOnError)
		g.Register(flags)
		if err = cmp.Or(err, flags.Parse([]string{"-c", "--since", c.since})); err == nil {
			_, err = s.Grep(t.Context(), g, []string{"ERROR", dir + "/t"})
		}
		warnsRightly := strings.Contains(warnings.String(), c.zone) && (c.zone != "" || warnings.Len() == 0)
		if err != nil || out.String() != c.count+"\n" || !warnsRightly {
			t.Errorf("%v: got %q, %q, %v", c, &out, &warnings, err)
		}
	}
}
