package infer

import "encoding/json"

// storedGuess is a Guess without the values of its sample.
type storedGuess struct {
	Guess
	Details           []storedColumn
	Nested, Delimited bool
}

type storedColumn struct {
	Damaged bool     `json:",omitempty"`
	Unseen  []string `json:",omitempty"`
	Mostly  *Column  `json:",omitempty"`
}

// Encode returns what is needed to define and query the table, for a cache. Invalid UTF-8 is not preserved.
func (g *Guess) Encode() ([]byte, error) {
	s := storedGuess{Guess: *g, Nested: g.nested, Delimited: g.delimited}
	for _, c := range g.Columns {
		s.Details = append(s.Details, storedColumn{Damaged: c.damaged, Unseen: c.unseen, Mostly: c.mostly})
	}
	return json.Marshal(s)
}

// Decode is the reverse of Encode.
func Decode(b []byte) (*Guess, error) {
	var s storedGuess
	if err := json.Unmarshal(b, &s); err != nil {
		return nil, err
	}
	s.nested, s.delimited = s.Nested, s.Delimited
	for i, d := range s.Details {
		c := &s.Columns[i]
		c.damaged, c.unseen, c.mostly = d.Damaged, d.Unseen, d.Mostly
	}
	return &s.Guess, nil
}
