// Package s3test is an S3 server for tests. It has one bucket, "b", in memory. Tests can read which requests it got, and can replace its responses.
// It supports only the requests that winnow sends.
//
// Read Server first.
package s3test

import (
	"cmp"
	"crypto/md5"
	"encoding/xml"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Server is an in-memory S3 server for tests.
type Server struct {
	URL      string
	Bucket   string                  // "b", unless a test renames it
	PageSize int                     // keys in a page of a listing
	Order    func(key string) string // listings are sorted by its results

	http    *httptest.Server
	mu      sync.Mutex
	before  func(w http.ResponseWriter, r *http.Request) bool
	objects map[string]object
	uploads map[string]map[int][]byte
	meta    map[string]http.Header // of an upload
	keys    map[string]string      // of an upload
	log     []string               // method and path with query
	clock   time.Time
}

type object struct {
	data []byte
	etag string
	meta http.Header
	time time.Time

	class    string // of an archived object
	restored bool
}

// New starts a server on loopback. The caller closes it.
func New() *Server {
	f := &Server{
		PageSize: 1000, objects: map[string]object{}, uploads: map[string]map[int][]byte{}, meta: map[string]http.Header{},
		keys: map[string]string{}, Bucket: "b",
		clock: time.Date(2011, 12, 6, 0, 0, 0, 0, time.UTC), Order: func(key string) string { return key },
	}
	f.http = httptest.NewServer(f)
	f.URL = f.http.URL
	return f
}

// Close closes all client connections and waits for the running request handlers to finish.
func (f *Server) Close() {
	f.http.CloseClientConnections()
	f.http.Close()
}

// Disconnect closes all client connections. Clients may connect again.
func (f *Server) Disconnect() { f.http.CloseClientConnections() }

// Requests counts the requests whose log line, such as "GET /b/key?query", begins with prefix.
func (f *Server) Requests(prefix string) (n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, l := range f.log {
		if strings.HasPrefix(l, prefix) {
			n++
		}
	}
	return n
}

// Put stores an object, or a new version if the key exists.
func (f *Server) Put(key string, data []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.put(key, data, nil)
}

// Object returns the bytes of an object; nil if there is none.
func (f *Server) Object(key string) []byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.objects[key].data
}

// Header returns a header that an object was created with, such as an encryption header.
func (f *Server) Header(key, name string) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.objects[key].meta.Get(name)
}

// Keys returns the keys of all objects, sorted.
func (f *Server) Keys() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.objects))
}

// Archive moves an object to a storage class in which it cannot be read unless it is restored.
func (f *Server) Archive(key, class string, restored bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o := f.objects[key]
	o.class, o.restored = class, restored
	f.objects[key] = o
}

// Uploads returns how many multipart uploads were begun, and how many of them are neither completed nor aborted.
func (f *Server) Uploads() (begun, left int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.meta), len(f.uploads)
}

// Before installs a hook that is called before each request is handled. The hook may be nil. It returns true if it has sent the response itself.
// Requests abandoned by their clients may still be running when Before is called.
func (f *Server) Before(before func(w http.ResponseWriter, r *http.Request) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.before = before
}

// ServeHTTP handles one request.
func (f *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	f.log = append(f.log, r.Method+" "+r.URL.RequestURI())
	before := f.before
	f.mu.Unlock()
	if before == nil || !before(w, r) {
		f.Answer(w, r)
	}
}

