package glue

import (
	"context"
	"errors"
	"slices"

	"github.com/winnowdb/winnow/catalog/metastore"
	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
	"github.com/winnowdb/winnow/proto/progress"
)

// CreateDatabase implements metastore.Service.
func (s *Service) CreateDatabase(ctx context.Context, db *hmspb.Database) error {
	_, err := s.call(ctx, "CreateDatabase", "database "+db.Name, false, request{DatabaseInput: toDatabase(db)})
	return err
}

// DropDatabase implements metastore.Service. Glue always drops a database together with its tables, so without cascade this method first checks that the
// database is empty.
func (s *Service) DropDatabase(ctx context.Context, name string, cascade bool) error {
	if !cascade {
		tables, err := s.TableNames(ctx, name)
		if err != nil {
			return err
		}
		if len(tables) > 0 {
			return diag.Errorf(diag.Denied, "cannot drop database %s: it is not empty (it contains %s)", name, tables[0]).WithHint("add CASCADE to drop its tables too")
		}
	}
	_, err := s.call(ctx, "DeleteDatabase", "database "+name, true, request{Name: name})
	return err
}

// CreateTable implements metastore.Service.
func (s *Service) CreateTable(ctx context.Context, t *hmspb.Table) error {
	_, err := s.call(ctx, "CreateTable", "table "+t.DbName+"."+t.TableName, false, request{DatabaseName: t.DbName, TableInput: toTable(t)})
	return err
}

// DropTable implements metastore.Service.
func (s *Service) DropTable(ctx context.Context, db, name string) error {
	_, err := s.call(ctx, "DeleteTable", "table "+db+"."+name, true, request{DatabaseName: db, Name: name})
	return err
}

// AddPartitions implements metastore.Service.
func (s *Service) AddPartitions(ctx context.Context, t *hmspb.Table, parts []*hmspb.Partition, ifNotExists bool) (added []*hmspb.Partition, err error) {
	for page := range slices.Chunk(parts, createPage) {
		err := s.calls.Insist(ctx, "partitions of "+t.DbName+"."+t.TableName, func() (int, error) {
			new, later, err := s.addPage(ctx, t, page, ifNotExists)
			progress.FromContext(ctx).PartitionsSent(len(page) - len(later))
			added, page = append(added, new...), later
			return len(later), err
		})
		if err != nil {
			return added, err
		}
	}
	return added, nil
}

// addPage adds one batch of partitions in a single call. It returns the partitions that were added and the partitions that Glue deferred, which must be
// retried. If the response is lost, it queries Glue to find out which partitions were created.
func (s *Service) addPage(ctx context.Context, t *hmspb.Table, page []*hmspb.Partition, ifNotExists bool) (added, later []*hmspb.Partition, err error) {
	in, subject := of(t), "partitions of "+t.DbName+"."+t.TableName
	for _, p := range page {
		in.PartitionInputList = append(in.PartitionInputList, toPartition(p))
	}
	out, err := s.call(ctx, "BatchCreatePartition", subject, false, in)
	if f := awsclient.Classify(err); f != nil && f.Class == awsclient.Broken {
		if made, lost := s.made(ctx, t, page); lost == nil && len(made) == len(page) {
			return made, nil, nil
		} else if lost == nil {
			return made, nil, err
		}
	}
	if err != nil {
		return nil, nil, err
	}
	for _, p := range page {
		i := slices.IndexFunc(out.Errors, func(e partitionError) bool { return slices.Equal(e.PartitionValues, p.Values) })
		if i < 0 {
			added = append(added, p)
			continue
		}
		if out.Errors[i].class() == awsclient.Throttled {
			later = append(later, p)
			continue
		}
		kind, detail := diag.Unsupported, out.Errors[i].ErrorDetail
		if detail.ErrorCode == "AlreadyExistsException" {
			if ifNotExists {
				continue
			}
			kind = diag.Exists
		}
		if err == nil { // keep the first error; the others are usually the same
			err = diag.Errorf(kind, "%s: %s: %s: %s", subject, nameOf(t, p.Values), detail.ErrorCode, detail.ErrorMessage)
		}
	}
	return added, later, err
}

// class classifies the error that Glue reported for one partition of a batch. The class determines how the error is handled.
func (e partitionError) class() awsclient.Class { return awsclient.ClassOf(0, e.ErrorDetail.ErrorCode) }

// made looks up the given partitions in Glue, and returns those that exist there with the expected location.
func (s *Service) made(ctx context.Context, t *hmspb.Table, page []*hmspb.Partition) ([]*hmspb.Partition, error) {
	names := make([]string, len(page))
	for i, p := range page {
		names[i] = nameOf(t, p.Values)
	}
	there, err := s.Partitions(ctx, t, names)
	return slices.DeleteFunc(slices.Clone(page), func(p *hmspb.Partition) bool {
		return !slices.ContainsFunc(there, func(q *hmspb.Partition) bool {
			return slices.Equal(p.Values, q.Values) && p.Sd.GetLocation() == q.Sd.GetLocation()
		})
	}), err
}

// DropPartitions implements metastore.Service.
func (s *Service) DropPartitions(ctx context.Context, t *hmspb.Table, names []string) error {
	in, subject := of(t), "partitions of "+t.DbName+"."+t.TableName
	for page := range slices.Chunk(valuesOf(names), deletePage) {
		in.PartitionsToDelete = page
		err := s.calls.Insist(ctx, subject, func() (int, error) {
			out, err := s.call(ctx, "BatchDeletePartition", subject, true, in)
			if err != nil && !errors.Is(err, metastore.ErrNone) {
				return 0, err
			}
			in.PartitionsToDelete = nil
			for _, e := range out.Errors {
				switch {
				case e.class() == awsclient.Throttled, e.class() == awsclient.Broken:
					in.PartitionsToDelete = append(in.PartitionsToDelete, values{e.PartitionValues})
				case e.ErrorDetail.ErrorCode != "EntityNotFoundException":
					return 0, diag.Errorf(diag.Denied, "%s: %s: %s: %s", subject, nameOf(t, e.PartitionValues), e.ErrorDetail.ErrorCode, e.ErrorDetail.ErrorMessage)
				}
			}
			return len(in.PartitionsToDelete), nil
		})
		if err != nil {
			return err
		}
		progress.FromContext(ctx).PartitionsSent(len(page))
	}
	return nil
}
