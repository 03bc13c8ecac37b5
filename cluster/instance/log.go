package instance

import (
	"fmt"
	"io"
	"log/slog"

	"github.com/winnowdb/winnow/proto/diag/redact"
)

// NewLog returns a logger that redacts secrets.
func NewLog(w io.Writer) *slog.Logger {
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if kind := a.Value.Kind(); kind == slog.KindString || kind == slog.KindAny {
			a.Value = slog.StringValue(redact.Text(fmt.Sprint(a.Value.Any())))
		}
		return a
	}}))
}