// Answer sends the normal response to a request, without calling the Before hook.
func (f *Server) Answer(w http.ResponseWriter, r *http.Request) {
	bucket, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	if bucket != f.Bucket {
		Fail(w, 404, "NoSuchBucket")
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	q := r.URL.Query()
	switch {
	case r.Method == "GET" && q.Has("uploads"):
		f.listUploads(w, q.Get("prefix"))
	case r.Method == "GET" && key == "":
		f.list(w, q, r.Header.Get("X-Amz-Optional-Object-Attributes") == "RestoreStatus")
	case r.Method == "GET", r.Method == "HEAD":
		f.get(w, r, key)
	case r.Method == "POST" && q.Has("delete"):
		f.delete(w, body)
	case r.Method == "POST" && q.Has("uploads"):
		id := strconv.Itoa(len(f.meta) + 1)
		f.uploads[id], f.meta[id] = map[int][]byte{}, storedHeaders(r.Header)
		f.keys[id] = key
		fmt.Fprintf(w, "<InitiateMultipartUploadResult><UploadId>%s</UploadId></InitiateMultipartUploadResult>", id)
	case r.Header.Get("X-Amz-Copy-Source") != "":
		f.copy(w, r, key)
	case f.overtaken(r, key) && (r.Method == "PUT" || f.uploads[q.Get("uploadId")] != nil):
		Fail(w, 412, "PreconditionFailed")
	case r.Method == "PUT" && !q.Has("uploadId"):
		w.Header().Set("ETag", f.put(key, body, storedHeaders(r.Header)))
	default:
		f.multipart(w, r.Method, key, q, body)
	}
}

// copy handles CopyObject and UploadPartCopy.
func (f *Server) copy(w http.ResponseWriter, r *http.Request, key string) {
	source, err := url.QueryUnescape(r.Header.Get("X-Amz-Copy-Source"))
	o, ok := f.objects[strings.TrimPrefix(source, f.Bucket+"/")]
	q := r.URL.Query()
	switch {
	case !ok || err != nil:
		Fail(w, 404, "NoSuchKey")
	case !matches(r.Header.Get("X-Amz-Copy-Source-If-Match"), o):
		Fail(w, 412, "PreconditionFailed")
	case o.class != "" && !o.restored:
		Fail(w, 403, "InvalidObjectState")
	case f.overtaken(r, key):
		Fail(w, 412, "PreconditionFailed")
	case !q.Has("uploadId"):
		fmt.Fprintf(w, "<CopyObjectResult><ETag>%s</ETag></CopyObjectResult>", f.put(key, o.data, storedHeaders(r.Header)))
	default:
		var first, last int
		_, err := fmt.Sscanf(r.Header.Get("X-Amz-Copy-Source-Range"), "bytes=%d-%d", &first, &last)
		if err != nil || last >= len(o.data) {
			Fail(w, 400, "InvalidArgument")
			return
		}
		f.multipart(w, r.Method, key, q, o.data[first:last+1])
		fmt.Fprintf(w, "<CopyPartResult><ETag>%s</ETag></CopyPartResult>", w.Header().Get("ETag"))
	}
}

// storedHeaders returns the request headers that are stored with a new object.
func storedHeaders(h http.Header) http.Header {
	out := h.Clone()
	maps.DeleteFunc(out, func(name string, _ []string) bool {
		return !strings.HasPrefix(name, "X-Amz-Meta-") && !strings.HasPrefix(name, "X-Amz-Server-Side-Encryption")
	})
	return out
}

// overtaken reports whether the If-Match or If-None-Match precondition of a write request fails.
func (f *Server) overtaken(r *http.Request, key string) bool {
	o, exists := f.objects[key]
	version := r.Header.Get("If-Match")
	return version != "" && version != o.etag || exists && r.Header.Get("If-None-Match") == "*"
}

func (f *Server) multipart(w http.ResponseWriter, method, key string, q url.Values, body []byte) {
	parts, ok := f.uploads[q.Get("uploadId")]
	if !ok {
		Fail(w, 404, "NoSuchUpload")
		return
	}
	switch method {
	case "PUT":
		n, _ := strconv.Atoi(q.Get("partNumber"))
		parts[n] = body
		w.Header().Set("ETag", fmt.Sprintf(`"%x"`, md5.Sum(body)))
	case "POST":
		var all []byte
		for _, n := range slices.Sorted(maps.Keys(parts)) {
			all = append(all, parts[n]...)
		}
		etag := f.put(key, all, f.meta[q.Get("uploadId")])
		delete(f.uploads, q.Get("uploadId"))
		fmt.Fprintf(w, "<CompleteMultipartUploadResult><ETag>%s</ETag></CompleteMultipartUploadResult>", etag)
	case "DELETE":
		delete(f.uploads, q.Get("uploadId"))
		w.WriteHeader(204)
	}
}

func (f *Server) listUploads(w http.ResponseWriter, prefix string) {
	fmt.Fprint(w, "<ListMultipartUploadsResult>")
	for id := range f.uploads {
		if key := f.keys[id]; strings.HasPrefix(key, prefix) {
			fmt.Fprintf(w, "<Upload><Key>%s</Key><UploadId>%s</UploadId></Upload>", html.EscapeString(key), id)
		}
	}
	fmt.Fprint(w, "</ListMultipartUploadsResult>")
}

func (f *Server) put(key string, data []byte, meta http.Header) string {
	f.clock = f.clock.Add(time.Second)
	o := object{data: data, etag: fmt.Sprintf(`"%x"`, md5.Sum(data)), meta: meta, time: f.clock}
	if meta.Get("X-Amz-Server-Side-Encryption") != "" { // the ETag of an encrypted object is no checksum
		o.etag = fmt.Sprintf(`"%032x"`, f.clock.Unix())
	}
	f.objects[key] = o
	return o.etag
}

// Fail responds with an error document.
func Fail(w http.ResponseWriter, status int, code string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>made by the test</Message></Error>", code)
}

func (f *Server) get(w http.ResponseWriter, r *http.Request, key string) {
	o, ok := f.objects[key]
	if !ok {
		Fail(w, 404, "NoSuchKey")
		return
	}
	h := w.Header()
	h.Set("ETag", o.etag)
	h.Set("Last-Modified", o.time.Format(http.TimeFormat))
	maps.Copy(h, o.meta)
	if m := r.Header.Get("If-Match"); m != "" && m != o.etag {
		Fail(w, 412, "PreconditionFailed")
		return
	}
	if r.Method == "HEAD" {
		h.Set("Content-Length", strconv.Itoa(len(o.data)))
		return
	}
	if o.class != "" && !o.restored {
		w.WriteHeader(403)
		fmt.Fprintf(w, "<Error><Code>InvalidObjectState</Code><Message>made by the test</Message><StorageClass>%s</StorageClass></Error>", o.class)
		return
	}
	var first, last int
	if _, err := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-%d", &first, &last); err != nil {
		w.Write(o.data)
		return
	}
	if first >= len(o.data) {
		Fail(w, 416, "InvalidRange")
		return
	}
	last = min(last, len(o.data)-1)
	h.Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", first, last, len(o.data)))
	h.Set("Content-Length", strconv.Itoa(last-first+1))
	w.WriteHeader(206)
	w.Write(o.data[first : last+1])
}

