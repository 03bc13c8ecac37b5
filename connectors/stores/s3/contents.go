package s3

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"
	"unsafe"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/winnowdb/winnow/connectors"
)

// contents takes the objects out of the response to a listing, because the SDK needs several times as much CPU to parse
// them. The SDK gets the rest of the document, or all of it if an object has an unusual form.
type contents struct{ objects []connectors.Object } // as from objectsOf

// mostKeys is the number of objects in a full page.
const mostKeys = 1000

// pageBuffers saves growing a buffer for each response, which may not state its length.
var pageBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// AfterTransmit implements smithyhttp.AfterTransmitInterceptor.
func (c *contents) AfterTransmit(_ context.Context, in *smithyhttp.InterceptorContext) error {
	resp := in.Response
	if resp == nil || resp.Response == nil || resp.StatusCode != http.StatusOK {
		return nil
	}
	defer resp.Body.Close()
	body := pageBuffers.Get().(*bytes.Buffer)
	defer pageBuffers.Put(body)
	body.Reset()
	if _, err := body.ReadFrom(resp.Body); err != nil {
		return &smithyhttp.RequestSendError{Err: err}
	}
	var rest string
	c.objects, rest = cutContents(unsafe.String(unsafe.SliceData(body.Bytes()), body.Len()))
	resp.Body, resp.ContentLength = io.NopCloser(strings.NewReader(strings.Clone(rest))), int64(len(rest))
	return nil
}

// cutContents returns all objects of a document or none, and the document without them. The objects do not refer to it.
func cutContents(document string) (_ []connectors.Object, rest string) {
	const open = "<Contents>"
	start := strings.Index(document, open)
	if start < 0 || strings.Contains(document[:start], "<!") {
		return nil, document
	}
	var objects []connectors.Object
	var keys strings.Builder // one allocation, since the caller copies them
	for rest = document[start:]; strings.HasPrefix(rest, open); {
		o, after, ok := cutObject(rest[len(open):])
		if !ok {
			return nil, document
		}
		if objects == nil { // the others are about as long
			count := min(mostKeys, 1+len(rest)/(len(rest)-len(after)))
			objects = make([]connectors.Object, 0, count)
			keys.Grow(count * len(o.Path))
		}
		keys.WriteString(o.Path)
		o.Path = keys.String()[keys.Len()-len(o.Path):]
		objects, rest = append(objects, o), after
	}
	rest = document[:start] + rest
	if strings.Contains(rest, "<Contents") {
		return nil, document
	}
	return objects, rest
}

// cutObject parses the fields of an object and its end tag.
func cutObject(text string) (o connectors.Object, rest string, ok bool) {
	for {
		if rest, ends := strings.CutPrefix(text, "</Contents>"); ends {
			return o, rest, true
		}
		name, value, rest, ok := cutElement(text)
		var err error
		switch name {
		case "Key":
			o.Path, ok = value, ok && isPlain(value)
		case "ETag":
			etag := withQuotes(value)
			o.ETag, ok = version(&etag), ok && isPlain(etag)
		case "Size":
			o.Size, err = strconv.ParseInt(value, 10, 64)
		case "LastModified":
			o.ModTime, err = time.Parse(time.RFC3339, value)
			o.ModTime = o.ModTime.UTC()
		case "StorageClass":
			o.Archive, ok = archiveOf(types.ObjectStorageClass(value), false), ok && isPlain(value)
		case "Owner", "ChecksumAlgorithm", "ChecksumType":
		default:
			ok = false
		}
		if !ok || err != nil {
			return o, "", false
		}
		text = rest
	}
}

// cutElement parses the element at the start of text.
func cutElement(text string) (name, value, rest string, ok bool) {
	tag, rest, _ := strings.Cut(text, ">")
	name, isTag := strings.CutPrefix(tag, "<")
	if end := strings.IndexByte(rest, '<'); end >= 0 && startsWithEndTag(rest[end:], name) { // most have only text
		return name, rest[:end], rest[end+len("</>")+len(name):], isTag
	}
	value, rest, ends := strings.Cut(rest, "</"+name+">")
	return name, value, rest, isTag && ends
}

func startsWithEndTag(text, name string) bool {
	end := len("</") + len(name)
	return len(text) > end && text[1] == '/' && text[2:end] == name && text[end] == '>'
}

// escaped is 1 for the bytes that do not stand for themselves in XML text, or are no printable ASCII.
var escaped = func() (table [256]byte) {
	for c := range table {
		if c < ' ' || c > '~' || c == '&' || c == '<' {
			table[c] = 1
		}
	}
	return table
}()

// isPlain reports whether XML text stands for itself.
func isPlain(text string) bool {
	var found byte
	for i := range len(text) {
		found |= escaped[text[i]]
	}
	return found == 0
}

// withQuotes returns a copy of an ETag in which the quotes around it are not escaped.
func withQuotes(etag string) string {
	for _, quote := range []string{"&quot;", "&#34;"} {
		inner, begins := strings.CutPrefix(etag, quote)
		if inner, ends := strings.CutSuffix(inner, quote); begins && ends {
			return `"` + inner + `"`
		}
	}
	return strings.Clone(etag)
}
