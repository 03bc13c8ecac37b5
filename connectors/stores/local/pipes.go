package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// stdinNames are the paths of the standard input of this process.
var stdinNames = []string{connectors.Stdin, "/dev/fd/0", "/proc/self/fd/0"}

func isStdin(file string) bool {
	return slices.Contains(stdinNames, filepath.ToSlash(filepath.Clean(file)))
}

// writerWait is how long a statement waits for a program to open a named pipe for writing.
const writerWait = 10 * time.Second

// Pipes lets a Store read standard input and named pipes like files. A pipe can be read only once, so it is copied to a spill file when it is first
// listed. The spill file has no name, so it disappears no matter how the process ends. Other processes cannot read that file, which is why servers do
// not use Pipes.
type Pipes struct {
	// Stdin returns standard input, or the reason why statements cannot read it.
	Stdin func() (io.Reader, error)

	mu     sync.Mutex
	copies map[string]*pipeCopy // by the name of the pipe
}

// pipeCopy holds the complete contents of a pipe. Its fields may be read once its done channel is closed.
type pipeCopy struct {
	opened, done chan struct{}
	file         sys.File
	size         int64
	ended        time.Time
	err          error
}

// pipeName returns the key of file in Pipes.copies.
func pipeName(file string) string {
	if isStdin(file) {
		return connectors.Stdin
	}
	return filepath.Clean(file)
}

// copyOf returns the copy of the pipe at path, or nil if there is none. p may be nil.
func (p *Pipes) copyOf(path string) *pipeCopy {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.copies) == 0 {
		return nil
	}
	file, err := name(path)
	if err != nil {
		return nil
	}
	return p.copies[pipeName(file)]
}

// begin returns the copy of a pipe, and starts copying if the pipe is new. Neither opening nor reading a pipe can be interrupted, so copying
// continues if the statement is cancelled, and the next statement finds the copy.
func (p *Pipes) begin(m *sys.Machine, file string) *pipeCopy {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c := p.copies[file]; c != nil {
		return c
	}
	if p.copies == nil {
		p.copies = map[string]*pipeCopy{}
	}
	c := &pipeCopy{opened: make(chan struct{}), done: make(chan struct{})}
	p.copies[file] = c
	go func() {
		defer close(c.done)
		c.err = p.fill(c, m, file)
	}()
	return c
}

// fill copies the entire contents of the pipe named by file into a spill file in c.
func (p *Pipes) fill(c *pipeCopy, m *sys.Machine, file string) (err error) {
	var r io.Reader
	if file == connectors.Stdin {
		if r, err = p.Stdin(); err != nil {
			return err
		}
	} else {
		f, err := os.Open(file)
		if err != nil {
			return fault(err)
		}
		defer f.Close()
		r = f
	}
	close(c.opened)
	if c.file, err = m.Spill(); err != nil {
		return fault(fmt.Errorf("cannot store a copy of %s: %w", file, err))
	}
	if c.size, err = io.Copy(c.file, r); err != nil {
		return fault(fmt.Errorf("cannot store a copy of %s: %w", file, errors.Join(err, c.file.Close())))
	}
	c.ended = m.Now()
	return nil
}

// isPipe reports whether file is a named pipe.
func isPipe(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode()&fs.ModeNamedPipe != 0
}

// pipe waits until standard input or a named pipe has been copied completely, and returns the copy as an object with the given path.
func (s *Store) pipe(ctx context.Context, path, file string) (connectors.Object, error) {
	if s.Pipes == nil {
		if isStdin(file) {
			return connectors.Object{}, connectors.NoStdin()
		}
		return connectors.Object{}, diag.Errorf(diag.Unsupported, "%s is a pipe, which a server cannot read", path).
			WithHint("write its content to a file, or run winnow sql without --server")
	}
	c := s.Pipes.begin(s.machine, pipeName(file))
	noWriter := time.NewTimer(writerWait)
	defer noWriter.Stop()
	for opened := c.opened; ; {
		select {
		case <-opened:
			opened = nil
			noWriter.Stop()
		case <-noWriter.C:
			return connectors.Object{}, diag.Errorf(diag.Timeout, "no program opened the pipe %s for writing within %s", path, writerWait).
				WithHint("start the program that writes to it first")
		case <-ctx.Done():
			return connectors.Object{}, context.Cause(ctx)
		case <-c.done:
			return connectors.Object{Path: path, Size: c.size, ETag: "pipe-" + strconv.FormatInt(c.ended.UnixNano(), 16), ModTime: c.ended}, c.err
		}
	}
}

// openRange returns a reader of n bytes of the copy from off.
func (c *pipeCopy) openRange(ctx context.Context, off, n int64) (io.ReadCloser, error) {
	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-c.done:
	}
	if c.err != nil {
		return nil, c.err
	}
	return io.NopCloser(io.NewSectionReader(c.file, off, n)), nil
}
