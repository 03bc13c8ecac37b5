// Package athena runs queries in AWS Athena.
//
// Read Engine first.
package athena

import (
	"context"
	"crypto/rand"
	"net/url"
	"strings"
	"time"

	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/connectors/remote"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// Scheme is the URL prefix of the address of an Athena workgroup.
const Scheme = "athena://"

// stall is how long Athena may take to begin a response.
const stall = 30 * time.Second

// Engine is a remote.Engine that runs queries in one Athena workgroup.
type Engine struct {
	calls     *awsclient.Service
	workgroup string
	output    string // folder in S3 for results; "": that of the workgroup
	catalog   string // data source; "": the Data Catalog of Glue
}

var (
	regionForm = lazyregexp.New(`^([a-z]+(-[a-z]+)+-[0-9]+)?$`)
	groupForm  = lazyregexp.New(`^[a-zA-Z0-9._-]{1,128}$`)
)

// New returns the Engine for the workgroup at an address such as athena://eu-central-1/primary?output=s3://bucket/results. The region may be omitted if
// it is set in the environment or in the shared AWS configuration files. The credentials and the endpoint also come from those sources. New sends no
// request.
func New(address string, m *sys.Machine) (*Engine, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme+"://" != Scheme || u.User != nil || !regionForm().MatchString(u.Host) {
		return nil, malformed(address)
	}
	e := &Engine{workgroup: strings.Trim(u.Path, "/")}
	if e.workgroup == "" {
		e.workgroup = "primary"
	}
	options, err := url.ParseQuery(u.RawQuery)
	if err != nil || !groupForm().MatchString(e.workgroup) {
		return nil, malformed(address)
	}
	for key, value := range options {
		switch key {
		case "output":
			e.output = value[0]
		case "catalog":
			e.catalog = value[0]
		default:
			return nil, malformed(address)
		}
	}
	if e.output != "" && !strings.HasPrefix(e.output, "s3://") {
		return nil, malformed(address)
	}
	e.calls, err = awsclient.NewService(awsclient.API{Name: "Athena", Target: "AmazonAthena"}, awsclient.Config{Region: u.Host, Stall: stall}, m)
	if err != nil {
		return nil, err
	}
	return e, nil
}

func malformed(address string) error {
	return diag.Errorf(diag.Config, "%q is not the address of an Athena workgroup", redact.Text(address)).
		WithHint("write %sREGION/WORKGROUP, and ?output=s3://BUCKET/FOLDER if the workgroup has no folder for results", Scheme)
}

// Name implements remote.Engine.
func (e *Engine) Name() string { return "athena" }

// Glue returns the address of the Glue Data Catalog in which queries look up tables, in the form that catalog.Table uses. It returns "" if queries use
// another data source.
func (e *Engine) Glue() string {
	if e.catalog != "" && !strings.EqualFold(e.catalog, "AwsDataCatalog") {
		return ""
	}
	return "glue://" + e.calls.Region()
}

// Billed implements remote.Engine.
func (e *Engine) Billed() bool { return true }

// request holds the input fields of all Athena operations.
type request struct {
	QueryString           string         `json:",omitempty"`
	ClientRequestToken    string         `json:",omitempty"`
	WorkGroup             string         `json:",omitempty"`
	QueryExecutionContext *source        `json:",omitempty"`
	ResultConfiguration   *configuration `json:",omitempty"`

	QueryExecutionId string `json:",omitempty"`
	NextToken        string `json:",omitempty"`
	MaxResults       int    `json:",omitempty"`
}

type source struct{ Catalog string }

type configuration struct{ OutputLocation string }

// Run implements remote.Engine.
func (e *Engine) Run(ctx context.Context, sql string) (remote.Answer, error) {
	// With this token Athena runs the statement once, however often it is sent.
	in := request{QueryString: sql, ClientRequestToken: rand.Text() + rand.Text(), WorkGroup: e.workgroup}
	if e.catalog != "" {
		in.QueryExecutionContext = &source{e.catalog}
	}
	if e.output != "" {
		in.ResultConfiguration = &configuration{e.output}
	}
	var out struct{ QueryExecutionId string }
	if err := e.calls.Call(ctx, "StartQueryExecution", "athena", true, in, &out); err != nil {
		return nil, err
	}
	if out.QueryExecutionId == "" {
		return nil, diag.Errorf(diag.Protocol, "athena accepted a statement but returned no query ID")
	}
	return &answer{e: e, id: out.QueryExecutionId}, nil
}
