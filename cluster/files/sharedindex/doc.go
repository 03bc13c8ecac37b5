// Package sharedindex keeps file statistics in a folder of any store, where every process finds them. It is the second
// place of the summaries that package skipping keeps in the disk cache, under the same kinds and versions of files.
//
// Read Index first, then segment and Index.Commit.
//
// # Segments
//
// The folder holds segments, which are written once under a name of their own and never changed. Each has one kind of
// summary for thousands of files. There is no manifest and no lock: a reader lists the folder, and the names tell which
// segments can know a file, by its folder and by the time of its last change. Logs arrive in the order of time, so a
// query for one day opens one segment.
//
// Bloom filters are nearly all of the bytes, and a lookup needs one block of each. A segment therefore stores them in
// stripes: stripe k has the blocks of all its filters for the k-th part of the hashes. One request tests a word against
// all files of a segment.
//
// # Why it cannot change a result
//
// An entry states a fact about one version of one file, and is found only by a query that has listed that version. So
// entries are never outdated, only useless, and any subset of them is a valid index. Whatever is missing, fails its
// checksum or has another Format counts as unknown, and the file is read. Two writers at once store some facts twice,
// and a later one removes the repetitions. A reader whose segment is merged away meanwhile reads those files.
//
// The entries of package timeindex are the exception. They are found before the listing, and can only add files to it.
//
// TestSharedIndexHistories in package skipping compares random histories with a session that has no statistics.
package sharedindex