func (f *Server) delete(w http.ResponseWriter, body []byte) {
	var in struct {
		Object []struct{ Key, ETag string }
	}
	if err := xml.Unmarshal(body, &in); err != nil {
		Fail(w, 400, "MalformedXML")
		return
	}
	fmt.Fprint(w, "<DeleteResult>")
	for _, o := range in.Object {
		if now, exists := f.objects[o.Key]; exists && !matches(o.ETag, now) {
			fmt.Fprintf(w, "<Error><Key>%s</Key><Code>PreconditionFailed</Code></Error>", html.EscapeString(o.Key))
		} else {
			delete(f.objects, o.Key)
		}
	}
	fmt.Fprint(w, "</DeleteResult>")
}

func matches(condition string, o object) bool { return condition == "" || condition == o.etag }

func (f *Server) list(w http.ResponseWriter, q url.Values, restores bool) {
	type entry struct{ name, key string }
	var all []entry
	prefix, dirs := q.Get("prefix"), map[string]bool{}
	for key := range f.objects {
		rest, ok := strings.CutPrefix(key, prefix)
		if !ok || q.Has("start-after") && f.Order(key) <= f.Order(q.Get("start-after")) {
			continue
		}
		if i := strings.Index(rest, "/"); i >= 0 && q.Get("delimiter") == "/" {
			dir := prefix + rest[:i+1]
			if !dirs[dir] {
				dirs[dir] = true
				all = append(all, entry{f.Order(dir), dir})
			}
			continue
		}
		all = append(all, entry{f.Order(key), key})
	}
	slices.SortFunc(all, func(a, b entry) int { return cmp.Compare(a.name, b.name) })
	// A token has the number of keys so far, for tests to read, and the last of them, since keys come and go.
	_, escaped, _ := strings.Cut(q.Get("continuation-token"), ":")
	last, _ := url.QueryUnescape(escaped)
	from := sort.Search(len(all), func(i int) bool { return all[i].name > last })
	size := f.PageSize
	if n, err := strconv.Atoi(q.Get("max-keys")); err == nil {
		size = min(size, n)
	}
	page := all[min(from, len(all)):min(from+size, len(all))]
	fmt.Fprint(w, "<ListBucketResult><Name>b</Name><EncodingType>url</EncodingType>")
	for _, e := range page {
		if dirs[e.key] {
			fmt.Fprintf(w, "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>", url.QueryEscape(e.key))
			continue
		}
		o := f.objects[e.key]
		more := "<StorageClass>" + cmp.Or(o.class, "STANDARD") + "</StorageClass>"
		if restores && o.restored {
			more += "<RestoreStatus><RestoreExpiryDate>2111-12-06T00:00:00Z</RestoreExpiryDate></RestoreStatus>"
		}
		fmt.Fprintf(w, "<Contents><Key>%s</Key><Size>%d</Size><ETag>%s</ETag><LastModified>%s</LastModified>%s</Contents>",
			url.QueryEscape(e.key), len(o.data), o.etag, o.time.Format(time.RFC3339), more)
	}
	if from+size < len(all) {
		fmt.Fprintf(w, "<IsTruncated>true</IsTruncated><NextContinuationToken>%d:%s</NextContinuationToken>",
			from+size, url.QueryEscape(all[max(0, from+size-1)].name))
	} else {
		fmt.Fprint(w, "<IsTruncated>false</IsTruncated>")
	}
	fmt.Fprint(w, "</ListBucketResult>")
}
