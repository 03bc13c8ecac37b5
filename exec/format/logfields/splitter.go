package logfields

import (
	"slices"
	"strconv"
	"strings"
)

// Style determines how fields without a key are handled. If a key is repeated in a line, its later occurrences are treated as fields without a key.
type Style uint8

// The styles.
const (
	Joined   Style = iota // together they are the column Unnamed
	Numbered              // they are the columns extra1, extra2, …, and those beyond the last are joined
	Dropped               // another column has all of the text
	Spaced                // they continue the value before them, as in the Common Event Format
)

// Unnamed is the name of the column that collects the fields without a key.
const Unnamed = "unnamed"

// FirstNumbered is the name of the first column of the style Numbered.
const FirstNumbered = numbered + "1"

const (
	numbered    = "extra" // begins the names of numbered columns
	maxNumbered = 32
)

// Splitter assigns the fields of a line to columns. A column gets the value of the first key with its name, ignoring case and punctuation. It is not
// safe for concurrent use.
type Splitter struct {
	Names []string // of the columns
	Grow  bool     // a field without a column adds one to Names; set before the first Split
	// CutsLists makes each item of a list such as "502, 200" a field; see joinsLists.
	CutsLists bool

	// The result of Split.
	Text    []byte // the line, then values that are not part of it
	Spans   []int  // the start and the end in Text of each column's value; -1 if it has none
	Pairs   int    // the number of fields with a key
	Paired  int    // their bytes
	Unknown bool   // a field has no column

	style  Style
	taken  []string
	byName map[string]int
	name   []byte  // buffer
	loose  []field // buffer: the fields for Unnamed
	text   []byte  // buffer: Text, once it is more than the line

	wanted  []int // 1 for each column given to Only
	needed  int   // their number; -1: all of the line is needed
	missing int   // how many of them have no value yet
	known   knownKeys
}

// NewSplitter returns a splitter for the columns with the given names. taken lists the names of the table's other columns. A key NAME that collides with
// one of those is assigned to the column NAME_2, and a key that collides with a partition column is assigned to NAME_in_file.
func NewSplitter(style Style, names, taken []string) *Splitter {
	s := &Splitter{Names: names, style: style, taken: taken, byName: map[string]int{}, Spans: make([]int, 2*len(names))}
	s.needed, s.known.factor = -1, firstFactor
	for i, name := range names { // later loops win
		if key, ok := strings.CutSuffix(name, "_in_file"); ok {
			s.byName[key] = i
		}
	}
	for _, key := range taken {
		if i := slices.Index(names, s.untaken(key)); i >= 0 {
			s.byName[key] = i
		}
	}
	for i, name := range names {
		s.byName[nameOf(name)] = i
	}
	for i, name := range names {
		s.byName[name] = i
	}
	return s
}

// Only lets Split stop once the given columns have values. Its other results then describe only a part of the line.
// It must precede the first Split.
func (s *Splitter) Only(columns []int) {
	if i, ok := s.byName[Unnamed]; ok && slices.Contains(columns, i) {
		return
	}
	s.wanted, s.needed = make([]int, len(s.Names)), len(columns)
	for _, i := range columns {
		s.wanted[i] = 1
	}
}

// Split splits line[from:to] into fields and assigns them to columns. It stores the result in s.Text, s.Spans and the related fields of s.
func (s *Splitter) Split(line []byte, from, to int) {
	s.Text, s.text, s.loose, s.missing = line, s.text[:0], s.loose[:0], s.needed
	s.Pairs, s.Paired, s.Unknown = 0, 0, false
	for i := range s.Spans {
		s.Spans[i] = -1
	}
	line, count := line[:to], 0
	lists := s.style == Numbered && s.joinsLists(line[from:])
	for at := from; at < to; {
		if !lists {
			at = s.knownPairs(line, at)
		}
		f := s.next(line, at)
		if lists {
			f = withRestOfList(line, f)
		}
		if at = f.end; f.start == to {
			break
		}
		if f.keyEnd > f.start {
			if s.pair(line, f) {
				s.Pairs++
				s.Paired += f.end - f.start
				continue
			}
			f.from, f.to = f.start, f.end
		}
		if count++; s.style == Numbered && count <= maxNumbered {
			s.name = strconv.AppendInt(append(s.name[:0], numbered...), int64(count), 10)
			if i := s.column(s.name); i < 0 || s.set(i, f.from, f.to) {
				continue
			}
		}
		if s.style != Dropped && s.style != Spaced {
			s.loose = append(s.loose, f)
		}
	}
	if len(s.loose) > 0 {
		s.join(line)
	}
}

