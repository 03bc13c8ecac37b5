// Package filesource finds the files of a table. A table and a filter go in, and files come out as they are needed,
// with their partitions and the times that their rows can have. It reads files only to compare twins.
//
// Read Source first, then origin and Source.ByTime.
//
// # Listing
//
// An archive can have millions of files, of which a query wants one hour. Listing costs requests, so the package
// chooses between two ways for each folder (see walk.narrows). If a pattern or a date can rule out some of what is
// below, it lists one level and descends into the rest. Otherwise it lists everything below at once, which takes one
// request for a thousand files. A flat folder with dates in its names is treated as a tree, by jumping ahead in a
// sorted listing (see branch). A listing of everything still tells the store which folders it need not enter (see
// walk.avoidFolders).
//
// These invariants hold for both ways:
//
//   - Each file passes the same tests (see walk.sieve), so the choice never changes which files come out.
//   - A branch is left out only if no file in it can be wanted. This relies on the times of a file being within those
//     of its folder. A path without a date is never ruled out by time.
//   - Files pass visibility.Filter with all the markers that can hide them. A listing of some names of a folder would
//     miss those, so walk.markers lists them separately and passes them down.
//   - List returns files in the order of their paths, although it lists folders concurrently. Of several names of one
//     file, the same one is therefore read each time (see aliases).
//   - A file waits until the listing has passed the names that its twins can have (see walk.decided).
//
// There are two more ways to go through a tree. Source.ByTime keeps folders and files in one heap, and lists a folder
// only when it comes to the top, so a query for the newest rows stops early. If it does not, the rest is listed in bulk
// (see search.listInBulkIfDue). Survey is for inference: beyond wholeTree files, it lists a few branches of each shape,
// at a cost that does not grow with the age of an archive. If planning or the table's metadata has already named the
// files, nothing is listed (see known).
//
// # Accepted risks
//
// Only the listing of a local folder of logs is a snapshot (see rotation.Scope).
// The catalog isolates winnow's own writes, but a file that another program adds meanwhile
// may or may not come out. If a listed file is replaced, reading it fails with connectors.ErrChanged, and the
// coordinator starts the statement again if it still can.
//
// Pruning by time believes the filter about the dates in paths. The planner decides when those can be trusted, and
// widens the filter for files that are known to contradict them. A survey can miss a rare kind of file.
//
// The tests are in cluster/instance/querytest.
// TestFilesAreThoseThatThePatternNames and TestPruningChangesNoResult compare random trees with a model.
// TestMarkersApplyToNarrowListings guards the markers, and TestFewRowsCostFewRequests the cost.
package filesource
