package logsearch

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// A scan reads times with an offset, and seconds since 1970, as UTC. Other times stay as they are written, which is taken to be the session's zone.
// Only the text of a record tells which kind it has.

// writtenTime matches a time of day, also after a year as in 2024:10:30:00. Its group has the seconds, and the offset if there is one.
const writtenTime = `\d:\d\d:(\d\d(?:[.,]\d+)?(?: ?(?:Z\b|UTC|GMT|[+-]\d\d:?\d\d\b))?)(?:[^:]|:\D|:?$)`

var (
	findTimes = lazyregexp.New(writtenTime)
	hasOffset = lazyregexp.New(`[ZT+-]`)
)

// toSessionZone makes Time show the clock of the session, judged by the first records.
func (t *Table) toSessionZone(ctx context.Context, c client.Client) error {
	zone := c.State().Zone
	if zone == "UTC" || t.Time == "" || strings.HasPrefix(t.Time, "from_unixtime_ms(") || t.zoned || !t.Records {
		return nil
	}
	rows, err := t.sample(ctx, c, t.Time, t.Text)
	inUTC := 0
	for _, row := range rows {
		if at, err := time.Parse(time.DateTime, row[0]); err == nil && isInUTC(at, row[1]) {
			inUTC++
		}
	}
	t.scanned, t.shifted = t.Time, "from_utc_timestamp("+t.Time+", "+t.Quote(zone)+")"
	if 2*inUTC > len(rows) {
		t.Time = t.shifted
	}
	return err
}

// isInUTC reports whether a record writes its time with an offset or as a number.
func isInUTC(at time.Time, record string) bool {
	for _, written := range findTimes().FindAllStringSubmatch(record, -1) {
		if strings.HasPrefix(written[1], at.Format("05")) {
			return hasOffset().MatchString(written[1])
		}
	}
	return strings.Contains(record, strconv.FormatInt(at.Unix(), 10))
}

// MixedZones is for a table whose files may come from several programs, of which only some write offsets. It makes Time look at the first time in
// the text of each record, which takes longer.
func (t *Table) MixedZones() {
	if t.shifted == "" {
		return
	}
	written := "regexp_extract(" + t.Text + ", " + t.Quote(writtenTime) + ", 1)"
	t.Time = fmt.Sprintf("case when coalesce(substr(%s, 1, 2) <> substr(%s, 18, 2), true) then %s when regexp_like(%[1]s, '%[4]s') then %s else %s end",
		written, t.asText(t.scanned), t.Time, hasOffset(), t.shifted, t.scanned)
	if t.coarse == nil {
		t.coarse = func(op string, seconds int64) string {
			return fmt.Sprintf("%s %s timestamp '%s'", t.scanned, op, time.Unix(seconds, 0).UTC().Format(time.DateTime))
		}
	}
}