func (s *Splitter) next(line []byte, at int) field {
	if s.style == Spaced {
		return nextSpaced(line, at)
	}
	return next(line, at, s.style == Numbered)
}

// pair assigns the value of f to the column for its key. It returns false if f must be treated as a field without a key.
func (s *Splitter) pair(line []byte, f field) bool {
	key := line[f.start:f.keyEnd]
	if f.start == 0 && key[0] == '<' { // the priority of syslog, which only Unnamed can keep
		if f.start = slices.Index(key, '>') + 1; f.start > 0 && f.start < f.keyEnd {
			s.pair(line, f)
		}
		return false
	}
	i, ok := s.byName[string(key)]
	if !ok {
		s.name = appendName(s.name[:0], key)
		if i, ok = s.byName[string(s.name)]; !ok {
			if len(s.name) == 0 || !isKey(key) {
				return false
			}
			i = s.column(s.name)
		}
	}
	s.remember(key, i)
	if i < 0 {
		return true
	}
	if !f.escaped {
		return s.set(i, f.from, f.to)
	}
	from := s.copyLine()
	s.text = appendUnescaped(s.text, line[f.from:f.to], s.style)
	s.Text = s.text
	return s.set(i, from, len(s.Text))
}

// copyLine makes sure that s.text has the bytes of s.Text, so that values can be appended. It returns their number.
func (s *Splitter) copyLine() int {
	s.text = append(s.text, s.Text[len(s.text):]...)
	return len(s.text)
}

// join sets the column Unnamed to the fields without a key, separated by spaces. If the line also has a key with that column's name, the value of that
// key comes first.
func (s *Splitter) join(line []byte) {
	s.name = append(s.name[:0], Unnamed...)
	i := s.column(s.name)
	if i < 0 {
		return
	}
	from := s.copyLine()
	if s.Spans[2*i] >= 0 {
		s.text = append(append(s.text, s.Text[s.Spans[2*i]:s.Spans[2*i+1]]...), ' ')
	}
	for _, f := range s.loose {
		s.text = append(append(s.text, line[f.start:f.end]...), ' ')
	}
	s.Text = s.text
	s.Spans[2*i], s.Spans[2*i+1] = from, len(s.Text)-1
}

// column returns the index of the column for a name, or -1.
func (s *Splitter) column(name []byte) int {
	if i, ok := s.byName[string(name)]; ok {
		return i
	}
	if !s.Grow {
		s.Unknown = true
		return -1
	}
	key := string(name)
	column := s.untaken(key)
	i, ok := s.byName[column]
	if !ok {
		i = len(s.Names)
		s.Names, s.Spans = append(s.Names, column), append(s.Spans, -1, -1)
	}
	s.byName[key], s.byName[column] = i, i
	return i
}

// untaken returns name, with a numeric suffix if another column already has that name.
func (s *Splitter) untaken(name string) string {
	for n, base := 2, name; slices.Contains(s.taken, name); n++ {
		name = base + "_" + strconv.Itoa(n)
	}
	return name
}

// set assigns a value to column i, unless it already has one.
func (s *Splitter) set(i, from, to int) bool {
	if s.Spans[2*i] >= 0 {
		return false
	}
	s.Spans[2*i], s.Spans[2*i+1] = from, to
	if i < len(s.wanted) {
		s.missing -= s.wanted[i]
	}
	return true
}
