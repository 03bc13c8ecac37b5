package metastore

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

const (
	// partitionsPage is how many partitions are read or removed by one call.
	partitionsPage = 1000
	// placeAge is how long the location and format of a partition are cached.
	placeAge = 10 * time.Minute
	// inFolder is the place of a partition in its default folder.
	inFolder = "/"
)

// partitions caches the partitions of a table. All partition values are fetched in one call and pruned locally, so any condition can be used. Locations
// and formats are fetched in pages: first for the partitions that a query needs, then for the rest in the background.
type partitions struct {
	of   *definition
	keys arrow.Record   // values as text, a row for each partition, in the order of catalog.Registry
	odd  map[int]string // names that differ from those that winnow gives, by row

	filling sync.Once   // for fill
	doubted atomic.Bool // the next list must not reuse the cached places

	mu     sync.Mutex
	places []string        // "": not read yet; inFolder, else a location
	read   []time.Time     // when places were read
	own    map[int]foreign // definitions that differ from the table's, by row

	editing sync.Mutex
	edits   map[string]*hmspb.Partition // what this process has added since, by name; nil: it was dropped
	edited  *partitions                 // the list with the edits; nil: not built yet
}

// foreign is the format and column list of a partition that does not use those of its table.
type foreign struct {
	own     catalog.Own
	refused error // why it cannot be read
}

// Partitions implements catalog.Source.
func (s *Source) Partitions(ctx context.Context, t *catalog.Table, prune catalog.Pruner) (arrow.Record, int, error) {
	if t.Catalog != Catalog {
		return s.Warehouse.Partitions(ctx, t, prune)
	}
	if found, ok, err := s.selected(ctx, t); ok || err != nil {
		return catalog.PartitionRecord(t, found), -1, err
	}
	p, err := s.partitions(ctx, t)
	if err != nil {
		return nil, 0, err
	}
	rows, err := p.pruned(ctx, prune)
	if err != nil {
		return nil, 0, err
	}
	found, err := s.specs(ctx, p, rows, t.AskedNames)
	if err != nil {
		return nil, 0, err
	}
	return catalog.PartitionRecord(t, found), int(p.keys.NumRows()), nil
}

// selected asks the metastore for only the partitions that satisfy a query's conditions. It returns false if the full partition list is cached or the
// service cannot filter. The full list is read in the background for the next query.
func (s *Source) selected(ctx context.Context, t *catalog.Table) ([]catalog.PartitionSpec, bool, error) {
	by, can := s.service.(Selector)
	kept := s.table(t.Database, t.Name)
	if !can || len(t.Asked) == 0 || kept.partitions.ready(ctx, s.cfg.Machine.Now) {
		return nil, false, nil
	}
	d, err := s.whole(ctx, t.Database, t.Name)
	if err != nil || d.Changed != t.Changed {
		return nil, false, nil // fetching the full list reports the right error
	}
	found, ok, err := by.Select(ctx, d.there, t.Asked)
	if _, _, old := kept.partitions.last(s.cfg.Machine.Now); err != nil && old {
		return nil, false, nil // better than none
	}
	if err != nil || !ok {
		return nil, false, err
	}
	background := catalog.WithHorizon(context.WithoutCancel(ctx), time.Time{}) // or each statement would list them all
	go s.partitions(background, t)                                             // it ends with its calls; whoever needs the list gets the error
	specs, err := d.specsOf(found, s.cfg.Check)
	return specs, err == nil, nil // the full list reports the error again if the query needs that partition
}

// specsOf converts the partitions in a metastore response and sorts them.
func (d *definition) specsOf(found []*hmspb.Partition, check func(*catalog.Table) error) ([]catalog.PartitionSpec, error) {
	specs := make([]catalog.PartitionSpec, len(found))
	for i, f := range found {
		values, at, err := d.placeOf(f, check)
		if err == nil && at.own != nil && at.own.refused != nil {
			err = fmt.Errorf("partition %s of %s: %w", d.PartitionName(values), d.FullName(), at.own.refused)
		}
		if err != nil {
			return nil, err
		}
		specs[i] = d.specAt(values, at)
	}
	return catalog.NewRegistry(specs).Parts(), nil
}

