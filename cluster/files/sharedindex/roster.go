package sharedindex

import (
	"cmp"
	"encoding/binary"
	"slices"
	"sort"

	"github.com/klauspost/compress/s2"
	"github.com/zeebo/xxh3"
)

// This file says which files and blocks a segment of terms has.

const (
	filesPerPage = 1024
	// mostRosterBytes limits a merged segment, because the merge holds its roster in memory.
	mostRosterBytes = 32 << 20
	blockBytes      = 64 // that a block takes there besides its notes
	mostBlocks      = mostRosterBytes / blockBytes
)

// fileID identifies one version of a listed range.
type fileID struct {
	modified int64
	hash     uint64
}

func idOf(key Key) fileID {
	var name [8]byte
	binary.LittleEndian.PutUint64(name[:], key.Member.Name)
	return fileID{key.From, xxh3.HashSeed(name[:], key.Member.Version)}
}

func (a fileID) compare(b fileID) int {
	return cmp.Or(cmp.Compare(a.modified, b.modified), cmp.Compare(a.hash, b.hash))
}

// appendIDs encodes the seconds since the last file and the hash of each, as varints.
func appendIDs(b []byte, ids ...fileID) []byte {
	last := int64(0)
	for _, id := range ids {
		b = appendNumbers(b, uint64(id.modified-last), id.hash)
		last = id.modified
	}
	return b
}

func (f *fields) ids(count int) []fileID {
	ids, last := make([]fileID, count), int64(0)
	for i := range ids {
		last += int64(f.number())
		ids[i] = fileID{last, f.number()}
	}
	return ids
}

// Part names one block of a listed range. The zero Part is the whole range.
type Part struct {
	Cut          uint64 // identifies the way in which the range was divided
	Index, Count int
}

// block is what a segment knows about a block besides its terms.
type block struct {
	Part
	notes    string
	overfull bool // it has too many terms to list, so every lookup finds it
}

// fileBlock is a block of a certain file. A segment numbers its blocks in the order of compare.
type fileBlock struct {
	file fileID
	block
}

func (a fileBlock) compare(b fileBlock) int {
	return cmp.Or(a.file.compare(b.file), cmp.Compare(a.Cut, b.Cut), a.Count-b.Count, a.Index-b.Index,
		cmp.Compare(a.notes, b.notes))
}

// roster has the files of a segment and their blocks. Its encoding is compressed, and consists of varints:
//
//	the number of files
//	for each page of files: its first and last file, its digest and its length
//	for each run: the number of its files and of the blocks of each
//	    for each of those blocks: its Part, 1 if it is overfull, the length of its notes, those notes
type roster struct {
	files, blocks int
	bytes         int // see mostRosterBytes
	pages         []filePage
	runs          []fileRun
}

// filePage describes a page of files.
type filePage struct {
	section
	first, last fileID
	digest      uint64   // of its contents
	ids         []fileID // nil until they are read, or recognized in a listing
}

// fileRun is a series of files whose blocks are described alike, as nearly all small files are.
type fileRun struct {
	firstFile, firstBlock, files int
	blocks                       []block // of each file
}

// newRoster returns the roster of sorted and distinct blocks.
func newRoster(all []fileBlock) *roster {
	r := &roster{}
	var ids []fileID
	var ofFile []block
	for i, b := range all {
		ofFile = append(ofFile, b.block)
		if i+1 == len(all) || all[i+1].file != b.file {
			r.addFiles(1, ofFile)
			ids, ofFile = append(ids, b.file), nil
		}
	}
	for ids := range slices.Chunk(ids, filesPerPage) {
		contents := appendIDs(nil, ids...)
		place := section{r.end(), int64(len(contents)) + checksumBytes}
		r.pages = append(r.pages, filePage{place, ids[0], ids[len(ids)-1], xxh3.Hash(contents), ids})
	}
	return r
}

func (r *roster) addFiles(count int, blocks []block) {
	if len(r.runs) == 0 || !slices.Equal(r.runs[len(r.runs)-1].blocks, blocks) {
		r.runs = append(r.runs, fileRun{firstFile: r.files, firstBlock: r.blocks, blocks: blocks})
	}
	r.runs[len(r.runs)-1].files += count
	r.files += count
	r.blocks += count * len(blocks)
	for _, b := range blocks {
		r.bytes += count * (blockBytes + len(b.notes))
	}
}

// end returns where the pages of files end.
func (r *roster) end() int64 {
	if len(r.pages) == 0 {
		return 0
	}
	return r.pages[len(r.pages)-1].end()
}

// blocksOf returns the blocks of the file with a number, and the number of the first.
func (r *roster) blocksOf(file int) (_ []block, first int) {
	run := r.runs[sort.Search(len(r.runs), func(i int) bool { return r.runs[i].firstFile > file })-1]
	return run.blocks, run.firstBlock + (file-run.firstFile)*len(run.blocks)
}

// pageOf returns the only page that can have a file.
func (r *roster) pageOf(id fileID) (page int, ok bool) {
	page = sort.Search(len(r.pages), func(i int) bool { return r.pages[i].last.compare(id) >= 0 })
	return page, page < len(r.pages) && r.pages[page].first.compare(id) <= 0
}

func (r *roster) encode() []byte {
	b := appendNumbers(nil, r.files)
	for _, p := range r.pages {
		b = appendNumbers(appendIDs(b, p.first, p.last), p.digest, uint64(p.length))
	}
	for _, run := range r.runs {
		b = appendNumbers(b, run.files, len(run.blocks))
		for _, one := range run.blocks {
			overfull := uint64(0)
			if one.overfull {
				overfull = 1
			}
			b = appendNumbers(b, one.Cut, uint64(one.Index), uint64(one.Count), overfull)
			b = appendBytes(b, []byte(one.notes))
		}
	}
	//lint:ignore SA1019 stored indexes are in S2
	return s2.EncodeBetter(nil, b)
}

func decodeRoster(encoded []byte) (*roster, error) {
	f, r := compressedFields(encoded), &roster{}
	files := f.upTo(mostBlocks)
	for len(r.pages)*filesPerPage < files {
		ends := f.ids(2)
		p := filePage{first: ends[0], last: ends[1], digest: f.number()}
		p.section = section{r.end(), int64(f.upTo(mostSectionBytes))}
		r.pages = append(r.pages, p)
	}
	for f.hasMore() && r.blocks < mostBlocks {
		count := f.upTo(files)
		blocks := make([]block, f.upTo(mostBlocks))
		for i := range blocks {
			blocks[i].Part = Part{f.number(), int(f.number()), int(f.number())}
			blocks[i].overfull = f.upTo(1) == 1
			blocks[i].notes = string(f.bytes())
		}
		r.addFiles(count, blocks)
	}
	if r.files != files || r.blocks > mostBlocks {
		return nil, errDamaged
	}
	return r, f.err()
}
