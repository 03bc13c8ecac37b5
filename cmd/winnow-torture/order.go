package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/s3"
	"github.com/winnowdb/winnow/connectors/sys"
)

// writerEnv is the environment variable that passes an order, encoded as JSON, to a child process. If it is set, the process acts as a writer that may
// be killed, instead of running tests.
const writerEnv = "WINNOW_TORTURE_WRITER"

// order describes the work, usually one statement, that a child process is to perform.
type order struct {
	Warehouse string
	S3        string // URL of the server of s3://b; "" for none
	HDFS      string // folder that stands for hdfs://nn; "" for none
	SQL       string
	Job       *job    // a step of a history, instead of SQL
	Visit     *visit  // queries with a cache, instead of SQL; all their fault points count
	Kill      int     // the process is killed at this call of a fault point that changes something; 0: never
	Off       int     // the commit rule that it breaks; 0: none
	Without   defence // the defence that is disabled in the process of Job
}

// onlyReads reports whether the operation at the named fault point modifies nothing. A kill at such a point leaves the same state as a kill at the next
// point that does modify something.
func onlyReads(point string) bool {
	return slices.ContainsFunc([]string{"scan.", "task.", "exchange.", ".read", ".list", ".get", ".body"}, func(part string) bool { return strings.Contains(point, part) })
}

// obey carries out the order in the environment variable writerEnv, prints the number of fault points that were reached, and exits. If the variable is
// not set, it returns immediately.
func obey() {
	text, ok := os.LookupEnv(writerEnv)
	if !ok {
		return
	}
	var o order
	err := json.Unmarshal([]byte(text), &o)
	var mu sync.Mutex
	calls := 0
	out := &fence{}
	if err == nil {
		err = o.carryOut(out, func(point string) error {
			mu.Lock()
			defer mu.Unlock()
			if o.Visit == nil && onlyReads(point) {
				return nil
			}
			if calls++; calls == o.Kill {
				self, err := os.FindProcess(os.Getpid())
				if err != nil {
					return err
				}
				self.Kill()
				time.Sleep(deadline) // no call comes after the signal
			}
			return nil
		})
	}
	if n := out.refused.Load(); n > 0 {
		err = errors.Join(err, fmt.Errorf("%d connections to other machines were tried", n))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println(calls)
	os.Exit(0)
}

func (o order) carryOut(out *fence, fault func(point string) error) error {
	if o.Visit != nil {
		return o.Visit.carryOut(out, o, fault)
	}
	if o.Job != nil {
		s, err := newServer(out, o, fault)
		if err != nil {
			return err
		}
		return s.run(o.Job)
	}
	m := out.machine("")
	m.Fault = fault
	w, err := newWorld(out, o.Warehouse+".spill", settings{warehouse: o.Warehouse, off: o.Off, stores: o.stores(m), memory: 64 << 20, machine: m})
	if err != nil {
		return err
	}
	defer w.close()
	return withoutStatement(w.do(o.SQL))
}

// stores returns the S3 and HDFS stores that o specifies, by URL scheme. The local file store is not included.
func (o order) stores(m *sys.Machine) map[string]connectors.Store {
	stores := map[string]connectors.Store{}
	if o.S3 != "" {
		stores["s3"] = s3.New(s3.Config{Endpoint: o.S3, Anonymous: true}, m)
	}
	if o.HDFS != "" {
		stores["hdfs"] = newNameNode(o.HDFS, sys.Host(""))
	}
	return stores
}

// ending describes how the child process for an order has ended. If neither done nor refused is set, the process was killed.
type ending struct {
	done, refused bool
	message       string // the number of fault points, or the error
}

// runApart runs o in a separate process.
func (o order) runApart() (ending, error) {
	text, err := json.Marshal(&o)
	if err != nil {
		return ending{}, err
	}
	program, err := os.Executable()
	if err != nil {
		return ending{}, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	cmd := exec.CommandContext(ctx, program)
	cmd.Env = append(os.Environ(), writerEnv+"="+string(text), "TMPDIR="+filepath.Dir(o.Warehouse)) // a killed process leaves its files there
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &said, &said
	err = cmd.Run()
	if ctx.Err() != nil {
		return ending{}, fmt.Errorf("%s: %w", text, errHung)
	}
	if cmd.ProcessState == nil {
		return ending{}, err
	}
	end := ending{done: err == nil, refused: cmd.ProcessState.ExitCode() == 1, message: strings.TrimSpace(said.String())}
	if !end.done && !end.refused && end.message != "" {
		return end, fmt.Errorf("%s crashed: %s", text, end.message)
	}
	return end, nil
}
