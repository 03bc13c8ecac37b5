package bind

import "slices"

// columnIndex holds the positions of the columns of a wide scope. A chain of joins extends one index. After a join
// that failed, it has positions too many, so those who use a position check the column.
type columnIndex struct {
	byName, byTable map[string][]int
	byID            map[uint32]int
	width           int // the number of columns that have been entered
}

// narrowScope is the number of columns up to which an index does not pay.
const narrowScope = 128

// indexed returns the index of s, or nil if s is narrow.
func (s *scope) indexed() *columnIndex {
	if len(s.cols) <= narrowScope {
		return nil
	}
	if s.index == nil {
		s.index = &columnIndex{byName: map[string][]int{}, byTable: map[string][]int{}, byID: map[uint32]int{}}
	}
	x := s.index
	for i := x.width; i < len(s.cols); i++ {
		c := &s.cols[i]
		x.byName[c.Name] = append(x.byName[c.Name], i)
		x.byTable[c.Qualifier] = append(x.byTable[c.Qualifier], i)
		if _, again := x.byID[c.ID]; !again {
			x.byID[c.ID] = i
		}
	}
	x.width = len(s.cols)
	return x
}

// candidates returns columns of s that include those with the given table and name. One of the two may be "" for any.
func (s *scope) candidates(table, name string) (cols []column) {
	x := s.indexed()
	if x == nil {
		return s.cols
	}
	positions := x.byName[name]
	if ofTable := x.byTable[table]; table != "" && (name == "" || len(ofTable) < len(positions)) {
		positions = ofTable
	}
	for _, i := range positions {
		if i < len(s.cols) {
			cols = append(cols, s.cols[i])
		}
	}
	return cols
}

// position returns the position of the column id in s itself, or -1.
func (s *scope) position(id uint32) int {
	x := s.indexed()
	if x == nil {
		return slices.IndexFunc(s.cols, func(c column) bool { return c.ID == id })
	}
	if i, ok := x.byID[id]; ok && i < len(s.cols) && s.cols[i].ID == id {
		return i
	}
	return -1
}
