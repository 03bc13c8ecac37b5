// Package sharedindex keeps file statistics in a folder of any store, where every process finds them. It is the second
// place of the summaries that package skipping keeps in the disk cache, under the same kinds and versions of files.
//
// Read Index first, then termSegment and Index.Commit.
//
// # Segments
//
// The folder holds segments, which are written once under a name of their own and never changed. Each has one kind of
// summary for thousands of files. There is no manifest and no lock: a reader lists the folder, and the names tell which
// segments can know a file, by its folder and by the time of its last change. Segments of entries are kept in
// the order of time (order.go), so a query for one day opens one. A release ignores the names of formats that it
// does not know.
//
// A segment is a sequence of sections. Each ends with a checksum that is seeded with the segment's name and the
// section's offset.
//
// Format 1 (encoding.go) has a few bytes for each file, such as the range of its times. Version 0.3.0 also stored Bloom
// filters in it, which are still read (stripes.go).
//
// Format 2 is inverted. It leads from a term, which is the hash of a word or a value, to the blocks that have it. A
// block is a file or a part of one. Its sections are:
//
//	pages of files  the versions of its files, in the order of their last change (roster.go)
//	pages of terms  the sorted terms with their blocks (package postings)
//	the head        the bounds and digests of the pages of files, the blocks of each file, and the length of each page
//
// The name has the length of the head. A lookup reads the heads of all segments at once, and then one page of each for
// each term. It usually reads no page of files, because the digest shows that the listing has the same files. Segments
// merge page by page, so their size does not depend on memory.
//
// Format 3 has the key ranges of a table's folder; see keyranges.go for its fields, and package keyranges for their use.
//
// A tombstone is an empty file named _0_RANDOM_ID_ID…, where each ID is the XXH3 of a segment's name, in hexadecimal.
// It stands in for the deletion of those segments if the store refuses that. Earlier releases ignore it, and read them.
//
// # Memory
//
// Entries beyond a share of the statement's memory go to a spill file (overflow.go). What still grows with the archive
// is a byte for each entry, 16 bytes for each file in the pages of files that a listing needs, and the description of
// each block of a divided file.
//
// # Layouts
//
// A layout says where the blocks of a large file begin. Layouts are a kind of their own in segments of format 1, so
// they are merged and removed like summaries, and version 0.3.0, which never looks that kind up, leaves them alone. The
// key is that of the listed range. The data is a winnowpb.Layout without windows, and is empty for a range that is one
// block. In place of a filter, the entry has the compressed windows of its restart points one after the other, padded
// with zeros. Such a segment has one stripe, of which a query reads only the windows that it needs: the layout has the
// offset, the length and the XXH3 of each. A block whose window is lost is decompressed from the start of its file.
//
// # Why it cannot change a result
//
// An entry states a fact about one version of one file, and is found only by a query that has listed that version. So
// entries are never outdated, only useless, and any subset of them is a valid index. Whatever is missing, fails its
// checksum or has an unknown format counts as unknown, and the file is read. Two writers at once store some facts twice,
// and a later one removes the repetitions. A merge removes its inputs after its output is complete. A reader whose
// segment is merged away meanwhile lists the folder again.
//
// The entries of package timeindex are the exception. They are found before the listing, and can only add files to it.
//
// TestSharedIndexHistories in package querytest compares random histories with a session that has no statistics.
package sharedindex
