// Command yeargen writes hourly gzip files of JSON request logs, the same on every run.
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"log"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
	"golang.org/x/sync/errgroup"
)

var (
	dir   = flag.String("dir", "year", "folder of the table")
	hours = flag.Int("hours", 8760, "number of files; the last is that of the end of 2025")
	lines = flag.Int("lines", 2200, "number of records in a file")
)

var names = strings.Fields(`cart order user search payment stock invoice session image review coupon address
	report export token queue cache shard replica gateway`)

func main() {
	flag.Parse()
	var all errgroup.Group
	all.SetLimit(runtime.NumCPU())
	for hour := range *hours {
		all.Go(func() error { return write(time.Date(2026, 1, 1, hour-*hours, 0, 0, 0, time.UTC)) })
	}
	if err := all.Wait(); err != nil {
		log.Fatal(err)
	}
}

func write(start time.Time) error {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write(records(start))
	path, end := *dir+start.Format("/dt=2006-01-02/hour=15/app.json.gz"), start.Add(time.Hour)
	if err := errors.Join(err, w.Close(), os.MkdirAll(filepath.Dir(path), 0o755)); err != nil {
		return err
	}
	return errors.Join(os.WriteFile(path, packed.Bytes(), 0o644), os.Chtimes(path, end, end))
}

func records(start time.Time) (text []byte) {
	r := rand.New(rand.NewPCG(uint64(start.Unix()), 1))
	skewed := func(n int) int { return int(math.Pow(float64(n+1), r.Float64())) - 1 }
	name := func() string { return names[skewed(len(names))] }
	for i := range *lines {
		user := skewed(400_000)
		ip := uint32(user) * 2654435761
		text = fmt.Appendf(text, `{"ts":"%s","service":"%s","request_id":"%08x-%04x-4%03x-a%03x-%012x",`,
			start.Add(time.Duration(i)*time.Hour/time.Duration(*lines)).Format("2006-01-02 15:04:05.000"), name(),
			r.Uint32(), r.IntN(1<<16), r.IntN(1<<12), r.IntN(1<<12), r.Int64N(1<<48))
		text = fmt.Appendf(text, `"ip":"%d.%d.%d.%d","user_id":%d,"path":"/api/%s/%d","status":%d,"ms":%d,`,
			ip>>24, byte(ip>>16), byte(ip>>8), byte(ip), user, name(), skewed(5000),
			[]int{200, 200, 200, 304, 404, 500}[skewed(6)], skewed(3000))
		text = fmt.Appendf(text, `"msg":"the %s of the %s was sent to the %s",`, name(), name(), name())
		text = fmt.Appendf(text, `"agent":"Mozilla/5.0 (X11; Linux x86_64) Firefox/%d.0"}`+"\n", 100+user%30)
	}
	return text
}
