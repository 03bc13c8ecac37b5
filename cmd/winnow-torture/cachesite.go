package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cmd/winnow-torture/life"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/stores/s3"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// Counters other than those for steps and cache hits.
const (
	killedWriting   = "killed while an entry was written"
	boundReached    = "queries with a cache at least half full"
	failedAlike     = "queries that failed in both engines"
	undecided       = "queries that depend on timing or on known times"
	findingsEqual   = "queries whose warnings and counts were compared"
	findingsFromHit = "of these, from a cache and with bad data or warnings"
)

// cacheSetup is the engine configuration derived from a seed.
type cacheSetup struct {
	Bound     int64
	Slots     int
	Workers   int // of the engine that runs most queries; they share the folder
	BatchRows int64
	Results   bool // the result cache is on
	Copies    bool // objects of S3 are copied to the cache too
}

const (
	ampleBound = 64 << 20
	// The cache's clock runs faster by this factor, so that its pauses and intervals elapse within one trial.
	cacheClockSpeed = 100
)

func (t archiveTrial) setup() cacheSetup {
	return cacheSetup{
		Bound: [...]int64{ampleBound, ampleBound, 400 << 10, ampleBound, 64 << 10}[t.seed%5], Slots: 1 + int(t.seed/2%2), Workers: [7]int{3: 2}[t.seed%7],
		BatchRows: [...]int64{0, 0, 64, 7}[t.seed/3%4], Results: t.seed%11 >= 9, Copies: t.seed%13 >= 10,
	}
}

// visit describes the queries that a separate process runs against the shared cache folder, and the configuration for them.
type visit struct {
	cacheSetup
	Root    string // of the local files
	Cache   cacheFolder
	Rules   string
	Queries []life.Query
	Writing bool // fault points count only while the process has an unfinished entry
}

// cacheSite is the environment of a cache test: the files of a log archive, and three engines that share one warehouse.
type cacheSite struct {
	order
	visit
	dir     string
	s3      *s3test.Server
	plain   *world // has no cache
	cached  *world
	owner   *world // shares the cache and knows no rules, so it may change all tables
	policy  atomic.Pointer[privileges.Policy]
	settled time.Time // when the last change of a file has settled
	counts  map[string]int
	excess  atomic.Pointer[error] // of the cache over its bound, seen while tasks ran
}

// engine opens an engine with the configuration of v. It calls change last, to adjust the engine's settings.
func (v visit) engine(out *fence, o order, policy func() *privileges.Policy, change func(*settings)) (*world, error) {
	dir := filepath.Dir(o.Warehouse)
	s := settings{warehouse: o.Warehouse, stores: o.stores(out.machine(dir)), memory: 64 << 20, batchRows: v.BatchRows, splitSize: 32 << 20}
	s.cache = func() *diskcache.Cache {
		start := time.Now()
		return diskcache.NewDefault(string(v.Cache), v.Bound, func() time.Time {
			if s.fault != nil { // the cache has no fault points, but it reads its clock at each change of the folder
				s.fault(0, "cache.clock")
			}
			return start.Add(cacheClockSpeed * time.Since(start))
		})
	}
	s.configure = func(cfg *coord.Config) {
		cfg.Rights = policy
		if s.workers == 0 {
			cfg.Members = member.Fixed{{Name: "here", Slots: v.Slots}}
		}
		if v.Results && s.cache != nil {
			cfg.ResultCacheBytes = 0
		}
	}
	change(&s)
	if v.Copies && s.cache != nil {
		s.stores["s3"] = s3.New(s3.Config{Endpoint: o.S3, Anonymous: true, Cache: s.cache()}, out.machine(dir))
	}
	return newWorld(out, dir, s)
}

func policyOf(text string) (*privileges.Policy, error) {
	rules, err := privileges.ParseRules([]byte(text))
	return &privileges.Policy{Rules: rules, Admins: []string{life.Admin}}, err
}

