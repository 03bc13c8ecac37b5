package shell

import (
	"context"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
)

// oldServer knows no $time.
type oldServer struct{ client.Client }

func (c oldServer) State() client.State {
	state := c.Client.State()
	state.EventTime = false
	return state
}

func (c oldServer) Query(ctx context.Context, sql string, args ...any) (client.Rows, error) {
	return c.QueryWith(ctx, coord.Options{}, sql, args...)
}

// QueryWith implements client.Client.
func (c oldServer) QueryWith(ctx context.Context, o coord.Options, sql string, args ...any) (client.Rows, error) {
	return c.Client.QueryWith(ctx, o, strings.ReplaceAll(sql, "$time", "$unknown"), args...)
}

func TestGrepOnOldServer(t *testing.T) {
	const early, middle = `{"ts":"2024-05-01 09:00:00"}` + "\n", `{"ts":"2024-05-01 10:00:00"}` + "\n"
	const late = `{"ts":"2024-05-01 11:00:00"}` + "\n"
	dir := t.TempDir()
	enginetest.Write(t, dir, txtar.File{Name: "t/dt=2024-05-01/a.json", Data: []byte(late + early + middle)})
	c := oldServer{client.Embedded{Conn: enginetest.Connect(t, dir)}}
	for flags, want := range map[string]string{
		"": early + middle + late,
		"--since '2024-05-01 09:30' --until '2024-05-01 10:30'": middle,
	} {
		var out strings.Builder
		s, err := New(Options{Client: c, Out: &out, Err: &out, Quiet: true})
		if err != nil {
			t.Fatal(err)
		}
		if err := s.grep(t.Context(), flags+" ts '"+dir+"/t'"); err != nil || out.String() != want {
			t.Errorf("%s: got %q, %v; want %q", flags, out.String(), err, want)
		}
	}
}
