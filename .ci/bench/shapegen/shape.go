package main

import (
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// shape describes a folder of files.
type shape struct {
	name        string
	file        string // the path of a file, as a format for its number
	files, rows int
	record      string // a template
	separator   string // if set, record is a list of name:template columns, and the names are the header

	head, between, tail string // the text before, between and after the records of a file
}

// write creates the folder of the shape and returns the size of its text. The folder appears when it is complete.
func (s shape) write(out string, g *generator) (size int, err error) {
	if s.separator != "" {
		columns, _ := arguments(s.record + ")")
		names, values := g.fields(columns)
		s.head = strings.Join(names, s.separator) + "\n"
		s.record = strings.Join(values, s.separator)
	}
	record := g.compile(s.record)
	partial := filepath.Join(out, s.name+".partial")
	for i := range s.files {
		err := writeFile(filepath.Join(partial, fmt.Sprintf(s.file, i)), func(w *bufio.Writer) {
			text := []byte(s.head)
			for ; g.row < g.rows*(i+1)/s.files; g.row++ {
				g.setTime()
				text = record(text)
				w.Write(text)
				size += len(text)
				text = append(text[:0], s.between...)
			}
			w.WriteString(s.tail)
		})
		if err != nil {
			return 0, err
		}
	}
	return size, os.Rename(partial, filepath.Join(out, s.name))
}

// writeFile creates a file, compressed if its name ends in .gz. The writer keeps errors, so fill need not check them.
func writeFile(path string, fill func(*bufio.Writer)) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	writeTo := func(w io.Writer) error {
		buffer := bufio.NewWriterSize(w, 1<<16)
		fill(buffer)
		return buffer.Flush()
	}
	if !strings.HasSuffix(path, ".gz") {
		return errors.Join(writeTo(file), file.Close())
	}
	compressor := gzip.NewWriter(file)
	return errors.Join(writeTo(compressor), compressor.Close(), file.Close())
}
