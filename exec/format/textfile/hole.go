package textfile

import (
	"bufio"
	"bytes"
	"io"

	"github.com/winnowdb/winnow/proto/warning"
)

// HoleStart begins a file with a hole: the NUL bytes that a writer leaves if it keeps its offset after a truncation.
// Fewer of them can begin a text in UTF-16 or UTF-32.
const HoleStart = "\x00\x00\x00\x00"

func hasHole(head []byte) bool { return bytes.HasPrefix(head, []byte(HoleStart)) }

// skipHole makes in begin after its leading NUL bytes, and returns its new first bytes.
func skipHole(in *Input, path string, warn warning.Func) (head []byte) {
	text := bufio.NewReaderSize(&stickyReader{r: in.Reader}, minRead)
	in.Reader = text
	for {
		// The reader of the records meets an error again.
		block, err := text.Peek(minRead)
		nuls := len(block)
		if bytes.Count(block, []byte{0}) < nuls { // much faster than trimming
			nuls -= len(bytes.TrimLeft(block, "\x00"))
		}
		text.Discard(nuls)
		if nuls == len(block) && err == io.EOF {
			warn(warning.NULBytes.Newf("%s has only NUL bytes", path))
		}
		if nuls < len(block) || err != nil {
			head, _ = text.Peek(HeadBytes)
			return head
		}
	}
}

// stickyReader repeats the first error of r.
type stickyReader struct {
	r   io.Reader
	err error
}

func (s *stickyReader) Read(p []byte) (n int, err error) {
	if s.err == nil {
		n, s.err = s.r.Read(p)
	}
	return n, s.err
}