// carryOut runs the queries in this process, and prints the outcome of the last one.
func (v visit) carryOut(out *fence, o order, fault func(point string) error) error {
	policy, err := policyOf(v.Rules)
	if err != nil {
		return err
	}
	left, err := v.Cache.drafts()
	if err != nil {
		return err
	}
	w, err := v.engine(out, o, func() *privileges.Policy { return policy }, func(s *settings) {
		s.fault = func(_ int, point string) error {
			if v.Writing {
				if writes, err := v.Cache.hasDraftBesides(left); !writes {
					return err
				}
			}
			return fault(point)
		}
	})
	if err != nil {
		return err
	}
	defer w.close()
	var last outcome
	for _, q := range v.Queries {
		if last, err = w.outcome(q, v.Root); err != nil {
			return err
		}
	}
	return json.NewEncoder(os.Stdout).Encode(last)
}

// newCacheSite creates the test environment for t. The caller must close the returned site, even if err is not nil.
func newCacheSite(t archiveTrial) (s *cacheSite, err error) {
	s = &cacheSite{dir: t.dir, s3: s3test.New(), counts: map[string]int{}}
	s.order = order{Warehouse: filepath.Join(t.dir, "warehouse"), S3: s.s3.URL}
	s.visit = visit{cacheSetup: t.setup(), Root: filepath.Join(t.dir, "files"), Cache: cacheFolder(filepath.Join(t.dir, "cache"))}
	if t.stale {
		s.cacheSetup = cacheSetup{Bound: ampleBound, Slots: 1}
	}
	if err := s.setRules(`{"tables": []}`); err != nil {
		return s, err
	}
	hideVersions := func(c *settings) {
		if t.stale {
			c.stores[""], c.stores["s3"] = unversioned{local.New(t.out.machine(t.dir))}, unversioned{c.stores["s3"]}
		}
	}
	var errs [3]error
	s.plain, errs[0] = s.engine(t.out, s.order, s.policy.Load, func(c *settings) { c.cache = nil; hideVersions(c) })
	s.cached, errs[1] = s.engine(t.out, s.order, s.policy.Load, func(c *settings) { c.workers, c.fault = s.Workers, s.watchBound; hideVersions(c) })
	s.owner, errs[2] = s.engine(t.out, s.order, nil, func(*settings) {})
	return s, errors.Join(errs[:]...)
}

func (s *cacheSite) close() error {
	for _, w := range []*world{s.plain, s.cached, s.owner} {
		if w != nil {
			w.close()
		}
	}
	s.s3.Close()
	return errors.Join(s.Cache.setMode(0o700), os.RemoveAll(s.dir))
}

func (s *cacheSite) setRules(text string) error {
	policy, err := policyOf(text)
	s.Rules = text
	s.policy.Store(policy)
	return err
}

// play performs a step, and counts it if it has succeeded.
func (s *cacheSite) play(step life.Step) (err error) {
	if step.Queries != nil || strings.HasPrefix(step.Text, "analyze") {
		time.Sleep(time.Until(s.settled))
	}
	switch step.Action {
	case life.Ask:
		err = s.ask(step.Queries[0])
	case life.Kill, life.KillWriter:
		err = s.kill(step)
	case life.Crowd:
		err = s.crowd(step.Queries)
	case life.Execute:
		if err = s.execute(step.Text); err != nil && diag.KindOf(err) != diag.Internal {
			return nil // a refusal, as of an INSERT from a damaged file
		}
	case life.SetRules:
		err = s.setRules(step.Text)
	case life.Replace, life.Rewrite, life.Rename, life.Remove, life.Age:
		err = s.changeFile(step)
	case life.Clear:
		_, err = diskcache.NewDefault(string(s.Cache), s.Bound, time.Now).Clear(strings.Fields(step.Text)...)
	default:
		err = s.Cache.damage(step)
	}
	if err != nil {
		return err
	}
	s.counts[step.Kind]++
	if s.Bound == ampleBound || step.Queries == nil {
		return nil
	}
	size, err := s.Cache.within(s.Bound, 0)
	s.count(boundReached, size >= s.Bound/2)
	if excess := s.excess.Load(); excess != nil {
		return *excess
	}
	return err
}

