package awsclient

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/winnowdb/winnow/connectors/client/backoff"
	"github.com/winnowdb/winnow/connectors/client/breaker"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	defaultRetryFor = time.Minute
	// refusedFor is how long a refused connection is retried.
	refusedFor = time.Second
	// callTime is how long one attempt may take.
	callTime = time.Minute
	// maxResponseBytes limits the size of a response. Result pages of Glue and Athena are a few megabytes.
	maxResponseBytes = 256 << 20
)

// API describes a service with Amazon's JSON protocol.
type API struct {
	Name   string // in AWS_ENDPOINT_URL_NAME, such as Glue
	Target string // before the name of an operation, such as AWSGlue
}

// Service calls the operations of an API. The SDK has clients for them, but its Glue client alone would add 9 MB to the binary and 15 ms to each start.
type Service struct {
	api       API
	endpoint  string
	region    string
	creds     *Credentials
	transport http.RoundTripper
	signer    *v4.Signer
	machine   *sys.Machine
	retry     *Retrier
	metrics   *breaker.Service
}

// NewService returns a client. Values that cfg leaves empty come from the environment and the shared configuration files. It sends no request.
func NewService(api API, cfg Config, m *sys.Machine) (*Service, error) {
	loaded, transport, err := Load(cfg, m)
	if err != nil {
		return nil, err
	}
	if loaded.Region == "" {
		return nil, diag.Errorf(diag.Config, "no AWS region for %s", api.Name).WithHint("set AWS_REGION, such as eu-central-1")
	}
	endpoint, err := endpointOf(api, loaded)
	if err != nil {
		return nil, diag.Errorf(diag.Config, "no endpoint of %s in region %q: %w", api.Name, loaded.Region, err)
	}
	return &Service{
		api: api, endpoint: endpoint, region: loaded.Region, creds: loaded.Credentials.(*Credentials), transport: transport, signer: v4.NewSigner(),
		machine: m, retry: NewRetrier(cmp.Or(cfg.RetryFor, defaultRetryFor), refusedFor, m), metrics: m.Outside.Of(strings.ToLower(api.Name), endpoint),
	}, nil
}

// endpointOf returns the endpoint URL that is configured for the API, or else Amazon's default. The default is derived from the endpoint of STS, a
// service that exists in every region.
func endpointOf(api API, cfg aws.Config) (string, error) {
	ctx := context.Background()
	ignored := false
	var fips aws.FIPSEndpointState
	for _, source := range cfg.ConfigSources {
		if s, ok := source.(interface {
			GetIgnoreConfiguredEndpoints(context.Context) (bool, bool, error)
		}); ok && !ignored {
			ignored, _, _ = s.GetIgnoreConfiguredEndpoints(ctx)
		}
		if s, ok := source.(interface {
			GetUseFIPSEndpoint(context.Context) (aws.FIPSEndpointState, bool, error)
		}); ok && fips == aws.FIPSEndpointStateUnset {
			fips, _, _ = s.GetUseFIPSEndpoint(ctx)
		}
	}
	for _, source := range cfg.ConfigSources {
		if s, ok := source.(interface {
			GetServiceBaseEndpoint(context.Context, string) (string, bool, error)
		}); ok && !ignored {
			if url, found, err := s.GetServiceBaseEndpoint(ctx, api.Name); found || err != nil {
				return strings.TrimSuffix(url, "/"), err
			}
		}
	}
	if cfg.BaseEndpoint != nil {
		return strings.TrimSuffix(*cfg.BaseEndpoint, "/"), nil
	}
	at, err := sts.NewDefaultEndpointResolverV2().ResolveEndpoint(ctx, sts.EndpointParameters{
		Region: &cfg.Region, UseFIPS: aws.Bool(fips == aws.FIPSEndpointStateEnabled), UseDualStack: aws.Bool(false), UseGlobalEndpoint: aws.Bool(false),
	})
	return strings.Replace(at.URI.String(), "//sts", "//"+strings.ToLower(api.Name), 1), err
}

// Region returns the region of the service.
func (s *Service) Region() string { return s.region }

// server returns the name and endpoint of the service, for error messages.
func (s *Service) server() string { return "AWS " + s.api.Name + " at " + s.endpoint }

type throttledKey struct{}

// OnThrottled returns a context with which Call reports each throttled attempt, and the time since the first.
func OnThrottled(ctx context.Context, report func(err error, elapsed time.Duration)) context.Context {
	return context.WithValue(ctx, throttledKey{}, report)
}

