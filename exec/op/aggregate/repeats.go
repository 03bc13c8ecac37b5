package aggregate

// repeatFilter is a pair of Bloom filters: of all hashes, and of those that the first already had when they were
// added. It never misses a hash that repeats, and takes about one in forty others for one.
type repeatFilter []struct{ once, twice uint32 }

const rowsPerCell = 4

// placeOf maps a hash to one of n places by its upper bits.
func placeOf(hash uint32, n int) uint64 { return uint64(hash) * uint64(n) >> 32 }

func bitsOf(hash uint32) uint32 { return 1<<(hash&31) | 1<<(hash>>5&31) | 1<<(hash>>10&31) }

// add adds the hashes of rows, and returns how many of them seem to repeat an earlier one.
//
//go:noinline
func (f repeatFilter) add(hashes []uint32, rows []int32) (repeated int) {
	for _, i := range rows {
		cell, bits := &f[placeOf(hashes[i], len(f))], bitsOf(hashes[i])
		again := one(cell.once&bits == bits)
		cell.once |= bits
		cell.twice |= bits & uint32(-again)
		repeated += again
	}
	return repeated
}

// split moves the n rows whose hashes were added only once to the front. Both parts keep their order.
//
//go:noinline
func (f repeatFilter) split(hashes []uint32, rows, scratch []int32) (n int) {
	scratch = scratch[:len(rows)]
	for k, i := range rows { // a loop of its own, so that many loads overlap
		scratch[k] = int32(f[placeOf(hashes[i], len(f))].twice)
	}
	for k, i := range rows {
		isLone := one(bitsOf(hashes[i])&^uint32(scratch[k]) != 0)
		rows[n], scratch[k-n] = i, i
		n += isLone
	}
	copy(rows[n:], scratch)
	return n
}

// one returns 1 for true and 0 for false, without a branch.
func one(b bool) int {
	if b {
		return 1
	}
	return 0
}
