package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/cluster/warehouse/backup"
	"github.com/winnowdb/winnow/cmd/winnow-torture/model"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
)

const sharedBucket = "s3://b"

// The server processes that each warehouse has for the whole duration of a history.
const (
	mainProcess = iota
	heldProcess
	slowProcess
	processes
)

// site holds the warehouses of a history and the folder that they share.
type site struct {
	out     *fence
	dir     string
	s3      *s3test.Server // nil: the shared folder is on disk
	without defence
	day     int
	servers [model.Warehouses][processes]*server // each is opened when it is first needed
}

func (s *site) close() error {
	if s.s3 != nil {
		s.s3.Close()
	}
	return os.RemoveAll(s.dir)
}

func (s *site) folder(warehouse int) string {
	return filepath.Join(s.dir, fmt.Sprint("warehouse", warehouse))
}

func (s *site) shared() string {
	if s.s3 != nil {
		return sharedBucket
	}
	return filepath.Join(s.dir, "shared")
}

func (s *site) order(warehouse int) order {
	o := order{Warehouse: s.folder(warehouse), Without: s.without}
	if s.s3 != nil {
		o.S3 = s.s3.URL
	}
	return o
}

func (s *site) server(warehouse, process int) (_ *server, err error) {
	srv := &s.servers[warehouse][process]
	if *srv == nil {
		*srv, err = newServer(s.out, s.order(warehouse), nil)
	}
	return *srv, err
}

// job returns step with its path placeholders replaced by real paths.
func (s *site) job(step *model.Step) (*job, error) {
	resolved := *step
	resolved.Text, resolved.Path = strings.ReplaceAll(step.Text, model.SharedRoot, s.shared()), s.shared()+"/"+step.Path
	for _, name := range model.Tables() {
		if !strings.Contains(step.Text, model.FolderOf(name)) {
			continue
		}
		srv, err := s.server(step.Warehouse, mainProcess)
		if err != nil {
			return nil, err
		}
		snap, err := srv.store.Load(context.Background())
		if err != nil {
			return nil, err
		}
		database, table, _ := strings.Cut(model.Qualified(name), ".")
		folder := s.shared() + "/nowhere" // the step must then fail for another reason
		if t := snap.Table(database, table); t != nil {
			folder = t.Location
		}
		resolved.Text = strings.ReplaceAll(resolved.Text, model.FolderOf(name), folder)
	}
	var err error
	if strings.Contains(step.Text, model.EntryMark) {
		resolved.Text, err = s.withEntry(step)
	}
	return &job{&resolved, s.day, step.Number()}, err
}

// withEntry returns the text of a step with the name of its entry in the trash. If the entry is gone, the placeholder
// stays, and the step must fail.
func (s *site) withEntry(step *model.Step) (string, error) {
	srv, err := s.server(step.Warehouse, mainProcess)
	if err != nil {
		return "", err
	}
	entries, err := srv.store.Discarded(context.Background())
	text := step.Text
	for _, d := range entries {
		if d.Removal != nil {
			text = strings.ReplaceAll(text, fmt.Sprint(model.EntryMark, stepAt(d.When), "'"), catalog.EntryID(d.Write)+"'")
		}
	}
	return text, err
}

// run performs a step without a fault. refusal is the error that winnow returned.
func (s *site) run(step *model.Step) (refusal, err error) {
	saved, current := filepath.Join(s.dir, "saved.db"), filepath.Join(s.folder(model.First), store.File)
	switch step.Command {
	case model.PutFile:
		return nil, s.putFile(step.Path, step.Text)
	case model.NextDay:
		s.day++
		return nil, nil
	case model.Copy:
		if err := s.remove(model.Second); err != nil {
			return nil, err
		}
		return nil, os.CopyFS(s.folder(model.Second), os.DirFS(s.folder(model.First))) // it keeps no modification times
	case model.Restore:
		return s.restore(step)
	case model.SaveCatalog:
		return nil, copyFile(current, saved)
	case model.PutBack:
		clear(s.servers[model.First][:])
		return nil, copyFile(saved, current)
	}
	srv, err := s.server(step.Warehouse, mainProcess)
	if err != nil {
		return nil, err
	}
	j, err := s.job(step)
	if err != nil {
		return nil, err
	}
	return srv.run(j), nil
}

// restore restores a backup into a temporary folder, and then replaces the step's warehouse with that folder.
func (s *site) restore(step *model.Step) (refusal, err error) {
	srv, err := s.server(model.Observer, mainProcess)
	if err != nil {
		return nil, err
	}
	beside := filepath.Join(s.dir, "restored")
	if _, refusal := backup.Restore(context.Background(), srv.set, srv.machine, s.shared()+"/"+step.Path, beside); refusal != nil {
		return refusal, nil
	}
	return nil, errors.Join(s.remove(step.Warehouse), os.Rename(beside, s.folder(step.Warehouse)))
}

// remove stops the servers of a warehouse and deletes its folder.
func (s *site) remove(warehouse int) error {
	clear(s.servers[warehouse][:])
	return os.RemoveAll(s.folder(warehouse))
}

func copyFile(from, to string) error {
	b, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, b, 0o666)
}

func (s *site) putFile(path, text string) error {
	if s.s3 != nil {
		s.s3.Put(path, []byte(text))
		return nil
	}
	file := filepath.Join(s.shared(), path)
	return errors.Join(os.MkdirAll(filepath.Dir(file), 0o777), os.WriteFile(file, []byte(text), 0o666))
}

// held is work that is paused at a fault point.
type held struct {
	counts                func(point string) bool
	left                  atomic.Int64 // calls of the points that count, until it waits
	reached, resume, done chan struct{}
	err                   error // of the work, when it is done
}

// hold starts work on srv, and returns when the work has finished or has reached its nth fault point. The function counts selects which fault points are
// counted. After the nth one, all fault points block.
func hold(srv *server, n int, counts func(point string) bool, work func() error) *held {
	h := &held{counts: counts, reached: make(chan struct{}), resume: make(chan struct{}), done: make(chan struct{})}
	h.left.Store(int64(n))
	srv.held.Store(h)
	go func() { // ends after finish
		defer close(h.done)
		h.err = work()
	}()
	select {
	case <-h.reached:
	case <-h.done:
	}
	return h
}

func (h *held) pass(point string) {
	if h.counts(point) && h.left.Add(-1) == 0 {
		close(h.reached)
	}
	if h.left.Load() <= 0 {
		<-h.resume
	}
}

// finish resumes the work and returns its error.
func (h *held) finish() error {
	close(h.resume)
	<-h.done
	return h.err
}
