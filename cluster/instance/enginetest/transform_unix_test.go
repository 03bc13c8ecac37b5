//go:build unix

package enginetest_test

import (
	"fmt"
	"os"
	"syscall"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// TestTransformSharesItsSlot runs a query on the only slot while the command of a TRANSFORM waits for that query's result.
func TestTransformSharesItsSlot(t *testing.T) {
	dir := t.TempDir()
	config := enginetest.Config(dir)
	config.Slots, config.AllowTransform = 1, []string{"cat"}
	e := enginetest.Open(t, config, instance.Cluster{})
	slow, other := enginetest.ConnectTo(t, e), enginetest.ConnectTo(t, e)
	enginetest.Write(t, dir, txtar.File{Name: "t/a", Data: []byte("1\n2\n")})
	enginetest.SortedRows(t, slow, fmt.Sprintf("create external table t (a int) location '%s/t'", dir))
	if err := syscall.Mkfifo(dir+"/pipe", 0o600); err != nil {
		t.Fatal(err)
	}
	late := make(chan string)
	go func() {
		rows, _, err := enginetest.Rows(slow, fmt.Sprintf(`select transform(a) using 'cat "%s/pipe"' as b from t`, dir))
		late <- fmt.Sprint(rows, err)
	}()
	pipe, err := os.OpenFile(dir+"/pipe", os.O_WRONLY, 0) // returns when the command runs
	if err != nil {
		t.Fatal(err)
	}
	pipe.WriteString(enginetest.SortedRows(t, other, "select max(a) from t"))
	pipe.Close()
	if got := <-late; got != "2\n<nil>" {
		t.Errorf("the TRANSFORM gave %q", got)
	}
}
