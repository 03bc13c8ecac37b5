// Package infer finds the definition of a table from samples of its text files: format, delimiter, header, and columns
// with their types. It also says how certain it is about each part. It does not read files; the caller passes parts of
// their text, decompressed. Package sample chooses those parts, and corrects a wrong guess.
//
// Read Infer first.
//
// Most text fits several formats: a log line is also a row of fields between spaces, and 01234 is also a number. A
// wrong guess would give wrong results without an error, so the package keeps to these rules:
//
//   - Infer never fails. Text in no known format becomes a table of lines, with a note.
//   - The result is an ordinary definition, which Guess.DDL prints. A user can review it, correct it and keep it.
//   - A column gets a type only if that loses nothing of its values, apart from words for missing ones and a few
//     damaged times of a log (see despiteDamage). Numbers with a few words among them remain strings, with a property
//     by which queries still compute with them (see mostly.go).
//   - A doubtful choice gets a note, which becomes a warning or a comment in the definition.
//   - The columns and rows of a named log format never change, because stored definitions refer to the name.
//     Improvements are spelled out in properties instead (see revised.go).
//
// Infer converts the samples to UTF-8, looks for an envelope such as that of a container log, and sets aside files of
// another kind than most. Then judge tries the formats in a fixed order, and the first that fits wins. Those that are
// rarely detected by mistake come first: JSON, logs whose directives name their fields, clear tables, known logs,
// key=value pairs, and then looser layouts. Lines that the winner leaves unexplained can add further formats (see
// mixture.go).
//
// That format is the one which the table declares. Scans read files and lines of other formats as what they are (see
// scans.go), so the table only needs their columns (see others.go and merge.go).
//
// A known log must match most entries, and nearly all if it has no message column to take the rest (see Log.guess).
// Compiling all patterns would take longer than the rest of inference, so a cheap outline rules out most formats first.
//
// Better inference changes the columns of a path, which would break the statements that name the former ones.
// Options.Plain therefore still gives the records as they are stored, without envelopes removed or addedFormats.
//
// The rules are heuristics, and a sample proves nothing about the rest of the data. TestInfer pins the guesses for
// small samples, and FuzzInfer checks that any text gives a table. TestInferenceSuite in cmd/winnow creates and queries
// the tables of testdata/inference.
package infer
