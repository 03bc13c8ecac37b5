package scan

import (
	"sync/atomic"

	"github.com/winnowdb/winnow/exec/prune/scantimes"
)

// fillCost measures what filling the column cache adds to a scan with predicates: the values of the rows that these
// reject would otherwise not be decoded at all. The tasks of the scan in one process share it.
type fillCost struct {
	rows, matches         atomic.Int64
	textBytes, valueBytes atomic.Int64
}

// fillCostKey is the key of a scan's fillCost in Env.Shared.
type fillCostKey struct{ scanID uint32 }

// add records rows that were decoded without predicates.
func (c *fillCost) add(rows, matches int, textBytes, valueBytes int64) {
	c.rows.Add(int64(rows))
	c.matches.Add(int64(matches))
	c.textBytes.Add(textBytes)
	c.valueBytes.Add(valueBytes)
}

// isDear reports whether filling costs about as much as the scan itself, as it does for a query that lists the errors
// of a log with most of their columns. Anything cheaper is better paid at once, since a later fill repeats the scan.
func (c *fillCost) isDear() bool {
	const leastText, rowsPerMatch = 1 << 20, 16
	text := c.textBytes.Load()
	isSelective := c.matches.Load()*rowsPerMatch < c.rows.Load()
	copiesMostText := 3*c.valueBytes.Load() > 2*text
	return text >= leastText && isSelective && copiesMostText
}

// postponesFill reports whether the columns of the open file are left to a second query because they are dear. Remote
// files are never left, since that query would have to download them again.
func (s *scan) postponesFill() bool {
	isFirstRead := !s.caching.Again && !s.caching.Analyze
	return isFirstRead && isLocal(s.file.rng) && s.fillCost.isDear()
}

// postponesStatistics reports whether the statistics of the open file are left to a second query too, so that rejected
// rows need not be decoded at all. A dated file gets them at once, because other queries find its late rows by them.
func (s *scan) postponesStatistics() bool {
	return s.postponesFill() && !scantimes.MayBeDated(s.file.rng)
}
