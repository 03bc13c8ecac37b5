package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/scheduler"
	"github.com/winnowdb/winnow/cluster/scheduler/saved"
	"github.com/winnowdb/winnow/connectors/sheet/gsheets"
	"github.com/winnowdb/winnow/connectors/sheet/gsheets/sheetstest"
	"github.com/winnowdb/winnow/connectors/sheet/xlsx"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// runnerEnv is the environment variable that tells a child process of killedSchedulers which folder to use. If it is set, the process runs scheduled
// queries instead of tests.
const runnerEnv = "WINNOW_TORTURE_RUNNER"

// clockFile is the name of the file that holds the simulated time for all processes of killedSchedulers, in Unix seconds.
const clockFile = "clock"

// simulated returns a sys.Machine whose clock reads the simulated time from the clockFile in dir.
func simulated(out *fence, dir string) *sys.Machine {
	m := out.machine(filepath.Join(dir, "spill"))
	m.Now = func() time.Time {
		for {
			b, err := os.ReadFile(filepath.Join(dir, clockFile))
			if seconds, bad := strconv.ParseInt(string(b), 10, 64); err == nil && bad == nil {
				return time.Unix(seconds, 0)
			}
		}
	}
	return m
}

// serviceFile is the name of the file that holds the URL of the Google Sheets service that all processes write to.
const serviceFile = "sheets"

func setClock(dir string, t time.Time) error {
	path := filepath.Join(dir, clockFile)
	if err := os.WriteFile(path+".new", []byte(strconv.FormatInt(t.Unix(), 10)), 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// reporting returns a test engine that supports scheduled queries and spreadsheet tables, and the runner of its scheduled queries.
func reporting(out *fence, dir string) (*world, *scheduler.Runner, error) {
	m := simulated(out, dir)
	w, err := newWorld(out, dir, settings{warehouse: filepath.Join(dir, "wh"), memory: 64 << 20, machine: m})
	if err != nil {
		return nil, nil, err
	}
	service, err := os.ReadFile(filepath.Join(dir, serviceFile))
	if err != nil {
		return nil, nil, err
	}
	w.set.Handlers["xlsx"], w.set.Handlers["saved"] = xlsx.New(w.set, m), saved.Handler{Fault: m.Fault}
	w.set.Handlers["gsheet"] = gsheets.New(gsheets.Config{Endpoint: string(service)}, m)
	return w, &scheduler.Runner{
		Schedules: w.store, Coord: w.coord, Senders: &scheduler.Senders{Dial: m.Dial}, Now: m.Now, Folder: dir + "/saved",
		Log: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError})),
	}, nil
}

// carryOutReports does nothing unless runnerEnv is set. It then runs the due scheduled queries until the process is killed.
func carryOutReports() {
	dir, ok := os.LookupEnv(runnerEnv)
	if !ok {
		return
	}
	out := &fence{}
	w, runner, err := reporting(out, dir)
	for err == nil {
		if _, _, err = runner.RunDue(context.Background()); err == nil {
			time.Sleep(5 * time.Millisecond)
		}
	}
	if n := out.refused.Load(); n > 0 {
		err = errors.Join(err, fmt.Errorf("%d connections to other machines were tried", n))
	}
	w.close()
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

// timely lists the scheduled queries of the test. One writes to a table every hour, and the others write to spreadsheets every day. They include times
// of day that are skipped or repeated when daylight saving time begins or ends.
var timely = []struct{ name, when, zone, target string }{
	{"hourly", "5 * * * *", "Europe/Berlin", "log"},
	{"berlin", "15 2 * * *", "Europe/Berlin", "sheet"},
	{"york", "30 1 * * *", "America/New_York", "sheet"},
	{"howe", "15 2 * * *", "Australia/Lord_Howe", "google"},
	{"noon", "0 12 * * *", "UTC", "google"},
}

const (
	wholeDays = 60
	tick      = 10 * time.Minute
	tickTakes = 8 * time.Millisecond
	outage    = 2 * time.Hour
)

// killedSchedulers tests that each scheduled run writes its row exactly once. Two processes run scheduled queries for two 60-day periods of simulated
// time, which include both daylight saving changes and a two-hour outage. The processes are killed at random moments, once per seed. With fewer than 60
// seeds, each period has one day per seed and starts just before the clocks change in Berlin.
func killedSchedulers(out *fence, dir string, first, seeds uint64) (r result) {
	starts, days := []time.Time{time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC), time.Date(2027, 9, 25, 0, 0, 0, 0, time.UTC)}, wholeDays
	if seeds < wholeDays {
		starts, days = []time.Time{time.Date(2027, 3, 27, 12, 0, 0, 0, time.UTC), time.Date(2027, 10, 30, 12, 0, 0, 0, time.UTC)}, int(seeds)
	}
	for i, start := range starts {
		s := &timeline{dir: filepath.Join(dir, strconv.Itoa(i)), start: start, length: time.Duration(days) * 24 * time.Hour, kills: int(seeds+1) / 2, rnd: rand.New(rand.NewPCG(first, uint64(i)))}
		if err := s.run(out, &r); err != nil {
			r.Failed++
			r.say("from %s: %v", start.Format(time.DateOnly), err)
		}
	}
	return r
}

