package sharedindex

import "fmt"

// DecoderRevision counts the changes to what a summary says about a file: its values, its times and its flaws. Raising
// it makes ANALYZE read every archive again, and not raising it lets queries skip files by what older decoders saw.
// TestStatisticsArePinned in package querytest notices such a change in its sample files.
const DecoderRevision = 0

// RevisionText returns a revision as it is hashed into a Kind. Version 0.3.0 hashed its own number there, so that is the
// text of revision 0.
func RevisionText(revision int) string { return fmt.Sprintf("0.3.%d", revision) }