func (d *definition) specAt(values []catalog.Value, at place) catalog.PartitionSpec {
	spec := catalog.PartitionSpec{Values: values, Location: at.location}
	if at.location == inFolder {
		spec.Location = d.PartitionLocation(values)
	}
	if at.own != nil {
		spec.Own = at.own.own
	}
	return spec
}

// Partition implements catalog.Source.
func (s *Source) Partition(ctx context.Context, t *catalog.Table, values []catalog.Value) (*catalog.PartitionSpec, error) {
	if t.Catalog != Catalog {
		return s.Warehouse.Partition(ctx, t, values)
	}
	p, err := s.partitions(ctx, t)
	if err != nil {
		return nil, err
	}
	row, ok := p.find(values)
	if !ok {
		return nil, nil
	}
	found, err := s.specs(ctx, p, []int{row}, t.AskedNames)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return &found[0], nil
}

// partitions returns the list of t's partitions.
func (s *Source) partitions(ctx context.Context, t *catalog.Table) (*partitions, error) {
	kept := s.table(t.Database, t.Name)
	read := func(ctx context.Context) (*partitions, error) {
		d, err := s.whole(ctx, t.Database, t.Name)
		if err != nil {
			return nil, err
		}
		old, _, _ := kept.partitions.last(s.cfg.Machine.Now)
		return s.readNames(ctx, d, old)
	}
	p, err := kept.partitions.get(ctx, s.cfg.Machine.Now, read)
	if err == nil && p.of.Changed < t.Changed {
		kept.partitions.change()
		p, err = kept.partitions.get(ctx, s.cfg.Machine.Now, read)
	}
	switch {
	case isNone(err):
		return nil, diag.Errorf(diag.Changed, "table %s is no longer in the metastore", t.FullName()).WithHint("it was dropped while the statement ran")
	case err != nil:
		return nil, err
	case p.of.Changed > t.Changed:
		return nil, catalog.ErrStale
	}
	p.filling.Do(func() { go s.fill(context.WithoutCancel(ctx), kept, p) }) // it ends when all places are known, or the metastore is unavailable
	return p.withEdits(s.cfg)
}

// readNames fetches the values of all partitions of a table. It reuses the partition locations and formats cached in old, which may be nil.
func (s *Source) readNames(ctx context.Context, d *definition, old *partitions) (*partitions, error) {
	names, err := s.service.PartitionNames(ctx, d.there)
	if err != nil {
		return nil, err
	}
	return newPartitions(d, names, old)
}

func newPartitions(d *definition, names []string, old *partitions) (*partitions, error) {
	specs := make([]catalog.PartitionSpec, len(names))
	for i, name := range names {
		specs[i].Values = make([]catalog.Value, 0, len(d.Partition))
		for part := range strings.SplitSeq(name, "/") {
			_, value, ok := strings.Cut(part, "=")
			if !ok {
				break
			}
			specs[i].Values = append(specs[i].Values, catalog.UnescapeValue(value))
		}
		if len(specs[i].Values) != len(d.Partition) {
			return nil, diag.Errorf(diag.Protocol, "the metastore returned the invalid partition name %q for %s", name, d.FullName())
		}
		specs[i].Location = name // for the sort
	}
	sorted := catalog.NewRegistry(specs).Parts()
	p := &partitions{of: d, odd: map[int]string{}, places: make([]string, len(names)), read: make([]time.Time, len(names)), own: map[int]foreign{}}
	for i, spec := range sorted {
		if spec.Location != d.PartitionName(spec.Values) {
			p.odd[i] = spec.Location
		}
	}
	p.keys = catalog.PartitionKeys(d.Table, sorted, len(d.Partition))
	if old != nil && old.of.Changed == d.Changed && !old.doubted.Load() {
		p.takePlaces(old)
	}
	return p, nil
}

