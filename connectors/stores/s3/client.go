package s3

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/connectors/stores/s3route"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
)

// connection holds an AWS SDK client for S3 and its configuration.
type connection struct {
	client    *s3.Client
	options   s3.Options // of client
	transport http.RoundTripper
	signer    *v4.Signer
	endpoint  string                 // "" is Amazon's own
	creds     *awsclient.Credentials // nil: requests are not signed

	hasOwnEndpoint bool // endpoint comes from the entry of a bucket, or from its profile

	searchAgain atomic.Int64 // the Unix time until which optional credentials are taken to be missing
}

// credentialsPause is the time between two searches for optional credentials, each of which can take seconds.
const credentialsPause = time.Minute

// connect loads the AWS configuration and creates a client. It sends no requests.
func connect(cfg Config, entry s3route.Entry, m *sys.Machine) (*connection, error) {
	own, err := endpointOf(entry)
	if err != nil {
		return nil, err
	}
	awsCfg, transport, err := awsclient.Load(awsclient.Config{Region: cfg.Region, Profile: entry.Profile, Stall: cfg.Stall}, m)
	if err != nil {
		return nil, err
	}
	if awsCfg.Region == "" {
		awsCfg.Region = defaultRegion
	}
	transport = awsclient.Metered{Base: transport}
	metered := *awsCfg.HTTPClient.(*http.Client)
	metered.Transport = transport
	awsCfg.HTTPClient = &metered
	c := &connection{transport: transport, signer: v4.NewSigner(), hasOwnEndpoint: own != ""}
	c.client = s3.NewFromConfig(awsCfg, func(o *s3.Options) {
		if endpoint := cmp.Or(own, cfg.Endpoint); endpoint != "" {
			o.BaseEndpoint = aws.String(strings.TrimSuffix(endpoint, "/"))
		}
		if c.hasOwnEndpoint { // these choose among Amazon's host names, and the SDK refuses them beside an endpoint
			o.EndpointOptions.UseFIPSEndpoint = aws.FIPSEndpointStateUnset
			o.EndpointOptions.UseDualStackEndpoint = aws.DualStackEndpointStateUnset
		}
		if o.BaseEndpoint != nil {
			c.endpoint = *o.BaseEndpoint
			// Not all other servers support host names for buckets, or Amazon's newer checksums.
			o.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
		}
		o.UsePathStyle = cfg.PathStyle || o.BaseEndpoint != nil
		o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
		o.DisableLogOutputChecksumValidationSkipped = true
		if cfg.Anonymous {
			o.Credentials = aws.AnonymousCredentials{}
		}
	})
	c.options = c.client.Options()
	if !cfg.Anonymous {
		c.creds = awsCfg.Credentials.(*awsclient.Credentials)
	}
	return c, nil
}

// unsigned reports whether the session in ctx sends requests to the bucket without credentials.
func (b *bucket) unsigned(ctx context.Context) bool {
	switch b.signing(ctx) {
	case settings.SignNever:
		return true
	case settings.SignIfPossible:
		if b.s.machine.Now().Unix() < b.conn.searchAgain.Load() {
			return true
		}
	}
	return b.conn.creds == nil
}

func (b *bucket) signing(ctx context.Context) settings.Signing {
	return settings.OfBucket(settings.CredentialsProvider, b.name).Get(b.s.Settings(ctx))
}

// authorize returns the credentials for signing requests, or empty credentials if requests are not signed.
func (b *bucket) authorize(ctx context.Context) (aws.Credentials, error) {
	if b.unsigned(ctx) {
		return aws.Credentials{}, nil
	}
	creds, err := b.conn.creds.Retrieve(ctx)
	missing, ok := errors.AsType[*diag.Error](err)
	if !ok || missing.Kind != diag.Auth {
		return creds, err
	}
	if b.signing(ctx) == settings.SignIfPossible {
		b.conn.searchAgain.Store(b.s.machine.Now().Add(credentialsPause).Unix())
		return creds, nil
	}
	hinted := *missing // other requests have the same error
	hinted.Hint += "; for a public bucket, set " + settings.CredentialsProvider.Key + "=anonymous"
	return creds, &hinted
}

// where returns a description of the endpoint for error messages.
func (c *connection) where() string {
	if c.endpoint == "" {
		return "Amazon S3"
	}
	return c.endpoint
}
