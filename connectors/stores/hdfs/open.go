package hdfs

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"slices"
	"sort"
	"strings"

	"github.com/colinmarc/hdfs/v2"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/meter"
)

// This file finds the visible length of files that a writer holds open. The name node lists them with the length of
// an earlier flush, and does not mark them. But it charges them for a whole last block, so one request for the space
// of a folder shows whether it has any.

// openInfo describes a file whose data nodes have more bytes than the name node knows of.
type openInfo struct {
	os.FileInfo
	visible int64
}

func (o openInfo) Size() int64 { return o.visible }

// openMark begins the ETag of an openInfo.
const openMark = "open-"

// readDirVisible is like readDir, with the visible lengths of the files.
func (c *cluster) readDirVisible(ctx context.Context, dir string) iter.Seq2[os.FileInfo, error] {
	return func(yield func(os.FileInfo, error) bool) {
		var open map[string]bool
		hasFolders := false
		for info, err := range c.readDir(ctx, dir) {
			if err == nil && info.IsDir() {
				hasFolders = hasFolders || !connectors.Hidden(info.Name())
			} else if err == nil && mayBeLog(dir, info) {
				if open == nil && !hasFolders { // the space of a tree costs the name node more than a few files do
					open, err = c.openIn(ctx, dir, replicas(info))
				}
				_, wasOpen := c.open.Load(fileID(info)) // it may have been closed since it was listed
				if err == nil && (open == nil || open[info.Name()] || wasOpen) {
					info, err = c.visible(ctx, path.Join(dir, info.Name()), info)
				}
			}
			if !yield(info, err) || err != nil {
				return
			}
		}
	}
}

func mayBeLog(dir string, info os.FileInfo) bool {
	isHidden := connectors.Hidden(info.Name()) || strings.Contains(dir, connectors.WritingFolder)
	return isFile(info) && !isHidden && readable(info, dir) == nil
}

func replicas(info os.FileInfo) int64 {
	st, _ := info.Sys().(*hdfs.FileStatus)
	return int64(st.GetBlockReplication())
}

// openIn returns the names in dir that may be open: those whose space is not their length times the usual number of
// replicas. It asks about the newest first, until they explain the space of the folder.
func (c *cluster) openIn(ctx context.Context, dir string, usual int64) (map[string]bool, error) {
	open := map[string]bool{}
	unexplained, err := c.excess(ctx, dir, usual)
	if unexplained == 0 || err != nil {
		return open, err
	}
	var entries []os.FileInfo
	for info, err := range c.readDir(ctx, dir) {
		if err != nil {
			return nil, err
		}
		entries = append(entries, info)
	}
	slices.SortFunc(entries, func(a, b os.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for i := 0; i < len(entries) && unexplained != 0; i++ {
		excess, err := c.excess(ctx, path.Join(dir, entries[i].Name()), usual)
		if err != nil {
			return nil, err
		}
		open[entries[i].Name()] = excess != 0
		if unexplained != unknownExcess {
			unexplained -= excess
		}
	}
	return open, nil
}

// unknownExcess is the excess of what the name node refuses to sum up, such as a folder with a private subfolder.
const unknownExcess = -1 << 50

// excess returns the space that a file or folder takes beyond that of its bytes.
func (c *cluster) excess(ctx context.Context, name string, replicas int64) (int64, error) {
	return get(ctx, c, meter.Listing, func(u *session) (int64, error) {
		sum, err := u.client.GetContentSummary(name)
		switch {
		case err == nil:
			return sum.SizeAfterReplication() - replicas*sum.Size(), nil
		case isResponse(err):
			return unknownExcess, nil
		}
		return 0, err
	})
}

// visible returns the present version of a listed file, with the length that a reader can get.
func (c *cluster) visible(ctx context.Context, name string, listed os.FileInfo) (os.FileInfo, error) {
	info, err := get(ctx, c, meter.Listing, func(u *session) (os.FileInfo, error) {
		f, err := u.client.Open(name)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		if err := locateBlocks(f); err != nil {
			return nil, err
		}
		// The library tells the length only by refusing to seek beyond it, which takes no request.
		const longestBlock = 1<<31 - 1
		known := f.Stat().Size()
		more := sort.Search(longestBlock, func(n int) bool {
			_, err := f.Seek(known+int64(n)+1, io.SeekStart)
			return err != nil
		})
		if more == 0 {
			return f.Stat(), nil
		}
		return openInfo{f.Stat(), known + int64(more)}, nil
	})
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) { // reading the file reports these
		return listed, nil
	}
	if _, isOpen := info.(openInfo); isOpen {
		c.open.Store(fileID(info), true)
	} else if err == nil {
		c.open.Delete(fileID(info))
	}
	return info, err
}

// locateBlocks makes the library look up the blocks of f, and ask a data node for the length of an unfinished one.
func locateBlocks(f *hdfs.FileReader) error {
	_, err := f.Read(nil)
	var remote hdfs.Error
	switch {
	case err == io.EOF:
		return nil
	case errors.As(err, &remote) && strings.HasSuffix(remote.Exception(), ".FileNotFoundException"):
		return fs.ErrNotExist
	case errors.As(err, &remote) && strings.HasSuffix(remote.Exception(), ".AccessControlException"):
		return fs.ErrPermission
	}
	return err
}
