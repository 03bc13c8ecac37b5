package aggregate

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/op"
)

// topGroups drops the partial states of groups that cannot be among the top groups when ranked by an additive aggregate, such as a count. It helps
// if a query needs only a few of many groups.
//
// The groups are divided into buckets by the hash of their keys. A group's sum is at most the sum of its bucket, as in a count-min sketch (Cormode and
// Muthukrishnan, J. Algorithms 55, 2005). The largest partial states of different buckets yield a threshold that enough groups are known to reach, as in
// TPUT (Cao and Wang, PODC 2004). Groups in buckets whose sum is below the threshold are dropped.
type topGroups struct {
	sort      op.TopKeyFilter
	column    int // of the partial states
	threshold int64
}

// bucket holds the sum and the maximum of the partial states of all keys that hash to the bucket.
type bucket struct{ sum, largest int64 }

const (
	// maxTopGroups is the largest number of groups for which the filter is used.
	maxTopGroups = 1 << 10
	// rowsPerBucket is how many rows share a bucket on average.
	rowsPerBucket = 8
)

func (t *topGroups) states(rec arrow.Record) *array.Int64 { return rec.Column(t.column).(*array.Int64) }

// narrow removes the rows of buckets below the threshold from the whole input, and returns how many rows are left.
func (t *topGroups) narrow(input []heldBatch, buckets []bucket) (left int) {
	for _, b := range input {
		for i, n := range t.states(b.rec).Int64Values() {
			to := &buckets[placeOf(b.hashes[i], len(buckets))]
			to.sum += n
			to.largest = max(to.largest, n)
		}
	}
	t.threshold = findThreshold(buckets, int(t.sort.Limit()))
	for k, b := range input {
		if t.threshold > 1 { // nearly every bucket reaches 1
			input[k].rows = t.reaching(b.rows, b.hashes, buckets)
		}
		left += len(input[k].rows)
	}
	return left
}

// reaching returns the rows whose buckets reach the threshold, in the memory of rows.
func (t *topGroups) reaching(rows []int32, hashes []uint32, buckets []bucket) []int32 {
	n := 0
	for i, hash := range hashes {
		rows[n] = int32(i)
		n += one(buckets[placeOf(hash, len(buckets))].sum >= t.threshold)
	}
	return rows[:n]
}

// findThreshold returns the largest sum that at least limit groups are known to reach.
func findThreshold(buckets []bucket, limit int) int64 {
	first := make([]int64, 0, limit+1) // ascending
	for i := range buckets {
		n := buckets[i].largest
		if len(first) == limit && n <= first[0] {
			continue
		}
		at, _ := slices.BinarySearch(first, n)
		first = slices.Insert(first, at, n)
		first = first[max(0, len(first)-limit):]
	}
	if len(first) < limit {
		return 0
	}
	return first[0]
}

// contenders removes those that cannot be among the top from some rows of rec, each of which is a whole group.
func (t *topGroups) contenders(rec arrow.Record, rows []int32) []int32 {
	states := t.states(rec)
	sums := states.Int64Values()
	n, threshold := 0, t.threshold
	for _, i := range rows {
		rows[n] = i
		n += one(sums[i] >= threshold)
	}
	rows = rows[:n]
	if len(rows) > 0 && t.sort.Bounded() { // most groups may tie at the threshold, and only the sort knows if it needs more
		first := array.NewSlice(states, int64(rows[0]), int64(rows[0]+1))
		defer first.Release()
		if len(t.sort.Candidates(first)) == 0 {
			t.threshold = sums[rows[0]] + 1
		}
	}
	return rows
}
