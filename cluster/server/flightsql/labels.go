package flightsql

import (
	"context"
	"encoding/json"
	"slices"
	"sync"

	"google.golang.org/grpc/metadata"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/flightpb"
	"github.com/winnowdb/winnow/proto/warning"
)

// ADBC hides the trailers of a call that succeeds, but can set headers and read session options. So a client may give
// its statements labels, and finds their warnings in an option.
const (
	labelHeader    = "winnow-label"
	optionWarnings = "warnings"
	mostLabelled   = 256 // warnings that a session keeps
	longestLabel   = 64
)

// labelOf returns the label of a call, or "".
func labelOf(ctx context.Context) string {
	labels := metadata.ValueFromIncomingContext(ctx, labelHeader) // called for each batch, so it copies no other header
	if len(labels) == 0 {
		return ""
	}
	return labels[0][:min(len(labels[0]), longestLabel)]
}

type labelledWarning struct {
	Label string `json:"label"`
	warning.Warning
}

// labelledWarnings holds the latest warnings of a session's statements that have a label.
type labelledWarnings struct {
	mu   sync.Mutex
	list []labelledWarning
}

// update records the warnings that res has so far, if its call has a label.
func (l *labelledWarnings) update(ctx context.Context, res *coord.Result) {
	label := labelOf(ctx)
	if label == "" {
		return
	}
	current := res.Summary().Stats.WarningList().Grouped()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = slices.DeleteFunc(l.list, func(old labelledWarning) bool {
		return old.Label == label && len(current.WithCode(old.Code)) > 0
	})
	for _, w := range current {
		l.list = append(l.list, labelledWarning{label, w})
	}
	l.list = l.list[max(len(l.list)-mostLabelled, 0):]
}

// addTo adds the warnings to the options of a session, if the call that asks for them has a label.
func (l *labelledWarnings) addTo(ctx context.Context, options *flightpb.GetSessionOptionsResult) error {
	if labelOf(ctx) == "" {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	text, err := json.Marshal(append([]labelledWarning{}, l.list...))
	value := &flightpb.SessionOptionValue_StringValue{StringValue: string(text)}
	options.SessionOptions[optionWarnings] = &flightpb.SessionOptionValue{OptionValue: value}
	return err
}