// Call invokes an API operation with the request given by in, and stores the response in out, which may be nil. It retries until the call succeeds, the
// server rejects it, or the time for retries runs out. Errors are worded for users; subject tells them what the call is about. Use Code to get the
// server's error code from a returned error.
//
// If idempotent is set, the call is also retried when its response was lost. Otherwise it is retried only if the server has not begun to execute it.
func (s *Service) Call(ctx context.Context, operation, subject string, idempotent bool, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	call, err := s.metrics.Enter(ctx)
	if err != nil {
		return err
	}
	lost, renewed := false, false
	err = s.retry.Run(ctx, func(exec backoff.Progress) error {
		creds, err := s.creds.Retrieve(ctx)
		if err != nil {
			return err
		}
		call.Attempt()
		f := Classify(s.send(ctx, creds, operation, body, out))
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if f == nil {
			s.metrics.Tried(exec.Attempts(), "")
			return nil
		}
		s.metrics.Tried(exec.Attempts(), f.Class.String())
		if !renewed && s.creds.Renew(ctx, creds, f.Err) {
			f.Class, renewed = Renewed, true
			return f
		}
		if report, ok := ctx.Value(throttledKey{}).(func(error, time.Duration)); ok && f.Class == Throttled {
			report(Explain(f, subject, s.server()), exec.ElapsedTime())
		}
		lost = f.Class == Broken && !idempotent
		f.Stop = lost || f.Class == Moved || s.retry.Enough(exec, f) || call.GivesUp()
		return f
	})
	if ctx.Err() != nil {
		call.Leave(context.Canceled)
		return context.Cause(ctx)
	}
	call.Leave(Unanswered(err))
	if lost {
		// Unanswered must still recognize the cause, but nobody may take it for io.EOF.
		cause := &Failure{Class: Broken, Err: errors.New(Reason(err).Error())}
		return diag.Errorf(diag.Unavailable, "%s: %s did not respond: %w", subject, s.server(), cause).
			WithHint("the change may or may not have been made: check before you run the statement again")
	}
	return Explain(err, subject, s.server())
}

// Insist retries a batch call until the service has processed all items, with the same backoff and time limit as for a throttled call. It is for calls
// that succeed although the service has left items unprocessed. batch returns the number of unprocessed items.
func (s *Service) Insist(ctx context.Context, subject string, batch func() (left int, err error)) error {
	var failed error
	err := s.retry.Run(ctx, func(exec backoff.Progress) error {
		left := 0
		if left, failed = batch(); failed != nil || left == 0 {
			return nil
		}
		f := &Failure{Class: Throttled, Err: fmt.Errorf("the service left %d items unprocessed after repeated attempts", left)}
		f.Stop = s.retry.Enough(exec, f)
		return f
	})
	switch {
	case failed != nil:
		return failed
	case err != nil && ctx.Err() != nil:
		return context.Cause(ctx)
	}
	return Explain(err, subject, s.server())
}

// send signs and sends a single request, without retries.
func (s *Service) send(ctx context.Context, creds aws.Credentials, operation string, body []byte, out any) error {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.endpoint+"/", bytes.NewReader(body))
	if err != nil {
		return diag.Errorf(diag.Config, "the endpoint of %s: %w", s.api.Name, err)
	}
	req.Header.Set("Content-Type", "application/x-amz-json-1.1")
	req.Header.Set("X-Amz-Target", s.api.Target+"."+operation)
	hash := sha256.Sum256(body)
	if err := s.signer.SignHTTP(ctx, creds, req, hex.EncodeToString(hash[:]), strings.ToLower(s.api.Name), s.region, s.machine.Now()); err != nil {
		return err
	}
	resp, err := s.transport.RoundTrip(req)
	if err != nil {
		return &smithyhttp.RequestSendError{Err: err}
	}
	defer resp.Body.Close()
	response, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes+1))
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", io.ErrUnexpectedEOF, err)
	case len(response) > maxResponseBytes:
		return diag.Errorf(diag.Protocol, "the response of %s exceeds the limit of %d bytes", s.server(), maxResponseBytes)
	case resp.StatusCode != http.StatusOK:
		return refusal(resp, response)
	case out == nil:
		return nil
	}
	if err := json.Unmarshal(response, out); err != nil {
		return diag.Errorf(diag.Protocol, "%s does not respond like %s: %w", s.endpoint, s.api.Name, err).WithHint("check the endpoint")
	}
	return nil
}

// refusal converts an error response to an error.
func refusal(resp *http.Response, body []byte) error {
	var document struct {
		Type    string `json:"__type"`
		Message string `json:"message"` // or Message
	}
	code := resp.Header.Get("X-Amzn-Errortype")
	if err := json.Unmarshal(body, &document); err == nil && document.Type != "" {
		code = document.Type
	}
	code, _, _ = strings.Cut(code, ":") // a URL may follow
	code = code[strings.LastIndexByte(code, '#')+1:]
	if code == "" {
		code = http.StatusText(resp.StatusCode)
	}
	return &awshttp.ResponseError{ResponseError: &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: resp}, Err: &smithy.GenericAPIError{Code: code, Message: document.Message},
	}}
}
