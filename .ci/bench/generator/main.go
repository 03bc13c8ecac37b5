// Command generator writes the data sets of the benchmark. The same flags give the same bytes; gzip files also depend on the Go release.
//
//	go run . -out DIR [-preset small|medium|full] [-only weblogs,nginx] [-corrupt 0.0001] [-gzip=false]
//
// ../README.md describes the data sets. DIR/manifest.json lists the files, rows, bytes and corrupt rows of each.
package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
)

// size is one preset: how many files of each data set and the mean rows of one.
type size struct {
	WebDays, WebRows     int // rows an hour
	NginxDays, NginxRows int // rows a day
	CFFiles, CFRows      int
	TweetDays, TweetRows int // rows an hour
	WideFiles, WideRows  int
	Users, URLs          int
	TPCH                 float64 // scale factor
	Corrupt              float64
}

var presets = map[string]size{
	"small":  {2, 100, 3, 1000, 40, 30, 2, 25, 2, 1000, 2000, 500, 0.01, 5e-3},
	"medium": {30, 700, 30, 4400, 500, 150, 10, 210, 4, 21000, 40000, 5000, 0.1, 1e-3},
	"full":   {30, 7000, 30, 44000, 5000, 150, 10, 2100, 4, 210000, 400000, 50000, 1, 1e-4},
}

// total is a data set's line in the manifest.
type total struct {
	Files   int            `json:"files"`
	Rows    int            `json:"rows"`
	Bytes   int64          `json:"bytes"`
	GzBytes int64          `json:"gz_bytes,omitempty"`
	Corrupt map[string]int `json:"corrupt,omitempty"`
}

// set is one data set: its folder, its number of files and how to make one.
type set struct {
	name  string
	files int
	make  func(size, uint64, int) *file
	forms []string // plain, gz; "" and ".gz" write straight into the set's folder
}

func write(path string, body []byte, gz bool) (int64, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return 0, err
	}
	if gz {
		var buf bytes.Buffer
		w := gzip.NewWriter(&buf)
		w.Write(body) // to memory: can't fail
		w.Close()
		body, path = buf.Bytes(), path+".gz"
	}
	return int64(len(body)), os.WriteFile(path, body, 0o666)
}

func generate(out string, d set, s size, seed uint64) (total, error) {
	sum := total{Corrupt: map[string]int{}}
	var mu sync.Mutex
	var wg sync.WaitGroup
	var failed error
	next := make(chan int)
	for range runtime.GOMAXPROCS(0) {
		wg.Add(1)
		go func() {
			defer wg.Done()
			for i := range next {
				f := d.make(s, seed, i)
				var gzBytes int64
				var err error
				for _, form := range d.forms {
					gz := strings.HasSuffix(form, "gz")
					n, e := write(filepath.Join(out, d.name, strings.TrimPrefix(form, ".gz"), f.name), f.body, gz)
					if gz {
						gzBytes += n
					}
					if e != nil {
						err = e
					}
				}
				mu.Lock()
				sum.Files++
				sum.Rows += f.rows
				sum.Bytes += int64(len(f.body))
				sum.GzBytes += gzBytes
				for k, v := range f.corrupt {
					sum.Corrupt[k] += v
				}
				if err != nil {
					failed = err
				}
				mu.Unlock()
			}
		}()
	}
	for i := range d.files {
		next <- i
	}
	close(next)
	wg.Wait()
	return sum, failed
}

// tpch has the public generator write the eight tables, one folder each.
func tpch(out string, sf float64) (total, error) {
	dir := filepath.Join(out, "tpch")
	cmd := exec.Command("tpchgen-cli", "-s", fmt.Sprint(sf), "--output-dir", dir, "--parts", "4")
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return total{}, fmt.Errorf("tpchgen-cli: %w (install it: pip install tpchgen-cli)", err)
	}
	var sum total
	err := filepath.Walk(dir, func(_ string, info os.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			sum.Files++
			sum.Bytes += info.Size()
		}
		return err
	})
	return sum, err
}

func main() {
	out := flag.String("out", "", "folder to write to (required)")
	preset := flag.String("preset", "small", "small (17 MB), medium (about 0.4 GB) or full (4.1 GB with gzip copies)")
	only := flag.String("only", "", "comma-separated data sets; empty means all")
	seed := flag.Uint64("seed", 1, "seed of every random stream")
	scale := flag.Float64("scale", 1, "multiplies the rows of each file")
	corrupt := flag.Float64("corrupt", -1, "share of corrupt rows; negative means the preset's; 0 leaves all other bytes as they are")
	sf := flag.Float64("tpch-sf", 0, "TPC-H scale factor; 0 means the preset's")
	gz := flag.Bool("gzip", true, "write the gzip copies of weblogs, nginx, tweets and wide too")
	flag.Parse()
	s, ok := presets[*preset]
	if !ok || *out == "" || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}
	for _, rows := range []*int{&s.WebRows, &s.NginxRows, &s.CFRows, &s.TweetRows, &s.WideRows} {
		*rows = max(1, int(float64(*rows)**scale))
	}
	if *corrupt >= 0 {
		s.Corrupt = *corrupt
	}
	if *sf > 0 {
		s.TPCH = *sf
	}
	both := []string{"plain", "gz"}
	if !*gz {
		both = both[:1]
	}
	sets := []set{
		{"weblogs", s.WebDays * 24, webFile, both},
		{"users", 1, usersFile, []string{""}},
		{"nginx", s.NginxDays, nginxFile, both},
		{"cloudfront", s.CFFiles, cfFile, []string{".gz"}},
		{"tweets", s.TweetDays * 24, tweetFile, both},
		{"wide", s.WideFiles, wideFile, both},
		{"tpch", 0, nil, nil},
	}
	wanted := func(name string) bool {
		return *only == "" || strings.Contains(","+*only+",", ","+name+",")
	}
	manifest := map[string]total{}
	path := filepath.Join(*out, "manifest.json")
	if old, err := os.ReadFile(path); err == nil {
		json.Unmarshal(old, &manifest) // an unreadable one is written anew
	}
	for _, d := range sets {
		if !wanted(d.name) {
			continue
		}
		var sum total
		var err error
		if d.make == nil {
			sum, err = tpch(*out, s.TPCH)
		} else {
			sum, err = generate(*out, d, s, *seed)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "generator:", d.name+":", err)
			os.Exit(1)
		}
		manifest[d.name] = sum
		fmt.Fprintf(os.Stderr, "%-10s %5d files %9d rows %6.1f MB plain %6.1f MB gzip\n", d.name, sum.Files, sum.Rows, float64(sum.Bytes)/1e6, float64(sum.GzBytes)/1e6)
	}
	text, _ := json.MarshalIndent(manifest, "", "  ") // plain numbers: can't fail
	if err := os.WriteFile(path, append(text, '\n'), 0o666); err != nil {
		fmt.Fprintln(os.Stderr, "generator:", err)
		os.Exit(1)
	}
}
