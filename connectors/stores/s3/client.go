package s3

import (
	"context"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/winnowdb/winnow/connectors/client/awsclient"
	"github.com/winnowdb/winnow/connectors/sys"
)

// connection holds an AWS SDK client for S3 and its configuration.
type connection struct {
	client    *s3.Client
	options   s3.Options // of client
	transport http.RoundTripper
	signer    *v4.Signer
	endpoint  string                 // "" is Amazon's own
	creds     *awsclient.Credentials // nil: requests are not signed
}

// connect loads the AWS configuration and creates a client. It sends no requests.
func connect(cfg Config, m *sys.Machine) (*connection, error) {
	awsCfg, transport, err := awsclient.Load(awsclient.Config{Region: cfg.Region, Profile: cfg.Profile, Stall: cfg.Stall}, m)
	if err != nil {
		return nil, err
	}
	if awsCfg.Region == "" {
		awsCfg.Region = defaultRegion
	}
	c := &connection{transport: transport, signer: v4.NewSigner()}
	c.client = s3.NewFromConfig(awsCfg, func(o *s3.Options) {
		if cfg.Endpoint != "" {
			o.BaseEndpoint = aws.String(strings.TrimSuffix(cfg.Endpoint, "/"))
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

// authorize returns the credentials for signing requests, or empty credentials if requests are not signed.
func (c *connection) authorize(ctx context.Context) (aws.Credentials, error) {
	if c.creds == nil {
		return aws.Credentials{}, nil
	}
	return c.creds.Retrieve(ctx)
}

// where returns a description of the endpoint for error messages.
func (c *connection) where() string {
	if c.endpoint == "" {
		return "Amazon S3"
	}
	return c.endpoint
}
