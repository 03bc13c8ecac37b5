package simd

// The loops in this file serve grouping.

// Sum returns the sum of v, which may wrap around, and that of the upper halves, which shows how often it has.
func Sum(v []int64) (wrapped, upper int64) {
	done, wrapped, upper := sumVectors(v)
	restWrapped, restUpper := sum(v[done:])
	return wrapped + restWrapped, upper + restUpper
}

func sum(v []int64) (wrapped, upper int64) {
	for _, x := range v {
		wrapped, upper = wrapped+x, upper+x>>32
	}
	return wrapped, upper
}

// MarkChanges sets the lowest bit of marks[i] if v[i+1] differs from v[i].
func MarkChanges[T Integer](marks []uint8, v []T) {
	done := markVectors(marks, v[:len(marks)+1])
	markChanges(marks[done:], v[done:])
}

func markChanges[T Integer](marks []uint8, v []T) {
	last := v[0]
	for i, x := range v[1:][:len(marks)] {
		var mark uint8
		if x != last {
			mark = 1
		}
		marks[i] |= mark
		last = x
	}
}

// AddDigits multiplies numbers[i] by scale, and adds v[i] - base as an unsigned digit of at most limit. It returns the
// largest digit.
func AddDigits[T Signed](numbers []uint32, scale uint32, v []T, base int64, limit uint32) uint32 {
	done, most := digitVectors(numbers, scale, v[:len(numbers)], base, limit)
	return max(most, addDigits(numbers[done:], scale, v[done:], base, limit))
}

func addDigits[T Signed](numbers []uint32, scale uint32, v []T, base int64, limit uint32) (most uint32) {
	for i, x := range v[:len(numbers)] {
		digit := uint32(min(uint64(int64(x)-base), uint64(limit)))
		numbers[i] = numbers[i]*scale + digit
		most = max(most, digit)
	}
	return most
}
