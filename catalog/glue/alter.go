package glue

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// AlterTable implements metastore.Service. Glue rejects the update if the table has a newer version.
func (s *Service) AlterTable(ctx context.Context, db, name string, edit func(*hmspb.Table) error) error {
	subject := "table " + db + "." + name
	var out struct{ Table stored[table] }
	if err := s.invoke(ctx, "GetTable", subject, true, request{DatabaseName: db, Name: name}, &out); err != nil {
		return err
	}
	if err := alterable(subject, out.Table.all); err != nil {
		return err
	}
	t := fromTable(&out.Table.known, db, name)
	keepColumns(t.PartitionKeys, out.Table.all["PartitionKeys"])
	keepStorage(t.Sd, out.Table.all)
	input, err := edited(out.Table.all, func() any { return toTable(t) }, func() error { return edit(t) })
	if err != nil {
		return err
	}
	if t.DbName != db || t.TableName != name {
		return diag.Errorf(diag.Unsupported, "cannot rename %s.%s: Glue does not support RENAME TO", db, name).
			WithHint("create it under the new name, and drop the old one")
	}
	in := request{DatabaseName: db, TableInput: input, VersionId: out.Table.known.VersionId}
	_, err = s.call(ctx, "UpdateTable", subject, false, in)
	return err
}

// AlterDatabase implements metastore.Service.
func (s *Service) AlterDatabase(ctx context.Context, name string, edit func(*hmspb.Database) error) error {
	subject := "database " + name
	var out struct{ Database stored[database] }
	if err := s.invoke(ctx, "GetDatabase", subject, true, request{Name: name}, &out); err != nil {
		return err
	}
	if err := alterable(subject, out.Database.all); err != nil {
		return err
	}
	db := fromDatabase(out.Database.known)
	input, err := edited(out.Database.all, func() any { return toDatabase(db) }, func() error { return edit(db) })
	if err != nil {
		return err
	}
	if db.OwnerName != nil {
		return diag.Errorf(diag.Unsupported, "cannot set the owner of %s: databases in Glue have none", subject)
	}
	_, err = s.call(ctx, "UpdateDatabase", subject, false, request{Name: name, DatabaseInput: input})
	return err
}

// alterable returns an error if the true definition of a table or database is elsewhere.
func alterable(subject string, definition object) error {
	has := func(member string) bool { return definition[member] != nil && string(definition[member]) != "null" }
	var what string
	switch {
	case len(definition) == 0:
		return diag.Errorf(diag.Protocol, "the response of Glue contains no definition of %s", subject)
	case has("TargetTable"), has("TargetDatabase"):
		what = "a resource link"
	case has("FederatedTable"), has("FederatedDatabase"):
		what = "part of a federated catalog"
	case has("ViewDefinition"):
		what = "a multi-dialect view of Lake Formation"
	default:
		return nil
	}
	return diag.Errorf(diag.Unsupported, "cannot alter %s: it is %s", subject, what).
		WithHint("alter it where it was created")
}

// AlterPartitions implements metastore.Service.
func (s *Service) AlterPartitions(
	ctx context.Context, t *hmspb.Table, names []string, edit func(*hmspb.Partition) error,
) error {
	for page := range slices.Chunk(names, createPage) {
		found, err := getPartitions[stored[partition]](ctx, s, t, page)
		if err != nil {
			return err
		}
		var updates []partitionUpdate
		for _, f := range found {
			p := fromPartition(t, &f.known)
			keepStorage(p.Sd, f.all)
			input, err := edited(f.all, func() any { return toPartition(p) }, func() error { return edit(p) })
			if err != nil {
				return err
			}
			update := partitionUpdate{PartitionValueList: f.known.Values, PartitionInput: input}
			if slices.Equal(p.Values, f.known.Values) {
				updates = append(updates, update)
			} else if err := s.renamePartition(ctx, t, update, p.Values); err != nil {
				return err
			}
		}
		if err := s.updatePartitions(ctx, t, updates); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) updatePartitions(ctx context.Context, t *hmspb.Table, updates []partitionUpdate) error {
	if len(updates) == 0 {
		return nil
	}
	in, subject := of(t), "partitions of "+t.DbName+"."+t.TableName
	in.Entries = updates
	return s.calls.Insist(ctx, subject, func() (int, error) {
		out, err := s.call(ctx, "BatchUpdatePartition", subject, false, in)
		if err != nil {
			return 0, err
		}
		deferred := map[string]bool{}
		for _, e := range out.Errors {
			name, code := nameOf(t, e.PartitionValueList), e.ErrorDetail.ErrorCode
			if e.class() == awsclient.Throttled {
				deferred[name] = true
				continue
			}
			kind := diag.Unsupported
			if code == "EntityNotFoundException" || code == "ConcurrentModificationException" {
				kind = diag.Conflict
			}
			return 0, diag.Errorf(kind, "%s: %s: %s: %s", subject, name, code, e.ErrorDetail.ErrorMessage)
		}
		done := func(u partitionUpdate) bool { return !deferred[nameOf(t, u.PartitionValueList)] }
		in.Entries = slices.DeleteFunc(in.Entries, done)
		return len(in.Entries), nil
	})
}

// renamePartition creates the partition anew and then deletes the old one, because Glue cannot update its values.
func (s *Service) renamePartition(ctx context.Context, t *hmspb.Table, u partitionUpdate, to []string) error {
	oldName, newName, table := nameOf(t, u.PartitionValueList), nameOf(t, to), t.DbName+"."+t.TableName
	in := of(t)
	in.PartitionInput = u.PartitionInput
	if _, err := s.call(ctx, "CreatePartition", "partition "+newName+" of "+table, false, in); err != nil {
		return err
	}
	err := s.DropPartitions(ctx, t, []string{oldName})
	if err == nil {
		return nil
	}
	if diag.KindOf(err) == diag.Denied { // only then is it certain that the old one is still there
		lost := s.DropPartitions(ctx, t, []string{newName})
		if lost == nil {
			return err
		}
		err = errors.Join(err, lost)
	}
	return diag.Errorf(diag.KindOf(err), "%s may now have both %s and %s: %w", table, oldName, newName, err).
		WithHint("delete partition %s in Glue, or its rows are read twice", oldName)
}

// keepStorage calls keepColumns for the data columns of a table or partition.
func keepStorage(sd *hmspb.StorageDescriptor, definition object) {
	if sd != nil {
		keepColumns(sd.Cols, objectOf(definition["StorageDescriptor"])["Columns"])
	}
}

// keepColumns attaches to each column its stored JSON, which then follows the column if it is moved or renamed.
func keepColumns(columns []*hmspb.FieldSchema, list json.RawMessage) {
	var texts []json.RawMessage
	if json.Unmarshal(list, &texts) != nil || len(texts) != len(columns) { // the definition has none of its own
		return
	}
	for i, text := range texts {
		columns[i].Unknown = text
	}
}
