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

// Besides its entries, the cache has these files. A folder that the user chose may have others, which are neither counted nor deleted.
const (
	ledgerName   = "winnow-size"
	draftsFolder = "winnow-drafts" // entries that are being written
	tagName      = "CACHEDIR.TAG"
	// Older releases write their drafts next to the entries, with this prefix and a number.
	oldDraftPrefix = "new-"

	tagText = "Signature: 8a477f597d28d172789f06886806bc55\n# This folder is the cache of winnow. It can be deleted at any time.\n"
)

// statFolder describes the folder. It fails if the folder must not be used.
func (c *Cache) statFolder() (os.FileInfo, error) {
	info, err := os.Stat(c.dir)
	if err == nil && c.own && !mine(info) {
		err = fmt.Errorf("%s belongs to another user, or others may write to it", c.dir)
	}
	c.trusted.Store(err == nil)
	return info, err
}

// createFolder creates the folder. The default folder is not created in another user's home, as it would be under sudo with the caller's $HOME,
// because that user could then not use it.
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

// markFolder makes the default folder private (it is not if winnow demo created it) and marks it so that backup programs skip it. The cache works even
// if either step fails, because its files are private anyway.
func (c *Cache) markFolder() {
	if info, err := os.Stat(c.dir); err == nil {
		os.Chmod(c.dir, info.Mode()&^0o077)
	}
	if tag, _ := os.ReadFile(c.path(tagName)); string(tag) != tagText {
		os.WriteFile(c.path(tagName), []byte(tagText), 0o600)
	}
}

// kindOf returns the kind of the entry with a file name, or false if it is not the name of an entry.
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

// isDraft reports whether name is that of an entry, followed by a dash and a number.
func isDraft(name string) bool {
	entry, _, cut := strings.Cut(name, "-")
	return cut && isEntry(entry)
}

// eachFile calls visit for the regular files in dir whose names are wanted. A missing folder has none.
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

// diskBlock is the unit in which disks give space to files.
const diskBlock = 4 << 10

// onDisk returns the space that a file of n bytes counts towards the size limit.
func onDisk(n int64) int64 { return (n + diskBlock - 1) / diskBlock * diskBlock }