func (s *cacheSite) execute(statements string) error {
	owner := *s.owner
	owner.conn = owner.coord.Connect(life.Admin)
	return errors.Join(owner.do(s.resolve(statements)), owner.conn.Close(context.Background()))
}

// watchBound is a fault point hook. Whenever a task ends, it checks that the cache is within its size limit. It does so only if the limit is small.
func (s *cacheSite) watchBound(_ int, point string) error {
	if point == "task.commit" && s.Bound < ampleBound {
		if _, err := s.Cache.within(s.Bound, max(s.Slots, s.Workers)); err != nil {
			s.excess.Store(&err)
		}
	}
	return nil
}

func (s *cacheSite) count(name string, happened bool) {
	if happened {
		s.counts[name]++
	}
}

func (s *cacheSite) ask(q life.Query) error {
	got, err := s.cached.outcome(q, s.Root)
	if err != nil {
		return err
	}
	return s.check(q, got)
}

// check compares got with the outcome of running q on the engine without a cache.
func (s *cacheSite) check(q life.Query, got outcome) error {
	want, err := s.plain.outcome(q, s.Root)
	if err != nil {
		return err
	}
	if got.spared(want, q) || got.overruled(want) || got.raced(want, q, s.Slots > 1 || s.Workers > 0) {
		s.counts[undecided]++
		return nil
	}
	compared := got.Error == "" && got.comparable(want, q)
	s.count(hitStatistics, got.Skipped > want.Skipped)
	s.count(hitColumns, got.Cached > 0)
	s.count(hitFragments, got.Reused > 0)
	s.count(failedAlike, got.Error != "" && want.Error != "")
	s.count(findingsEqual, compared)
	s.count(findingsFromHit, compared && got.Cached+got.Reused > 0 && len(got.Findings) > 1)
	return got.differs(want, q)
}

// apart runs the queries of a step in a separate process, and returns the outcome of the last query. done is false if the process was killed.
func (s *cacheSite) apart(step life.Step) (got outcome, done bool, err error) {
	o, v := s.order, s.visit
	v.Queries, v.Writing, o.Visit, o.Kill = step.Queries, step.Action == life.KillWriter, &v, int(step.Choice)
	end, err := o.runApart()
	if end.refused {
		err = fmt.Errorf("another process has failed: %s", end.message)
	}
	if err != nil || !end.done {
		return got, false, err
	}
	return got, true, json.NewDecoder(strings.NewReader(end.message)).Decode(&got)
}

func (s *cacheSite) kill(step life.Step) error {
	before, err := s.Cache.drafts()
	if err != nil {
		return err
	}
	got, done, err := s.apart(step)
	if done && err == nil {
		err = s.check(step.Queries[0], got)
	}
	left, unlisted := s.Cache.hasDraftBesides(before)
	s.count(killedWriting, left)
	if err := errors.Join(err, unlisted); err != nil {
		return err
	}
	return s.ask(step.Queries[0])
}

func (s *cacheSite) crowd(queries []life.Query) error {
	got := make([]outcome, len(queries))
	var processes errgroup.Group
	for i, q := range queries {
		processes.Go(func() (err error) {
			var done bool
			if got[i], done, err = s.apart(life.Step{Queries: []life.Query{q, q}}); err == nil && !done {
				err = fmt.Errorf("a process has died: %s", q)
			}
			return err
		})
	}
	err := processes.Wait()
	for i := 0; err == nil && i < len(queries); i++ {
		err = s.check(queries[i], got[i])
	}
	return err
}
