package javaregex

import (
	"slices"
	"unsafe"
)

// This file finds the bytes that can come next at each choice of a program, so that a Matcher does not try branches that would fail immediately.

// analyse runs after code generation and precomputes facts that speed up matching, such as the bytes that can follow each repetition.
// readsSlots says that a match can depend on where an earlier part began.
func (p *program) analyse(sets byteSets, readsSlots bool) {
	for i := range p.code {
		switch in := &p.code[i]; in.op {
		case codeSplit:
			in.next, in.endsHere = p.follow(in.first, sets)
		case codeRun, codeRunes:
			in.next, in.endsHere = p.follow(i+1, sets)
			in.sure = in.greed == possessive || in.min == in.max || !in.set.overlaps(in.next)
		}
	}
	if first, empty := p.follow(0, sets); !empty {
		p.first = first
	}
	lead := slices.IndexFunc(p.code, func(in instruction) bool { return in.op != codeSave })
	if in := &p.code[lead]; in.isRun() && in.max < 0 && !readsSlots {
		p.lead = lead
	}
}

func (s *byteSet) overlaps(t *byteSet) bool {
	for i, word := range s.words() {
		if word&t.words()[i] != 0 {
			return true
		}
	}
	return false
}

func (s *byteSet) add(t *byteSet) {
	for i, word := range t.words() {
		s.words()[i] |= word
	}
}

func (s *byteSet) remove(t *byteSet) {
	for i, word := range t.words() {
		s.words()[i] &^= word
	}
}

// words returns the entries of s, eight at a time.
func (s *byteSet) words() *[32]uint64 { return (*[32]uint64)(unsafe.Pointer(s)) }

// follow returns the set of bytes with which a match of the code at instruction start can begin. atEnd reports whether that code can match at the end of
// the text.
func (p *program) follow(start int, sets byteSets) (_ *byteSet, atEnd bool) {
	maxVisited := 200 // keeps the time for all instructions linear
	if len(p.code) > maxCode {
		maxVisited = 4
	}
	var next byteSet
	anything := false
	visited := make([]int, 0, 32)
	var visit func(pc int)
	visit = func(pc int) {
		if anything = anything || len(visited) == maxVisited; anything || slices.Contains(visited, pc) {
			return
		}
		visited = append(visited, pc)
		switch in := &p.code[pc]; in.op {
		case codeText:
			next[in.text[0]] = true
		case codeByte, codeRun, codeRunes:
			next.add(in.set)
			if in.min == 0 {
				visit(pc + 1)
			}
		case codeList:
			alphabet := in.node.list.Alphabet()
			for i, b := range []byte(alphabet.Text) {
				next[b], next[b^alphabet.Ignore[i]] = true, true
			}
		case codeSplit:
			visit(in.first)
			visit(in.second)
		case codeJump:
			visit(in.first)
		case codeProgress:
			visit(in.first)
			visit(pc + 1)
		case codeInner:
			if in.node.op == opLook {
				visit(in.first)
			} else {
				visit(pc + 1)
			}
		case codeReturn, codeBackref, codeGrapheme:
			anything = true
		case codeMatch:
			atEnd, anything = true, !p.full
		default:
			visit(pc + 1)
		}
	}
	visit(start)
	for b := 0; anything && b < len(next); b++ {
		next[b] = true
	}
	return sets.shared(&next), atEnd || anything
}