// takePlaces copies the cached locations and formats from old to p, for the partitions that still exist. Both partition lists are sorted.
func (p *partitions) takePlaces(old *partitions) {
	old.mu.Lock()
	defer old.mu.Unlock()
	for i, j := 0, 0; i < len(p.places) && j < len(old.places); {
		switch c := catalog.CompareValues(p.values(i), old.values(j)); {
		case c < 0:
			i++
		case c > 0:
			j++
		case old.places[j] == "": // it was never read, or was dropped at that time and has been added again
			i, j = i+1, j+1
		default:
			p.places[i], p.read[i] = old.places[j], old.read[j]
			if f, ok := old.own[j]; ok {
				p.own[i] = f
			}
			i, j = i+1, j+1
		}
	}
}

// values returns the values of the partition in the given row. The strings share memory with p.keys.
func (p *partitions) values(row int) []catalog.Value {
	out := make([]catalog.Value, p.keys.NumCols())
	for i, c := range p.keys.Columns() {
		if c.IsNull(row) {
			out[i].Null = true
		} else {
			out[i].Text = c.(*array.String).Value(row)
		}
	}
	return out
}

// name returns the metastore's name for the partition in the given row.
func (p *partitions) name(row int) string {
	if name := p.odd[row]; name != "" {
		return name
	}
	return p.of.PartitionName(p.values(row))
}

// find returns the row of the partition with these values.
func (p *partitions) find(values []catalog.Value) (row int, ok bool) {
	return sort.Find(len(p.places), func(i int) int { return catalog.CompareValues(values, p.values(i)) })
}

// pruned returns the row numbers of the partitions that prune keeps. If prune is nil, it returns all row numbers.
func (p *partitions) pruned(ctx context.Context, prune catalog.Pruner) ([]int, error) {
	rows := make([]int, 0, len(p.places))
	var keep []bool
	if prune != nil && len(p.places) > 0 {
		var err error
		if keep, err = prune(ctx, p.keys); err != nil {
			return nil, err
		}
	}
	for i := range p.places {
		if keep == nil || keep[i] {
			rows = append(rows, i)
		}
	}
	return rows, nil
}

