//go:build !purego

package textscan

import "unsafe"

// blockMasks has a bit for each byte of the blocks that are scanned at once.
type blockMasks [blocksAtOnce]uint64

// jsonMasks is what the steps of jsonAVX2 pass to each other, in the memory of jsonState.planes.
type jsonMasks struct {
	quotes       blockMasks // quotes that are not escaped
	hidden       blockMasks // strings without their closing quotes, and control characters
	afterEscapes blockMasks // the closing quotes of strings that have a backslash

	// These classes include bytes within strings.
	marks, numbers, spaces blockMasks

	// Three bits of each byte. combineMasks turns them into the bits of the Kind of each token.
	bit1, bit5, bit6 blockMasks

	events, words, tokens blockMasks
}

// These do not compile unless the masks fit into the planes, and their positions into the frame of writePositions.
const _, _ uintptr = blocksAtOnce*planesSize - unsafe.Sizeof(jsonMasks{}), 128 - blocksAtOnce

// jsonAVX2 is kernel.json for AVX2. Each step is a short loop over all blocks, so the processor overlaps its turns.
func jsonAVX2(s *jsonState, b []byte, blocks []jsonBlock, events, words []uint32, kinds []Kind) (n, w int) {
	m, count := (*jsonMasks)(unsafe.Pointer(s.planes)), len(blocks)
	_ = b[count*BlockSize-1]
	classifyBlocks(m, s, &b[0], count)
	combineMasks(m, s, count)
	s.tokens = writeKinds(m, &blocks[0], count, &kinds[0], s.tokens)
	n = writePositions(&m.events, count, s.pos, &events[0])
	w = writePositions(&m.words, count, s.pos, &words[0])

	last := count - 1
	plain := ^(m.quotes[last] | m.hidden[last] | m.marks[last] | m.spaces[last])
	s.quotes, s.plain, s.letter = m.quotes[last], plain>>63, (plain&^m.numbers[last])>>63
	s.pos += uint64(count * BlockSize)
	return n, w
}

// classifyBlocks finds the strings, classes and bits of n blocks, and the events at escapes and control characters.
//
//go:noescape
func classifyBlocks(m *jsonMasks, s *jsonState, b *byte, n int)

// combineMasks computes the tokens, the words and the other events of n blocks, four blocks at a time.
//
//go:noescape
func combineMasks(m *jsonMasks, s *jsonState, n int)

// writeKinds fills in n blocks and the kinds of their tokens. before and after count all tokens.
//
//go:noescape
func writeKinds(m *jsonMasks, blocks *jsonBlock, n int, kinds *Kind, before uint64) (after uint64)

// writePositions writes the position of each bit of n masks, and returns their number. It overwrites the masks.
//
//go:noescape
func writePositions(masks *blockMasks, n int, start uint64, dst *uint32) int
