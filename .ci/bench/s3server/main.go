// Command s3server serves the subfolders of -dir as read-only S3 buckets. It delays every response by -delay and counts the requests.
package main

import (
	"cmp"
	"crypto/md5"
	"encoding/json"
	"flag"
	"fmt"
	"html"
	"io/fs"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

var (
	dir   = flag.String("dir", ".", "folder whose folders are the buckets")
	addr  = flag.String("addr", "127.0.0.1:0", "address to listen on")
	delay = flag.Duration("delay", 0, "wait before each response, as in 50ms")
	rate  = flag.Int("rate", 0, "most bytes a second on a connection; 0 is no limit")
	trace = flag.Bool("trace", false, "print each request, and when it came")
)

// object is one file, as a listing shows it.
type object struct {
	key, tag string
	size     int64
	changed  time.Time
}

// counts are the requests since the last reset, and the most that waited at the same time: of all, and of those for objects.
// Bytes is the length of the objects and ranges that were asked for.
type counts struct{ List, Head, Get, GetRange, MostAtOnce, MostObjectsAtOnce, Bytes int }

var (
	buckets = map[string][]object{}
	lock    sync.Mutex // guards the variables below
	seen    counts
	lists   int // listings in progress
	gets    int // object requests in progress
)

// main prints the server's URL and serves until it is killed.
func main() {
	flag.Parse()
	load()
	l, err := net.Listen("tcp", *addr)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("http://%s\n", l.Addr())
	http.HandleFunc("/", serveS3)
	http.HandleFunc("/-/counts", serveCounts)
	log.Fatal(http.Serve(l, nil))
}

// load lists the files of every bucket once, in S3's order: by the bytes of the key.
func load() {
	err := filepath.WalkDir(*dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		name, _ := filepath.Rel(*dir, path)
		bucket, key, _ := strings.Cut(filepath.ToSlash(name), "/")
		tag := fmt.Sprintf("%x", md5.Sum(fmt.Append(nil, key, info.Size(), info.ModTime())))
		buckets[bucket] = append(buckets[bucket], object{key, tag, info.Size(), info.ModTime().UTC()})
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
	for _, objects := range buckets {
		slices.SortFunc(objects, byKey)
	}
}

// byKey is S3's order.
func byKey(a, b object) int { return cmp.Compare(a.key, b.key) }

// serveCounts returns the counts as JSON; ?reset=1 resets them.
func serveCounts(w http.ResponseWriter, r *http.Request) {
	lock.Lock()
	defer lock.Unlock()
	json.NewEncoder(w).Encode(seen)
	if r.FormValue("reset") != "" {
		seen = counts{}
	}
}

// count records the start of a request and returns a function to call at its end.
func count(r *http.Request, key string) func() {
	lock.Lock()
	defer lock.Unlock()
	kind, waiting := &seen.Get, &gets
	switch {
	case key == "":
		kind, waiting = &seen.List, &lists
	case r.Method == "HEAD":
		kind = &seen.Head
	case r.Header.Get("Range") != "":
		kind = &seen.GetRange
	}
	*kind++
	*waiting++
	seen.MostAtOnce, seen.MostObjectsAtOnce = max(seen.MostAtOnce, lists+gets), max(seen.MostObjectsAtOnce, gets)
	return func() { lock.Lock(); *waiting--; lock.Unlock() }
}

// serveS3 serves a listing or an object, after the delay.
func serveS3(w http.ResponseWriter, r *http.Request) {
	bucket, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	defer count(r, key)()
	if *trace {
		log.Println(r.Method, r.URL, r.Header.Get("Range"))
	}
	time.Sleep(*delay)
	objects, ok := buckets[bucket]
	switch i, found := slices.BinarySearchFunc(objects, object{key: key}, byKey); {
	case r.Method != "GET" && r.Method != "HEAD":
		refuse(w, http.StatusMethodNotAllowed, "MethodNotAllowed")
	case !ok:
		refuse(w, http.StatusNotFound, "NoSuchBucket")
	case key == "":
		list(w, r.URL.Query(), bucket, objects)
	case !found:
		refuse(w, http.StatusNotFound, "NoSuchKey")
	default:
		send(w, r, filepath.Join(*dir, bucket, filepath.FromSlash(key)), objects[i])
	}
}

// refuse sends an error in the format of S3.
func refuse(w http.ResponseWriter, status int, code string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%[1]s</Message></Error>", code)
}

// send writes a file or a range of it. ServeContent honours Range and If-Match, and lets the kernel copy when there is no -rate.
func send(w http.ResponseWriter, r *http.Request, path string, o object) {
	f, err := os.Open(path)
	if err != nil {
		refuse(w, http.StatusInternalServerError, "InternalError")
		return
	}
	defer f.Close()
	w.Header().Set("ETag", `"`+o.tag+`"`)
	w.Header().Set("Content-Type", "binary/octet-stream")
	if *rate > 0 {
		w = slow{w}
	}
	http.ServeContent(w, r, "", o.changed, f)
	if n, err := strconv.Atoi(w.Header().Get("Content-Length")); err == nil && r.Method == "GET" {
		lock.Lock()
		defer lock.Unlock()
		seen.Bytes += n
	}
}

// slow is a connection of -rate bytes a second.
type slow struct{ http.ResponseWriter }

// Write waits as long as the bytes take.
func (s slow) Write(p []byte) (int, error) {
	time.Sleep(time.Duration(len(p)) * time.Second / time.Duration(*rate))
	return s.ResponseWriter.Write(p)
}

// list serves ListObjectsV2: the keys after the token, those with a delimiter after the prefix as one folder each.
func list(w http.ResponseWriter, q url.Values, bucket string, objects []object) {
	text := html.EscapeString
	if q.Get("encoding-type") == "url" {
		text = func(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "%2F", "/") }
	}
	prefix, delimiter := q.Get("prefix"), q.Get("delimiter")
	most, err := strconv.Atoi(q.Get("max-keys"))
	if err != nil || most > 1000 {
		most = 1000
	}
	after := cmp.Or(q.Get("continuation-token"), q.Get("start-after"))
	last, n, more, out := after, 0, false, new(strings.Builder)
	i, _ := slices.BinarySearchFunc(objects, object{key: max(prefix, after)}, byKey)
	for _, o := range objects[i:] {
		rest, inside := strings.CutPrefix(o.key, prefix)
		if !inside {
			break
		}
		name := o.key
		if folder, _, found := strings.Cut(rest, delimiter); found && delimiter != "" {
			name = prefix + folder + delimiter
		}
		if name == last { // the token itself, or one more file of a folder
			continue
		}
		if more = n == most; more {
			break
		}
		n, last = n+1, name
		if name != o.key {
			fmt.Fprintf(out, "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>", text(name))
			continue
		}
		fmt.Fprintf(out, "<Contents><Key>%s</Key><LastModified>%s</LastModified><ETag>&quot;%s&quot;</ETag><Size>%d</Size>"+
			"<StorageClass>STANDARD</StorageClass></Contents>", text(name), o.changed.Format("2006-01-02T15:04:05.000Z"), o.tag, o.size)
	}
	if more {
		fmt.Fprintf(out, "<NextContinuationToken>%s</NextContinuationToken>", html.EscapeString(last))
	}
	w.Header().Set("Content-Type", "application/xml")
	fmt.Fprintf(w, `<?xml version="1.0" encoding="UTF-8"?><ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">`+
		"<Name>%s</Name><Prefix>%s</Prefix><Delimiter>%s</Delimiter><EncodingType>%s</EncodingType><MaxKeys>%d</MaxKeys><KeyCount>%d</KeyCount>"+
		"<IsTruncated>%t</IsTruncated>%s</ListBucketResult>",
		bucket, text(prefix), text(delimiter), html.EscapeString(q.Get("encoding-type")), most, n, more, out)
}
