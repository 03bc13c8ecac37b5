package gsheets

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// maxErrorBody is the maximum number of bytes that are read from the body of an error response.
const maxErrorBody = 1 << 20

// get reads a resource of a spreadsheet into out. Like post, it makes a single attempt; retries are left to client.do.
func (c *client) get(ctx context.Context, id, path string, query url.Values, out any) error {
	query.Set("prettyPrint", "false")
	return c.send(ctx, http.MethodGet, c.spreadsheetURL(id)+path+"?"+query.Encode(), nil, out)
}

// post calls an API method on the spreadsheet with the given ID. It sends the argument in as the JSON request, and decodes the response into out.
func (c *client) post(ctx context.Context, id, method string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	return c.send(ctx, http.MethodPost, c.spreadsheetURL(id)+method+"?prettyPrint=false", body, out)
}

// update applies a batch of updates to a spreadsheet. It decodes the response although it uses none of it, so that a web page returned by a proxy is not
// mistaken for success.
func (c *client) update(ctx context.Context, id string, batch batchUpdate) error {
	return c.post(ctx, id, ":batchUpdate", batch, &struct{}{})
}

func (c *client) spreadsheetURL(id string) string { return c.sheets + "/v4/spreadsheets/" + escape(id) }

// escape returns s as one segment of a path. Unlike url.PathEscape it also escapes the colon, which starts the name of a method in Google's APIs.
func escape(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

// send makes one request and decodes its JSON response into out. A status other than 2xx is returned as an *apiError.
func (c *client) send(ctx context.Context, method, address string, body []byte, out any) error {
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("User-Agent", "winnow (gzip)") // Google compresses responses only for agents with this word
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if c.quotaProject != "" {
		req.Header.Set("X-Goog-User-Project", c.quotaProject)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	switch {
	case resp.StatusCode/100 != 2:
		return errorOf(resp)
	case resp.StatusCode == http.StatusNoContent:
		return nil
	}
	return json.NewDecoder(resp.Body).Decode(out)
}

// apiError is an error response of a Google API.
type apiError struct {
	Code    int
	Message string
	Errors  []struct{ Reason string }

	body       string
	retryAfter string
}

// errorOf reads an error response. Its body is {"error": …}, an array that starts with such an object, or anything that a proxy sends.
func errorOf(resp *http.Response) *apiError {
	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxErrorBody)) // if the body is cut off, the status still decides
	var reply struct{ Error apiError }
	if json.Unmarshal(body, &reply) != nil && json.Unmarshal(body, &[]any{&reply}) != nil {
		reply.Error = apiError{}
	}
	e := &reply.Error
	e.Code, e.body, e.retryAfter = cmp.Or(e.Code, resp.StatusCode), string(body), resp.Header.Get("Retry-After")
	return e
}

func (e *apiError) Error() string {
	if e.Message == "" {
		return fmt.Sprintf("HTTP status %d with body: %s", e.Code, e.body)
	}
	return fmt.Sprintf("%d: %s", e.Code, e.Message)
}

// throttled reports whether the request was refused because of a quota.
func (e *apiError) throttled() bool {
	return e.Code == http.StatusTooManyRequests || e.Code == http.StatusForbidden && slices.ContainsFunc(e.Errors, func(item struct{ Reason string }) bool {
		return item.Reason == "rateLimitExceeded" || item.Reason == "userRateLimitExceeded" || item.Reason == "quotaExceeded"
	})
}