type timeline struct {
	dir   string
	start time.Time

	length time.Duration
	kills  int
	rnd    *rand.Rand
}

// process is a child process that runs scheduled queries. A nil *process stands for one that has been killed.
type process struct {
	cmd  *exec.Cmd
	said bytes.Buffer
}

func (s *timeline) begin() (*process, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	p := &process{cmd: exec.Command(program)}
	p.cmd.Env = append(os.Environ(), runnerEnv+"="+s.dir)
	p.cmd.Stderr = &p.said
	return p, p.cmd.Start()
}

// kill terminates p immediately, and reports whether it was alive.
func (p *process) kill() (bool, error) {
	err := p.cmd.Process.Kill()
	p.cmd.Wait() // its error is the signal
	if strings.TrimSpace(p.said.String()) != "" {
		return false, fmt.Errorf("a process said %s", &p.said)
	}
	return err == nil, nil
}

func (s *timeline) run(out *fence, r *result) error {
	if err := os.MkdirAll(s.dir, 0o755); err != nil {
		return err
	}
	service := sheetstest.New("Reports")
	defer service.Close()
	if err := errors.Join(setClock(s.dir, s.start), os.WriteFile(filepath.Join(s.dir, serviceFile), []byte(service.URL), 0o600)); err != nil {
		return err
	}
	w, runner, err := reporting(out, s.dir)
	if err != nil {
		return err
	}
	defer w.close()
	sql := []string{
		"create table log (name string, at string)",
		"create external table sheet (name string, at string) stored by 'xlsx' location '" + s.dir + "/sheet.xlsx'",
		"create external table google (name string, at string) stored by 'gsheet' tblproperties ('" + property.SpreadsheetID.Key + "'='id', '" + property.Worksheet.Key + "'='Reports')",
	}
	for _, q := range timely {
		sql = append(sql, fmt.Sprintf("create scheduled query %s cron '%s' properties ('zone'='%s', 'retries'='100') as insert into %s select '%s', '${run.time}'", q.name, q.when, q.zone, q.target, q.name))
	}
	if err := w.do(strings.Join(sql, ";")); err != nil {
		return err
	}
	var alive [2]*process
	defer func() {
		for _, p := range alive {
			if p != nil {
				p.kill()
			}
		}
	}()
	ticks := int(s.length / tick)
	away := ticks / 2
	for n := range ticks {
		if err := setClock(s.dir, s.start.Add(time.Duration(n)*tick)); err != nil {
			return err
		}
		out := n >= away && n < away+int(outage/tick)
		for i, p := range alive {
			if p != nil && (out || s.rnd.IntN(ticks) < s.kills) {
				was, err := p.kill()
				if err != nil || !was {
					return errors.Join(err, errors.New("a process had ended"))
				}
				alive[i] = nil
				r.Runs++
			}
			if alive[i] == nil && !out {
				if alive[i], err = s.begin(); err != nil {
					return err
				}
			}
		}
		time.Sleep(tickTakes)
	}
	for i, p := range alive { // what was begun must be free
		if _, err := p.kill(); err != nil {
			return err
		}
		alive[i] = nil
	}
	end := s.start.Add(s.length)
	for range 200 { // those that wait for their next attempt come later
		if err := setClock(s.dir, end); err != nil {
			return err
		}
		if _, _, err := runner.RunDue(context.Background()); err != nil {
			return err
		}
		open := 0
		if err := runner.Schedules.Schedules(context.Background(), func(st schedule.State) error {
			all, err := st.Queries()
			for _, q := range all {
				e, err := st.Open(q.ID)
				if err != nil {
					return err
				}
				open += len(e)
			}
			return err
		}); err != nil {
			return err
		}
		if open == 0 {
			break
		}
		end = end.Add(time.Hour)
	}
	return s.look(w, end, r)
}

// look checks the rows that each scheduled query has written against the times at which it was due to run.
func (s *timeline) look(w *world, end time.Time, r *result) error {
	for _, q := range timely {
		zone, err := time.LoadLocation(q.zone)
		if err != nil {
			return err
		}
		when, err := schedule.Parse(q.when, zone)
		if err != nil {
			return err
		}
		want := map[string]int{}
		for t := when.Next(s.start); !t.At.After(end); t = when.Next(t.At) {
			want[t.Clock.Format(time.DateTime)]++
		}
		rows, err := w.ask(context.Background(), fmt.Sprintf("select at from %s where name = '%s'", q.target, q.name))
		if err != nil {
			return err
		}
		for _, at := range rows {
			want[at]--
		}
		for at, n := range want {
			if n != 0 {
				r.Wrong++
				r.say("%s of %s: %+d rows too few", q.name, at, n)
			}
		}
	}
	return nil
}
