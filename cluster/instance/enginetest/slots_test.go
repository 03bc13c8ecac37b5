package enginetest_test

import (
	"fmt"
	"sync/atomic"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// TestHungReadLeavesItsSlot runs a query on the only slot while a read of another query hangs.
func TestHungReadLeavesItsSlot(t *testing.T) {
	dir := t.TempDir()
	config := enginetest.Config(dir)
	config.Slots = 1
	e := enginetest.Open(t, config, instance.Cluster{})
	var first atomic.Bool
	hangs, answers := make(chan struct{}), make(chan struct{})
	e.Machine.Fault = func(point string) error {
		if point == "scan.read" && first.CompareAndSwap(false, true) {
			close(hangs)
			<-answers
		}
		return nil
	}
	slow, other := enginetest.ConnectTo(t, e), enginetest.ConnectTo(t, e)
	enginetest.Write(t, dir, txtar.File{Name: "t/a", Data: []byte("1\n2\n")})
	enginetest.SortedRows(t, slow, fmt.Sprintf("create external table t (a int) location '%s/t'", dir))
	late := make(chan string)
	go func() {
		rows, _, err := enginetest.Rows(slow, "select sum(a) from t")
		late <- fmt.Sprint(rows, err)
	}()
	<-hangs
	if got := enginetest.SortedRows(t, other, "select max(a) from t"); got != "2\n" {
		t.Errorf("the other query gave %q", got)
	}
	close(answers)
	if got := <-late; got != "3\n<nil>" {
		t.Errorf("the query that hung gave %q", got)
	}
}
