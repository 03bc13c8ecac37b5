package shell

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/exec/output/render"
	"github.com/winnowdb/winnow/proto/warning"
)

// SummaryFor returns the summary line to write to w. Scripts parse the full line, so only a terminal gets a brief one.
func SummaryFor(w io.Writer, sum coord.Summary) string {
	if isTerminal(w) {
		return briefSummary(sum)
	}
	return coord.Describe(sum)
}

// briefSummary returns the rows, the time, and those counters that say something.
func briefSummary(sum coord.Summary) string {
	st := sum.Stats
	parts := []string{counted(sum.Rows, "row") + " in " + elapsedText(sum.Elapsed)}
	add := func(matters bool, text string) {
		if matters {
			parts = append(parts, text)
		}
	}
	count := func(n int64, noun, rest string) { add(n > 0, counted(n, noun)+rest) }
	add(sum.Engine != "", "from "+sum.Engine+" as "+cmp.Or(sum.EngineID, "no query"))
	add(sum.Cached, "from the result cache")
	if !sum.Cached {
		read := "read " + BytesText(st.BytesRead)
		if st.Files > 1 {
			read += " from " + counted(st.Files, "file")
		}
		add(st.BytesRead > 0, read)
		avoided := history.AvoidedOf(st)
		foundNothing := st.Files == 0 && st.BytesRead == 0 && st.RowsRead == 0 && avoided == history.Avoided{}
		add(sum.Scans > 0 && foundNothing, "no files read")
		for _, a := range avoided.ByReason() {
			count(a.Files, "file", " "+a.Reason)
			add(a.Files == 0 && a.Bytes > 0, BytesText(a.Bytes)+" "+a.Reason) // a part of a large file
		}
	}
	// Every query by path reads a sample, which is worth a mention only if it is large and has cost more than the scan.
	more := sum.Requests.BesidesScan()
	isLarge := more.Bytes >= 10<<20 || more.Requests >= 100
	add(isLarge && more.Bytes > st.BytesRead, BytesText(more.Bytes)+" read besides the scan")
	kept, total := int64(sum.PartitionsKept), int64(sum.PartitionsTotal)
	add(kept < total, render.Thousands(kept)+" of "+counted(total, "partition"))
	count(st.BadRows, "corrupt row", "")
	count(st.BadValues, "bad value", "")
	count(st.ExtraFields, "row", " with extra fields")
	count(st.LongLines, "long line", "")
	count(st.BadUtf8, "value", " with bad UTF-8")
	add(st.SpilledBytes > 0, "spilled "+BytesText(st.SpilledBytes))
	return strings.Join(parts, ", ")
}

func counted(n int64, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return render.Thousands(n) + " " + noun
}

func elapsedText(d time.Duration) string {
	switch {
	case d < time.Second:
		return fmt.Sprintf("%d ms", max(1, d.Milliseconds()))
	case d < time.Minute:
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return fmt.Sprintf("%d min %d s", d/time.Minute, d%time.Minute/time.Second)
}

// WarningsFor returns the warnings and notes to write to w. A terminal does not get the schemas of paths.
func WarningsFor(w io.Writer, all warning.List) warning.List {
	if isTerminal(w) {
		return sample.WithoutSchemas(all)
	}
	return all
}
