// Package glue implements metastore.Service for the AWS Glue Data Catalog.
//
// Glue copies the data model of the Hive metastore, so its definitions are converted to Hive's (convert.go). This package handles the differences:
// pagination, per-call limits and per-partition errors.
package glue

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog/metastore"
	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/hmspb"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// Scheme is the prefix of a Glue catalog's address.
const Scheme = "glue://"

// The maximum numbers of partitions that Glue handles in one call.
const (
	listPage   = 1000 // of a list
	createPage = 100
	deletePage = 25
)

const (
	// segments is how many parts of a long list of partitions are read concurrently.
	segments = 8
	// stall is how long Glue may take to start responding.
	stall = 30 * time.Second
	// briefThrottling is how long a call may be throttled before Throttled reports it.
	briefThrottling = 5 * time.Second
)

// Service is a client for an AWS Glue Data Catalog. It implements metastore.Service.
type Service struct {
	calls   *awsclient.Service
	account *string // whose catalog it is; nil: that of the credentials

	throttled sync.Map // the results of Throttled, by database
}

// New returns a client for the catalog at address, which is glue://REGION, or glue://ACCOUNT@REGION for another account's catalog. The region may be
// omitted if it is set in the environment or in the shared AWS configuration files. The endpoint is also read from those sources. New sends no request.
func New(address string, m *sys.Machine) (*Service, error) {
	account, region, err := parse(address)
	if err != nil {
		return nil, err
	}
	s := &Service{}
	if account != "" {
		s.account = &account
	}
	s.calls, err = awsclient.NewService(awsclient.API{Name: "Glue", Target: "AWSGlue"}, awsclient.Config{Region: region, Stall: stall}, m)
	if err != nil {
		return nil, err
	}
	return s, nil
}

// Address returns the address of the catalog, always with its region.
func (s *Service) Address() string {
	if s.account != nil {
		return Scheme + *s.account + "@" + s.calls.Region()
	}
	return Scheme + s.calls.Region()
}

var (
	accountForm = lazyregexp.New(`^[0-9]{12}$`)
	regionForm  = lazyregexp.New(`^([a-z]+(-[a-z]+)+-[0-9]+)?$`)
)

func parse(address string) (account, region string, err error) {
	u, err := url.Parse(strings.TrimSuffix(address, "/"))
	if address == Scheme {
		return "", "", nil
	}
	if err == nil {
		account, region = u.User.Username(), u.Host
	}
	if err != nil || u.Path != "" || u.RawQuery != "" || !regionForm().MatchString(region) || u.User != nil && !accountForm().MatchString(u.User.String()) {
		return "", "", diag.Errorf(diag.Config, "%q is not the address of a Glue Data Catalog", redact.Text(address)).
			WithHint("write %sREGION; for another AWS account, put its 12-digit ID and @ before the region", Scheme)
	}
	return account, region, nil
}

// call invokes a Glue operation. subject describes the affected object in error messages. If again is set, the operation is idempotent and may be
// retried.
func (s *Service) call(ctx context.Context, operation, subject string, again bool, in request) (response, error) {
	var out response
	err := s.invoke(ctx, operation, subject, again, in, &out)
	return out, err
}

// invoke is like call, but decodes the response into out.
func (s *Service) invoke(ctx context.Context, operation, subject string, again bool, in request, out any) error {
	in.CatalogId = s.account
	if operation == "GetTable" || operation == "GetTables" {
		defer s.throttled.Delete(in.DatabaseName)
		ctx = awsclient.OnThrottled(ctx, func(err error, elapsed time.Duration) {
			if elapsed >= briefThrottling {
				s.throttled.Store(in.DatabaseName, err)
			}
		})
	}
	err := s.calls.Call(ctx, operation, subject, again, in, out)
	var d *diag.Error
	if !errors.As(err, &d) {
		return err
	}
	switch awsclient.Code(err) {
	case "EntityNotFoundException":
		return fmt.Errorf("%w: %s", metastore.ErrNone, subject)
	case "AccessDeniedException":
		return d.WithHint("the AWS credentials need this permission in IAM, and in Lake Formation if that is used")
	case "AlreadyExistsException":
		d.Kind = diag.Exists
	case "InvalidInputException", "ValidationException", "OperationNotSupportedException":
		d.Kind = diag.Unsupported
	case "ConcurrentModificationException", "VersionMismatchException":
		d.Kind = diag.Conflict
	case "ResourceNumberLimitExceededException":
		d.Kind = diag.Limit
	}
	return d
}

// Throttled implements metastore.Retrier.
func (s *Service) Throttled(db string) error {
	if err, ok := s.throttled.Load(db); ok {
		return err.(error)
	}
	return nil
}

// list invokes a paginated operation and passes each page to add.
func (s *Service) list(ctx context.Context, operation, subject string, in request, add func(response)) error {
	for {
		out, err := s.call(ctx, operation, subject, true, in)
		if err != nil {
			return err
		}
		add(out)
		if out.NextToken == "" {
			return nil
		}
		if out.NextToken == in.NextToken {
			return diag.Errorf(diag.Protocol, "the Glue catalog keeps returning the same page of %s", subject)
		}
		in.NextToken = out.NextToken
	}
}

