// Package javaregex runs regular expressions of java.util.regex (by the rules of Java 17), because patterns of Hive
// users have that syntax.
//
// Read Regexp first, then Searcher.
//
// Go's regexp has no look-around, back-references or possessive repetitions, and it tried most patterns for logs at
// every byte. Plain backtracking has them, but can take exponential time. Giving up after a time limit made results
// depend on the load of the machine, so all limits here count steps and memory. The invariants are:
//
//   - Every engine finds the match and the groups that Java finds, or leaves the text to the next one.
//   - A search that is too hard is an error, and never counts as no match.
//   - Whether it is too hard depends only on the pattern and the text. It does not depend on earlier texts, and so not
//     on how rows are divided among tasks.
//
// A pattern is parsed into sets and operators. A search then uses the cheapest of these steps that gives a result:
//
//   - A search for literals that every match needs, or begins with, skips most text (literals.go). A long
//     alternation of literals is searched and matched as a whole (list.go). Without such literals, bit masks of the
//     pattern's classes rule out most start positions (startfilter.go). For a pattern that only repeats one class, they
//     give all matches (classruns.go).
//   - A DFA that is built on demand decides whether there is a match (nfa.go, dfa.go). If it only approximates an
//     operator (see isApproximated), it can only rule a match out. It discards its states at maxDFABytes.
//   - A backtracking matcher finds the match and its groups, within a budget that is linear in the length of the text
//     (bytecode.go, matcher.go). Most patterns for logs hardly backtrack, so a search for groups starts here, and turns
//     to the DFA only when attempts fail slowly (see Searcher.next).
//   - If the budget does not suffice, the matcher goes on and remembers what has failed (memo.go). That makes its time
//     linear for nearly all patterns without back-references.
//   - If it reaches maxSteps or maxRetries, an automaton is simulated (simulate.go). For a pattern that has none (see
//     newTagNFA), the search fails with an error.
//
// An Extractor, for the records of a table, first tries layouts: the paths through the pattern that earlier records have
// taken, as fields between delimiters (layout.go, layoutset.go). A record that fits none goes to a DFA that also finds
// groups (tagdfa.go, tracer.go), and when that DFA is full, to a Searcher. The matcher decides every text that fits a
// layout, and the simulation every text that the DFA can, which keeps the third invariant.
//
// So a pattern with back-references can fail on a text that Java would finish in the end. Compile refuses patterns
// beyond maxPattern, maxDepth or maxSize, and a few rare constructs such as \N{name}.
//
// TestJava compares with recorded results of OpenJDK. TestSearcherProperty and TestExtractorOnRandomPatterns use random
// patterns, and TestLinearSteps and TestTooHardWhateverCameBefore guard the limits.
package javaregex
