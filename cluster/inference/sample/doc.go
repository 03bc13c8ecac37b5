// Package sample infers a table from samples of its files, and corrects it when a statement finds data that the samples
// did not show. Package infer makes the guess itself.
//
// Read Infer first, then Guesses.
//
// A query on a path must start without reading all its files, yet should not lose a value because the sample was small.
// Inference therefore takes these steps:
//
//  1. filesource.Survey lists the files, or a part of a large tree.
//  2. A sorter groups them by the shapes of their paths, looks at a few of each group, and merges groups that look
//     alike into kinds. A single table reads one kind, and names the others (see otherkinds.go).
//  3. spread chooses maxOpened files, and the newest. They are sampled at the start, the middle and the end. Archived
//     objects belong to the table, but this step and the last open one only if there is no other to choose.
//  4. infer.Infer makes the definition.
//
// From a remote store, the bytes for steps 2 and 3 are requested at once (see preload.go).
//
// If a file changes between steps 1 and 3, inference starts again, within maxListings. An outage is an error, because a
// table that is inferred without the file would depend on chance.
//
// # Correction
//
// The table of a query by path is marked as guessed, and its scan fails at a record that does not fit. Guesses.Correct
// adds that record to the samples and infers the table again, and the coordinator restarts the statement. If the
// statement names an unknown column, the files that it reads are searched for the name (see reads.go), and then the
// others, within nearSearch or farSearch. If it does not bind at all, it is tried against the plain form of the table
// (see plain.go). A columnar table is corrected from the footers of its other files. A restart keeps the listings and
// the downloads of the statement.
//
// Corrections end: a table is final once a misfit changes nothing, and all tables are after maxRounds.
// Values that do not fit a final table are NULL, with a warning.
//
// A statement can restart only until it has returned a row, so package execution holds back its first rows for a while.
// A later misfit is an error. Each correction is stored, so that the next statement expects it (see recall.go). That one
// still begins with the sample, so two statements can give a column different types.
// A temporary table is corrected likewise (see opened.go). A stored one never is, so its sample is larger (see wide.go).
//
// A Cache keeps the first guess, keyed by the options, the effort and the versions of the surveyed files. It keeps no
// samples, so a correction begins by sampling again (see resample.go). It also keeps each search and correction as a
// step from one definition to the next, which a later statement repeats without reading files (see steps.go).
//
// TestKindsOfFiles and TestCacheFollowsFilesAndOptions guard this, as does TestRandomFilesByPath in
// cluster/instance/tabletest, which writes random tables and reads them back by path.
package sample
