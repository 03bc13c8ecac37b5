package monitor

import (
	"encoding/binary"
	"encoding/hex"
	"strings"
)

// The trace flags of W3C Trace Context.
const (
	flagSampled = 1
	flagRandom  = 2
)

// spanContext identifies a span. A span ID of zero represents the missing parent of a root span.
type spanContext struct {
	trace  [16]byte
	span   [8]byte
	flags  byte
	remote bool // the span is the client's
}

// parseTraceparent returns the span that a traceparent header of W3C Trace Context names, and false if the header is not valid.
func parseTraceparent(header string) (spanContext, bool) {
	c := spanContext{remote: true}
	var version, flags [1]byte
	parts := strings.SplitN(header, "-", 5)
	for i, field := range [][]byte{version[:], c.trace[:], c.span[:], flags[:]} {
		if i >= len(parts) || len(parts[i]) != 2*len(field) || parts[i] != strings.ToLower(parts[i]) {
			return spanContext{}, false
		}
		if _, err := hex.Decode(field, []byte(parts[i])); err != nil {
			return spanContext{}, false
		}
	}
	c.flags = flags[0] & (flagSampled | flagRandom)
	extended := len(parts) > 4 || c.flags != flags[0] // only later versions may have more fields and flags
	if version[0] == 0xff || version[0] == 0 && extended || c.trace == [16]byte{} || c.span == [8]byte{} {
		return spanContext{}, false
	}
	return c, true
}

// sampler decides which traces are sent.
type sampler struct {
	parentBased bool    // the client's decision overrides ratio
	ratio       float64 // of the trace IDs
}

// samples reports whether the child spans of parent should be exported. It uses the same bits of the trace ID as OpenTelemetry's SDK for Go.
func (s sampler) samples(parent spanContext) bool {
	if s.parentBased && parent.remote {
		return parent.flags&flagSampled != 0
	}
	return binary.BigEndian.Uint64(parent.trace[8:])>>1 < uint64(s.ratio*(1<<63))
}
