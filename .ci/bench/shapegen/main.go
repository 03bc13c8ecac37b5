// Command shapegen writes logs of many shapes, 60 to 150 MB of text each, from the templates in templates/.
//
//	go run . -out DIR [-only REGEX] [-scale X] [-variant N]
//
// Each shape becomes a folder in DIR, which must not exist yet. The same flags give the same bytes; gzip files also
// depend on the Go release.
package main

import (
	"flag"
	"fmt"
	"log"
	"regexp"
)

func main() {
	out := flag.String("out", "", "the folder to write")
	only := flag.String("only", "", "a regular expression for the names of shapes")
	scale := flag.Float64("scale", 1, "multiplies the number of rows")
	variant := flag.Uint64("variant", 0, "changes the seed, the order of fields and the numbers of distinct values")
	flag.Parse()
	log.SetFlags(0)
	if *out == "" {
		log.Fatal("-out is required")
	}
	if err := run(*out, *only, *scale, *variant); err != nil {
		log.Fatal(err)
	}
}

func run(out, only string, scale float64, variant uint64) error {
	wanted, err := regexp.Compile(only)
	if err != nil {
		return err
	}
	lib, err := parseLibrary(partsFile + shapesFile + servicesFile)
	if err != nil {
		return err
	}
	for _, s := range lib.shapes {
		if !wanted.MatchString(s.name) {
			continue
		}
		rows := max(int(float64(s.rows)*scale), s.files)
		size, err := s.write(out, newGenerator(lib.parts, s.name, rows, variant))
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		log.Printf("%-10s %9d rows %5d MB", s.name, rows, size/1e6)
	}
	return nil
}
