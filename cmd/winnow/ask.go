package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/ipc"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/coord"
	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/server/flightsql"
	"github.com/winnowdb/winnow/cmd/internal/shell"
	"github.com/winnowdb/winnow/exec/render"
	"github.com/winnowdb/winnow/exec/stdarrow"
	"github.com/winnowdb/winnow/proto/diag"
)

// mostAsked is the size limit in bytes of a statement that is sent by HTTP.
const mostAsked = 1 << 20

// mostHeld is how many bytes of a response are held back, so that an error can still take their place.
const mostHeld = 64 << 10

// askedByHTTP handles POST /v1/query for curl and scripts. The body is a statement. The result is CSV or, if Accept says so, JSON lines or an Arrow
// stream. An error within the first mostHeld bytes has an HTTP status and a line of JSON. A later error breaks the connection, so that nobody
// takes half a result for a complete one.
func (n *node) askedByHTTP(w http.ResponseWriter, r *http.Request) {
	sql, err := io.ReadAll(http.MaxBytesReader(w, r.Body, mostAsked))
	if err != nil {
		http.Error(w, err.Error(), http.StatusRequestEntityTooLarge)
		return
	}
	user, _, _ := r.BasicAuth()
	if user == "" {
		user = "http"
	}
	r = r.WithContext(coord.WithTrace(r.Context(), r.Header.Get("traceparent")))
	conn := n.engine.Coord.Connect(user)
	defer instance.Close(conn)
	if err := applyParameters(conn, r.URL.Query()); err != nil {
		writeFailure(w, err, &script{})
		return
	}
	out := &started{ResponseWriter: w}
	cl := warningClient{client.Embedded{Conn: conn}, out, &script{text: string(sql)}}
	format := "csv"
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	switch accept := r.Header.Get("Accept"); {
	case strings.Contains(accept, "arrow"):
		format = "arrow"
		w.Header().Set("Content-Type", "application/vnd.apache.arrow.stream")
		err = writeArrow(r, cl, string(sql), out)
	case strings.Contains(accept, "json"):
		format = "jsonl"
		w.Header().Set("Content-Type", "application/x-ndjson")
	}
	if format != "arrow" {
		var said bytes.Buffer // the last line, which the log has too
		var sh *shell.Shell
		sh, err = shell.New(shell.Options{Client: cl, Out: out, Err: &said, Format: format, Header: true, Quiet: true, Progress: "never", Color: "never"})
		if err == nil {
			err = errors.Join(sh.Run(r.Context(), string(sql)), sh.Close())
		}
	}
	if err == nil {
		err = out.send()
	}
	if err == nil {
		return
	}
	if out.yes {
		panic(http.ErrAbortHandler)
	}
	writeFailure(w, err, cl.script)
}

// applyParameters gives conn the database and the settings of a request. Any other parameter is a warning, or an error if it looks like a
// misspelt "database", since the statements would run in the wrong one.
func applyParameters(conn *coord.Conn, query url.Values) error {
	const database = "database"
	for _, key := range slices.Sorted(maps.Keys(query)) {
		switch hint := diag.DidYouMean(strings.ToLower(key), []string{database}); {
		case key == database:
		case coord.IsSetting(key):
			conn.Option(key, query[key][len(query[key])-1])
		case hint != "" || strings.EqualFold(key, database):
			return diag.Errorf(diag.Config, "there is no parameter %q", key).WithHint("did you mean %q?", database)
		default:
			conn.Warn(fmt.Sprintf("the parameter %q has no effect: a request takes database and settings", key))
		}
	}
	if db := query.Get(database); db != "" {
		conn.Resume(coord.State{Database: db})
	}
	return nil
}

// writeFailure answers with the status of err and a line of JSON.
func writeFailure(w http.ResponseWriter, err error, s *script) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(diag.KindOf(err).HTTP())
	var d *diag.Error
	answer := map[string]any{"error": err.Error(), "kind": diag.KindOf(err)}
	if errors.As(err, &d) {
		answer["error"], answer["hint"] = d.Msg, d.Hint
		if d.Span != (diag.Span{}) && s.from+d.Span.Start <= s.to && s.from < s.to {
			answer["line"], answer["column"] = diag.Position(s.text, s.from+d.Span.Start)
		}
	}
	writeJSON(w, answer)
}

// script is the body of a request, with the place of the statement that runs. The place is empty if that statement is not in the body.
type script struct {
	text     string
	from, to int
}

// advance moves on to the statement sql.
func (s *script) advance(sql string) {
	s.from = s.to
	if i := strings.Index(s.text[s.to:], sql); i >= 0 {
		s.from, s.to = s.to+i, s.to+i+len(sql)
	}
}

// started holds back the beginning of a response, and records whether a part of it was sent.
type started struct {
	http.ResponseWriter
	held []byte
	yes  bool
}

func (s *started) Write(b []byte) (int, error) {
	if !s.yes && len(s.held)+len(b) <= mostHeld {
		s.held = append(s.held, b...)
		return len(b), nil
	}
	if err := s.send(); err != nil {
		return 0, err
	}
	return s.ResponseWriter.Write(b)
}

// send begins the response with what was held back.
func (s *started) send() error {
	if s.yes {
		return nil
	}
	s.yes = true
	_, err := s.ResponseWriter.Write(s.held)
	return err
}

// warningClient puts the warnings of statements into the headers of a response, or into its trailers if it has begun.
type warningClient struct {
	client.Embedded
	out    *started
	script *script
}

// Query implements client.Client.
func (c warningClient) Query(ctx context.Context, sql string, args ...any) (client.Rows, error) {
	c.script.advance(sql)
	rows, err := c.Embedded.Query(ctx, sql, args...)
	if err != nil {
		return nil, err
	}
	r := &warningRows{Rows: rows, out: c.out}
	if err := r.warn(); err != nil {
		return nil, errors.Join(err, rows.Close())
	}
	return r, nil
}

// warningRows tells the warnings of a statement when it begins, and the rest after its last row.
type warningRows struct {
	client.Rows
	out  *started
	told []string
}

// Next implements client.Rows.
func (r *warningRows) Next(ctx context.Context) (arrow.Record, error) {
	rec, err := r.Rows.Next(ctx)
	if errors.Is(err, io.EOF) {
		err = cmp.Or(r.warn(), err)
	}
	return rec, err
}

func (r *warningRows) warn() error {
	name, before := render.WarningHeader, len(r.told)
	if r.out.yes {
		name = http.TrailerPrefix + name
	}
	for _, text := range render.HeaderWarnings(r.Summary().Stats) {
		if !slices.Contains(r.told, text) {
			r.told = append(r.told, text)
			r.out.Header().Add(name, text)
		}
	}
	if r.out.yes && len(r.told) > before { // a short response that is not flushed is sent without trailers
		return http.NewResponseController(r.out.ResponseWriter).Flush()
	}
	return nil
}

func writeArrow(r *http.Request, conn client.Client, sql string, out io.Writer) error {
	res, err := conn.Query(r.Context(), sql)
	if err != nil {
		return err
	}
	defer res.Close()
	schema := flightsql.ClientSchema(res.Schema())
	w := ipc.NewWriter(out, ipc.WithSchema(schema))
	for {
		rec, err := res.Next(r.Context())
		if errors.Is(err, io.EOF) {
			return w.Close()
		}
		if err != nil {
			return err
		}
		rows := stdarrow.Record(rec, schema)
		err = w.Write(rows)
		rows.Release()
		if err != nil {
			return err
		}
	}
}
