package trino

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/connectors/remote"
)

// rows converts the rows of a result page to an Arrow record in the form that remote.Answer returns. data must be valid JSON: an array with one array
// per row.
func rows(columns []remote.Column, data []byte) (arrow.Record, error) {
	b := array.NewRecordBuilder(memory.DefaultAllocator, remote.Schema(columns, "varbinary"))
	defer b.Release()
	s := scanner{b: data}
	if !s.opens('[') {
		if s.value(); bytes.Equal(data, []byte("null")) {
			return b.NewRecord(), nil
		}
		return nil, errors.New("the rows are not a JSON array")
	}
	for n := 1; s.more(); n++ {
		if !s.opens('[') {
			return nil, fmt.Errorf("row %d of a page is not a JSON array", n)
		}
		at := 0
		for ; s.more(); at++ {
			value := s.value()
			if at >= len(columns) {
				continue
			}
			if err := s.add(b.Field(at), value); err != nil {
				return nil, fmt.Errorf("column %q: %w", columns[at].Name, err)
			}
		}
		if at != len(columns) {
			return nil, fmt.Errorf("row %d of a page has %d values, but there are %d columns", n, at, len(columns))
		}
	}
	return b.NewRecord(), nil
}

// scanner is a minimal JSON tokenizer for input that is known to be valid.
type scanner struct {
	b    []byte
	i    int
	text []byte
}

func (s *scanner) blanks() {
	for s.i < len(s.b) && (s.b[s.i] == ' ' || s.b[s.i] == '\n' || s.b[s.i] == '\r' || s.b[s.i] == '\t') {
		s.i++
	}
}

// opens consumes the opening bracket mark if it is the next token. It returns false if the next token is something else.
func (s *scanner) opens(mark byte) bool {
	s.blanks()
	if s.i >= len(s.b) || s.b[s.i] != mark {
		return false
	}
	s.i++
	return true
}

// more advances to the next element of the current array. If there is none, it consumes the closing bracket and returns false.
func (s *scanner) more() bool {
	s.blanks()
	if s.i < len(s.b) && s.b[s.i] == ',' {
		s.i++
		s.blanks()
	}
	if s.i >= len(s.b) || s.b[s.i] == ']' {
		s.i++
		return false
	}
	return true
}

// value returns the next value as raw JSON.
func (s *scanner) value() []byte {
	s.blanks()
	from, depth := s.i, 0
	for s.i < len(s.b) {
		switch s.b[s.i] {
		case '"':
			for s.i++; s.i < len(s.b) && s.b[s.i] != '"'; s.i++ {
				if s.b[s.i] == '\\' {
					s.i++
				}
			}
			if s.i++; depth == 0 {
				return s.b[from:min(s.i, len(s.b))]
			}
			continue
		case '[', '{':
			depth++
		case ']', '}':
			if depth == 0 {
				return s.b[from:s.i]
			}
			if depth--; depth == 0 {
				s.i++
				return s.b[from:s.i]
			}
		case ',', ' ', '\n', '\r', '\t':
			if depth == 0 {
				return s.b[from:s.i]
			}
		}
		s.i++
	}
	return s.b[from:]
}

// add appends a raw JSON value to the Arrow builder of its column.
func (s *scanner) add(to array.Builder, value []byte) error {
	if string(value) == "null" {
		to.AppendNull()
		return nil
	}
	if value[0] == '"' {
		inside := value[1 : len(value)-1]
		if bytes.IndexByte(inside, '\\') >= 0 {
			var text string
			if err := json.Unmarshal(value, &text); err != nil {
				return err
			}
			inside = append(s.text[:0], text...)
			s.text = inside
		}
		value = inside
	}
	switch to := to.(type) {
	case *array.StringBuilder:
		to.BinaryBuilder.Append(value)
	case *array.BinaryBuilder:
		var err error
		if s.text, err = base64.StdEncoding.AppendDecode(s.text[:0], value); err != nil {
			return errors.New("a binary value is not valid Base64")
		}
		to.Append(s.text)
	}
	return nil
}
