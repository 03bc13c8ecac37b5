package diskcache

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// The names of the files that the cache folder contains besides its entries. A folder that the user chose may also contain unrelated files, which are
// neither counted nor deleted.
const (
	ledgerName   = "winnow-size"
	draftsFolder = "winnow-drafts" // entries that are being written
	tagName      = "CACHEDIR.TAG"
	// Older releases write their drafts next to the entries, with this prefix and a number.
	oldDraftPrefix = "new-"

	tagText = "Signature: 8a477f597d28d172789f06886806bc55\n# This folder is the cache of winnow. It can be deleted at any time.\n"
)

// statFolder returns the file information of the cache folder. It returns an error if the folder must not be used.
func (c *Cache) statFolder() (os.FileInfo, error) {
	info, err := os.Stat(c.dir)
	if err == nil && c.own && !mine(info) {
		err = fmt.Errorf("%s belongs to another user, or others may write to it", c.dir)
	}
	c.trusted.Store(err == nil)
	return info, err
}

// createFolder creates the cache folder. It refuses to create the default folder in another user's home folder, because that user would then be unable
// to use the cache. This situation arises under sudo if $HOME is preserved.
func (c *Cache) createFolder() error {
	for dir := c.dir; c.own && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if info, err := os.Stat(dir); err == nil {
			if !mayCreateIn(info) {
				return fmt.Errorf("%s belongs to another user", dir)
			}
			break
		}
	}
	return os.MkdirAll(c.dir, 0o700)
}

// markFolder restricts the default cache folder to its owner, which is necessary if winnow demo created the folder. It also marks the folder so that
// backup programs skip it. The cache works even if either step fails, because its files are private anyway.
func (c *Cache) markFolder() {
	if info, err := os.Stat(c.dir); err == nil {
		os.Chmod(c.dir, info.Mode()&^0o077)
	}
	if tag, _ := os.ReadFile(c.path(tagName)); string(tag) != tagText {
		os.WriteFile(c.path(tagName), []byte(tagText), 0o600)
	}
}

// kindOf returns the kind of the cache entry that has the given file name. It returns false if name is not the file name of an entry.
func kindOf(name string) (Kind, bool) {
	hash, extension, _ := strings.Cut(name, ".")
	switch k := Kind(extension); k {
	case Objects, Statistics, Fragments, Columns:
		return k, len(hash) == 2*hashBytes && strings.Trim(hash, "0123456789abcdef") == ""
	}
	return "", false
}

func isEntry(name string) bool {
	_, ok := kindOf(name)
	return ok
}

func isOldDraft(name string) bool {
	number, ok := strings.CutPrefix(name, oldDraftPrefix)
	return ok && number != "" && strings.Trim(number, "0123456789") == ""
}

// isDraft reports whether name is the file name of an unfinished entry: the name of an entry, followed by a dash and a number.
func isDraft(name string) bool {
	entry, _, cut := strings.Cut(name, "-")
	return cut && isEntry(entry)
}

// eachFile calls visit for each regular file in dir. The function wanted selects the files by name. A missing folder is treated as empty.
func eachFile(dir string, wanted func(name string) bool, visit func(os.FileInfo)) error {
	d, err := os.Open(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer d.Close()
	for {
		files, err := d.ReadDir(1024)
		for _, f := range files {
			if !f.Type().IsRegular() || !wanted(f.Name()) {
				continue
			}
			if info, err := f.Info(); err == nil { // otherwise it was just deleted
				visit(info)
			}
		}
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// diskBlock is the unit, in bytes, in which disk space is allocated to files.
const diskBlock = 4 << 10

// onDisk rounds a file size of n bytes up to whole disk blocks. The result is what counts towards the cache's size limit.
func onDisk(n int64) int64 { return (n + diskBlock - 1) / diskBlock * diskBlock }