// of returns a request in which the database name and the table name of t are set.
func of(t *hmspb.Table) request {
	return request{DatabaseName: t.DbName, TableName: t.TableName}
}

// Databases implements metastore.Service.
func (s *Service) Databases(ctx context.Context) ([]*hmspb.Database, error) {
	var out []*hmspb.Database
	err := s.list(ctx, "GetDatabases", "the list of databases", request{}, func(page response) {
		for _, db := range page.DatabaseList {
			out = append(out, fromDatabase(db))
		}
	})
	return out, err
}

// TableNames implements metastore.Service.
func (s *Service) TableNames(ctx context.Context, db string) ([]string, error) {
	var names []string
	in := request{DatabaseName: db, AttributesToGet: []string{"NAME"}}
	err := s.list(ctx, "GetTables", "the tables of "+db, in, func(page response) {
		for _, t := range page.TableList {
			names = append(names, t.Name)
		}
	})
	return names, err
}

// Tables implements metastore.Service. Glue cannot select tables by a list of names, so it returns all of them.
func (s *Service) Tables(ctx context.Context, db string, _ []string) ([]*hmspb.Table, error) {
	var out []*hmspb.Table
	err := s.list(ctx, "GetTables", "the tables of "+db, request{DatabaseName: db}, func(page response) {
		for _, t := range page.TableList {
			out = append(out, fromTable(&t, db, t.Name))
		}
	})
	return out, err
}

// Table implements metastore.Service.
func (s *Service) Table(ctx context.Context, db, name string) (*hmspb.Table, error) {
	out, err := s.call(ctx, "GetTable", "table "+db+"."+name, true, request{DatabaseName: db, Name: name})
	if err != nil {
		return nil, err
	}
	if out.Table == nil {
		return nil, diag.Errorf(diag.Protocol, "the response of Glue contains no definition of %s.%s", db, name)
	}
	if to := out.Table.TargetTable; to != nil && out.Table.StorageDescriptor == nil {
		return nil, diag.Errorf(diag.Denied, "%s.%s is a link to %s.%s of account %s, which the AWS credentials may not read", db, name, to.DatabaseName, to.Name, to.CatalogId).
			WithHint("Lake Formation has to grant DESCRIBE and SELECT on the table itself too")
	}
	return fromTable(out.Table, db, name), nil
}

// PartitionNames implements metastore.Service. A list that is longer than a page is read in parallel segments.
func (s *Service) PartitionNames(ctx context.Context, t *hmspb.Table) ([]string, error) {
	in, subject := of(t), "the partitions of "+t.DbName+"."+t.TableName
	in.ExcludeColumnSchema, in.MaxResults = true, listPage
	namesIn := func(page response) []string {
		names := make([]string, len(page.Partitions))
		for i, p := range page.Partitions {
			names[i] = nameOf(t, p.Values)
		}
		return names
	}
	first, err := s.call(ctx, "GetPartitions", subject, true, in)
	if err != nil || first.NextToken == "" {
		return namesIn(first), err
	}
	parts := make([][]string, segments)
	g, ctx := errgroup.WithContext(ctx)
	for i := range segments {
		part := in
		part.Segment = &segment{i, segments}
		g.Go(func() error {
			return s.list(ctx, "GetPartitions", subject, part, func(page response) { parts[i] = append(parts[i], namesIn(page)...) })
		})
	}
	err = g.Wait()
	return slices.Concat(parts...), err
}

// Partitions implements metastore.Service.
func (s *Service) Partitions(ctx context.Context, t *hmspb.Table, names []string) ([]*hmspb.Partition, error) {
	found, err := getPartitions[partition](ctx, s, t, names)
	var out []*hmspb.Partition
	for _, p := range found {
		out = append(out, fromPartition(t, &p))
	}
	return out, err
}

// getPartitions fetches the named partitions, and decodes each as a P.
func getPartitions[P any](ctx context.Context, s *Service, t *hmspb.Table, names []string) ([]P, error) {
	var out []P
	in, subject := of(t), "partitions of "+t.DbName+"."+t.TableName
	for in.PartitionsToGet = valuesOf(names); len(in.PartitionsToGet) > 0; {
		err := s.calls.Insist(ctx, subject, func() (int, error) {
			var page struct {
				Partitions      []P
				UnprocessedKeys []values
			}
			if err := s.invoke(ctx, "BatchGetPartition", subject, true, in, &page); err != nil {
				return 0, err
			}
			if len(page.UnprocessedKeys) >= len(in.PartitionsToGet) {
				return len(in.PartitionsToGet), nil
			}
			out = append(out, page.Partitions...)
			in.PartitionsToGet = page.UnprocessedKeys // a response has limited room, so the rest can be requested without a delay
			return 0, nil
		})
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}
