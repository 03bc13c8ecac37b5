// Package fragmentcache caches the outputs of tasks that aggregate files or find their top N rows. A later task with
// the same operators over the same versions of the same files need not run. One new file invalidates a cached result,
// but only a few fragments.
//
// Read Stage first, then Task. Package diskcache has the rules that all keys follow.
//
// A task can be cached only if its output depends on nothing but its files and the rows that are broadcast to its
// joins (see Cacheable). Its key has three parts:
//
//   - The digest of the stage: operators, table definitions, time zone and settings. It leaves out aliases, the IDs of
//     nodes and the user, so that similar queries share outputs. Row filters and masks are operators, so they are in
//     it. So are the broadcast rows themselves (see fragmentstore.Lookup), which therefore may come from anywhere.
//   - The filters of the scan (see Task.placeFor). One that is true for all rows of the split is in the key without the
//     constants that it compares with. A query over a sliding time window therefore recomputes only the splits at the
//     edges.
//   - The ranges of the split, with their versions and partition values. Package splits cuts by names,
//     and not by the bytes listed so far, so that queries over different windows get the same splits.
//
// A hit must look like a run, so the warnings and the counts of bad data are stored with the rows. The output of a task
// that has met a damaged file is not stored, because the cause may have been a broken connection.
//
// In a cluster, workers return only tiny fragments, so that small reports outlive them. They keep the others, and the
// coordinator stores a mark that names the holder. A worker reuses a fragment only if the coordinator has found that
// mark, so the coordinator alone decides what is valid.
//
// The tests are in cluster/instance/querytest.
// TestWhatIsTheSameTask and TestWhatIsNotKept guard the key, and TestSlidingWindowsComputeTheirEdges the reuse.
package fragmentcache
