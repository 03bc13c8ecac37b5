// Package awsclient contains the code that the clients of AWS services share: configuration, credentials, retries and error messages. The services are S3,
// Glue and Athena, and servers that are compatible with them. The other object stores use its transport and retries too.
//
// Read Load first, then Service, which makes the calls of all services but S3.
package awsclient

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/smithy-go/logging"

	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	dialTimeout = 5 * time.Second
	// Outside of Amazon's network, nothing responds at the metadata address, so the timeout is short.
	metadataTimeout = 2 * time.Second
	// credentialsTimeout limits a request for credentials. The SDK ignores its context, and makes later ones wait for it.
	credentialsTimeout = 15 * time.Second
	// idleTimeout is how long an unused connection is kept if there is no Config.Stall.
	idleTimeout = 20 * time.Second
)

// Config specifies how to connect to an AWS service. The zero value uses the environment and the shared configuration files of the AWS tools.
type Config struct {
	Region  string        // "" uses the region of the environment
	Profile string        // overrides the environment; "" is AWS_PROFILE, then "default"
	Stall   time.Duration // how long to wait for a response to begin

	RetryFor time.Duration // how long a Service retries one call; 0 means a minute
}

// Load returns a configuration for the SDK's clients, with their own retries turned off, and the transport that sends their requests. The credentials
// provider of the configuration is a *Credentials. Load sends no request.
func Load(cfg Config, m *sys.Machine) (aws.Config, http.RoundTripper, error) {
	httpClient := newClient(cfg.Stall, m)
	profile, err := LoadProfile(cfg.Profile)
	if err != nil {
		return aws.Config{}, nil, err
	}
	out, err := config.LoadDefaultConfig(context.Background(),
		config.WithRegion(cmp.Or(cfg.Region, profile.Region)),
		config.WithBaseEndpoint(profile.BaseEndpoint),
		config.WithSharedConfigProfile(cfg.Profile),
		config.WithHTTPClient(httpClient),
		config.WithEndpointCredentialOptions(func(o *endpointcreds.Options) { o.HTTPClient = httpClient }),
		config.WithEC2RoleCredentialOptions(func(o *ec2rolecreds.Options) {
			o.Client = imds.New(imds.Options{
				HTTPClient: &http.Client{Timeout: metadataTimeout, Transport: &http.Transport{DialContext: dialer(m)}},
				Retryer: retry.NewStandard(func(o *retry.StandardOptions) {
					o.Retryables = []retry.IsErrorRetryable{retry.RetryableHTTPStatusCode{Codes: retry.DefaultRetryableHTTPStatusCodes}}
				}),
			})
		}),
	)
	if err != nil {
		return out, nil, diag.Errorf(diag.Config, "AWS configuration: %w", err)
	}
	transport := http.RoundTripper(httpClient.GetTransport())
	if b, ok := out.HTTPClient.(*awshttp.BuildableClient); ok {
		transport = b.GetTransport() // with the certificates of AWS_CA_BUNDLE
	}
	// Redirects are not followed: another host would receive the request, and its response would be trusted.
	out.HTTPClient = &http.Client{Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error {
		return http.ErrUseLastResponse
	}}
	out.Credentials = &Credentials{source: out.Credentials, profile: cfg.Profile, now: m.Now}
	out.Retryer = func() aws.Retryer { return aws.NopRetryer{} }
	out.Logger = logging.Nop{} // the SDK would warn on stderr about every broken connection, even if a retry succeeds
	return out, transport, nil
}

// Transport returns a transport like that of Load, without reading the configuration of AWS.
func Transport(stall time.Duration, m *sys.Machine) http.RoundTripper {
	return newClient(stall, m).GetTransport()
}

func newClient(stall time.Duration, m *sys.Machine) *awshttp.BuildableClient {
	return awshttp.NewBuildableClient().WithTimeout(credentialsTimeout).WithTransportOptions(func(t *http.Transport) {
		t.DialContext = dialer(m)
		t.TLSHandshakeTimeout = 10 * time.Second
		t.ResponseHeaderTimeout = stall
		// An outage can leave all pooled connections dead. When the first has timed out, the others are gone too.
		t.IdleConnTimeout = cmp.Or(stall, idleTimeout)
		// The pool has room for the largest number of concurrent requests.
		t.MaxIdleConnsPerHost = 512
		t.MaxIdleConns = 1024
		// An object with Content-Encoding gzip is read as the bytes that are stored.
		t.DisableCompression = true
		// Several HTTP/1.1 connections have more throughput than one HTTP/2 connection.
		t.ForceAttemptHTTP2 = false
	})
}

func dialer(m *sys.Machine) func(ctx context.Context, network, addr string) (net.Conn, error) {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		conn, err := m.Dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return &meteredConn{Conn: conn}, nil
	}
}