// specs returns the partitions in the given rows, with their locations and formats. It waits for locations and formats that have never been fetched, but
// waits only briefly for stale ones to be refreshed.
func (s *Source) specs(ctx context.Context, p *partitions, rows []int, onlyNames bool) ([]catalog.PartitionSpec, error) {
	missing, old := p.due(rows, s.cfg.Machine.Now(), catalog.Horizon(ctx))
	if err := s.readPlaces(ctx, p, missing); err != nil {
		return nil, err
	}
	if len(old) > 0 {
		done := make(chan struct{})
		go func() { // it ends with its calls
			defer close(done)
			s.readPlaces(context.WithoutCancel(ctx), p, old) // the old places stay if it fails
		}()
		select {
		case <-done:
		case <-time.After(patience):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	out := make([]catalog.PartitionSpec, 0, len(rows))
	for _, i := range rows {
		spec := catalog.PartitionSpec{Values: p.values(i), Location: p.places[i], Own: p.own[i].own}
		switch {
		case p.own[i].refused != nil && !onlyNames:
			return nil, fmt.Errorf("partition %s of %s: %w", p.of.PartitionName(spec.Values), p.of.FullName(), p.own[i].refused)
		case spec.Location == "": // dropped since the names were read
			continue
		case spec.Location == inFolder:
			spec.Location = p.of.PartitionLocation(spec.Values)
		}
		out = append(out, spec)
	}
	return out, nil
}

// due selects the rows whose location and format must be fetched. It returns two lists: rows that have not been fetched since horizon, and rows whose
// cached data is stale. Once a stale row has been returned, it is not returned again until minAge has passed.
func (p *partitions) due(rows []int, now, horizon time.Time) (missing, old []int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, i := range rows {
		switch {
		case p.read[i].IsZero() || p.read[i].Before(horizon):
			missing = append(missing, i)
		case now.Sub(p.read[i]) > placeAge:
			old = append(old, i)
			p.read[i] = now.Add(minAge - placeAge)
		}
	}
	return missing, old
}

// readPlaces fetches the locations and formats of the partitions in rows.
func (s *Source) readPlaces(ctx context.Context, p *partitions, rows []int) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(mostConnections / 2)
	for page := range slices.Chunk(rows, partitionsPage) {
		g.Go(func() error { return s.readPage(ctx, p, page) })
	}
	return g.Wait()
}

func (s *Source) readPage(ctx context.Context, p *partitions, rows []int) error {
	names := make([]string, len(rows))
	for i, row := range rows {
		names[i] = p.name(row)
	}
	begun := s.cfg.Machine.Now()
	found, err := s.service.Partitions(ctx, p.of.there, names)
	if isNone(err) {
		return diag.Errorf(diag.Changed, "table %s is no longer in the metastore", p.of.FullName()).WithHint("it was dropped while the statement ran")
	}
	if err != nil {
		return err
	}
	return p.keep(rows, found, begun, s.cfg.Check)
}

// place is the location and format of a partition.
type place struct {
	location string   // or inFolder
	own      *foreign // nil: as the table
}

// placeOf extracts the values, location and format of a partition from its metastore definition.
func (d *definition) placeOf(f *hmspb.Partition, check func(*catalog.Table) error) ([]catalog.Value, place, error) {
	if f == nil || len(f.Values) != len(d.Partition) {
		return nil, place{}, diag.Errorf(diag.Protocol, "the metastore's definition of a partition of %s is not complete", d.FullName())
	}
	values := valuesOf(f.Values)
	if f.Sd == nil || f.Sd.SerdeInfo == nil || f.Sd.GetLocation() == "" { // only queries that need this partition fail
		refused := diag.Errorf(diag.Config, "partition %s of %s has no location or no format in the metastore", d.PartitionName(values), d.FullName()).
			WithHint("drop the partition and add it again, or exclude it with a filter")
		return values, place{location: inFolder, own: &foreign{refused: refused}}, nil
	}
	to := place{location: fromLocation(f.Sd.GetLocation())}
	if to.location == d.PartitionLocation(values) {
		to.location = inFolder
	}
	var err error
	if to.own, err = d.ownOf(f.Sd, check); err != nil {
		err = fmt.Errorf("partition %s of %s: %w", d.PartitionName(values), d.FullName(), err)
	}
	return values, to, err
}

// keep caches the locations and formats that the metastore has returned for the partitions in rows. A partition that no longer exists gets no location.
func (p *partitions) keep(rows []int, found []*hmspb.Partition, at time.Time, check func(*catalog.Table) error) error {
	places := make(map[int]place, len(found))
	for _, f := range found {
		values, to, err := p.of.placeOf(f, check)
		if err != nil {
			return err
		}
		row, ok := p.find(values)
		if !ok {
			return diag.Errorf(diag.Protocol, "the metastore returned a partition of %s that was not requested: %s", p.of.FullName(), p.of.PartitionName(values))
		}
		places[row] = to
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, row := range rows {
		to := places[row]
		p.places[row], p.read[row] = to.location, at
		if to.own != nil {
			p.own[row] = *to.own
		} else {
			delete(p.own, row)
		}
	}
	return nil
}

// fill prefetches the partition locations and formats that no query has needed yet, so that the table stays readable while the metastore is down. After
// each call it pauses for as long as the call took.
func (s *Source) fill(ctx context.Context, of *table, p *partitions) {
	s.filling.Lock()
	defer s.filling.Unlock()
	rows := make([]int, len(p.places))
	for i := range rows {
		rows[i] = i
	}
	for page := range slices.Chunk(rows, partitionsPage) {
		if now, _, _ := of.partitions.last(s.cfg.Machine.Now); now != p && now != nil { // a newer list is filled
			return
		}
		missing, _ := p.due(page, time.Time{}, time.Time{})
		if len(missing) == 0 {
			continue
		}
		begun := time.Now()
		if err := s.readPage(ctx, p, missing); err != nil { // a query that needs them fetches them again and gets the error
			return
		}
		time.Sleep(time.Since(begun))
	}
}
