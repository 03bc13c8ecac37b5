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

	// These include bytes within strings.
	between             blockMasks // marks and spaces
	kind0, kind1, kind2 blockMasks // the bits of a mark's Kind; until combineMasks, kind0 also has the bytes of numbers

	events, words, tokens blockMasks
	starts                blockMasks // for writePositions
}

// groupSize is the number of masks in a vector.
const groupSize = 4

// These do not compile unless the masks fit into the planes, and consist of whole groups.
const _, _ uintptr = blocksAtOnce*planesSize - unsafe.Sizeof(jsonMasks{}), -(blocksAtOnce % groupSize)

// groupOrders has, for each set of the masks of a group, the order of their halves in which these masks come first.
type groupOrders [1 << groupSize][2 * groupSize]uint32

var toFront = func() (orders groupOrders) {
	for set := range orders {
		order := orders[set][:0]
		for mask := range uint32(groupSize) {
			if set>>mask&1 == 1 {
				order = append(order, 2*mask, 2*mask+1)
			}
		}
	}
	return orders
}()

// classTables give the class of a byte in three lookups of 16 entries. The entries for its two halves are added. If the
// sum is below 128, its lower half selects the class, whose bits are between, kind2, kind1 and kind0, from the top.
type classTables struct{ byLow, byHigh, bySum [16]byte }

// jsonTables has arbitrary summands, chosen so that printable bytes of different classes do not collide.
var jsonTables = func() classTables {
	t := classTables{
		byLow:  [16]byte{0x7b, 0xb5, 0xb5, 0xb5, 0xb5, 0xcb, 0xb5, 0xb5, 0xb5, 0xb5, 0x82, 0x36, 0x5f, 0x30, 0x6a, 0x96},
		byHigh: [16]byte{0x00, 0x00, 0xff, 0x9e, 0x61, 0x2b, 0x61, 0x17, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80},
	}
	for c, flags := range jsonClasses('\n') {
		class := &t.bySum[(t.byLow[c%16]+t.byHigh[c/16])%16]
		switch {
		case flags&jsonBetween != 0:
			*class = 0x80 | flags&7<<4
		case flags&jsonNumber != 0:
			*class = 1 << 4
		}
	}
	return t
}()

// jsonAVX2 is kernel.json for AVX2. Each step is a short loop over all blocks, so the processor overlaps its turns.
func jsonAVX2(s *jsonState, b []byte, blocks []jsonBlock, events, words []uint32, kinds []Kind) (n, w int) {
	m, count := (*jsonMasks)(unsafe.Pointer(s.planes)), len(blocks)
	_ = b[count*BlockSize-1]
	classifyBlocks(m, s, &b[0], count, &jsonTables)
	last := count - 1
	plain := ^(m.quotes[last] | m.hidden[last] | m.between[last])
	letters := plain &^ m.kind0[last]

	combineMasks(m, s, count)
	s.tokens = writeKinds(m, &blocks[0], count, &kinds[0], s.tokens)
	for i := count; i%groupSize != 0; i++ {
		m.events[i], m.words[i] = 0, 0
	}
	n = writePositions(&m.events, count, &m.starts, s.pos, &events[0], &toFront)
	w = writePositions(&m.words, count, &m.starts, s.pos, &words[0], &toFront)

	s.quotes, s.plain, s.letter = m.quotes[last], plain>>63, letters>>63
	s.pos += uint64(count * BlockSize)
	return n, w
}

// classifyBlocks finds the strings and classes of n blocks, and the events at escapes and control characters.
//
//go:noescape
func classifyBlocks(m *jsonMasks, s *jsonState, b *byte, n int, tables *classTables)

// combineMasks computes the tokens, the words and the other events of n blocks, four blocks at a time.
//
//go:noescape
func combineMasks(m *jsonMasks, s *jsonState, n int)

// writeKinds fills in n blocks and the kinds of their tokens. before and after count all tokens.
//
//go:noescape
func writeKinds(m *jsonMasks, blocks *jsonBlock, n int, kinds *Kind, before uint64) (after uint64)

// writePositions writes the position of each bit of n masks, and returns their number. The rest of their last group
// must be zero. It overwrites masks and starts.
//
//go:noescape
func writePositions(masks *blockMasks, n int, starts *blockMasks, start uint64, dst *uint32, orders *groupOrders) int
