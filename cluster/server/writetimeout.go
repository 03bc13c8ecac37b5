package server

import (
	"net/http"
	"time"
)

// withWriteTimeout closes the connection of a client that reads no byte of a response for timeout. Unlike http.Server.WriteTimeout it does not limit the
// time of a whole response.
func withWriteTimeout(timeout time.Duration, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		timed := &timedWriter{ResponseWriter: w, control: http.NewResponseController(w), timeout: timeout}
		next.ServeHTTP(timed, r)
		timed.limit() // for what is still buffered; the server clears it before the next request
	})
}

// timedWriter sets a deadline for each write.
type timedWriter struct {
	http.ResponseWriter
	control *http.ResponseController
	timeout time.Duration
}

// limit sets the write deadline. That fails only if the connection is closed, in which case the following write reports the error.
func (w *timedWriter) limit() { w.control.SetWriteDeadline(time.Now().Add(w.timeout)) }

func (w *timedWriter) Write(b []byte) (int, error) {
	w.limit()
	defer w.control.SetWriteDeadline(time.Time{})
	return w.ResponseWriter.Write(b)
}

// FlushError is called by http.ResponseController.
func (w *timedWriter) FlushError() error {
	w.limit()
	defer w.control.SetWriteDeadline(time.Time{})
	return w.control.Flush()
}

// Unwrap is called by http.ResponseController.
func (w *timedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
