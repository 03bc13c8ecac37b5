package demo

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"time"
)

const (
	trailDays    = 14
	trailEvents  = 40 // in each file
	trailAccount = "111122223333"
	trailRegion  = "eu-west-1"
)

var trailCalls = []string{"GetObject", "PutObject", "ListObjects", "DeleteObject", "PutBucketPolicy"}

// writeTrail writes the events of the hour that begins at t, in the folders and under the name that CloudTrail uses.
func writeTrail(dir string, t time.Time, r *rand.Rand) error {
	const event = `{"eventVersion":"1.09","eventTime":%q,"eventSource":"s3.amazonaws.com","eventName":%q,` +
		`"sourceIPAddress":%q}`
	events := make([]string, trailEvents)
	for i := range events {
		at := t.Add(time.Duration(i) * time.Hour / trailEvents)
		events[i] = fmt.Sprintf(event, at.Format(time.RFC3339), trailCalls[zipf(r, len(trailCalls))], demoIP(r))
	}
	sent := t.Add(time.Hour)
	folder := filepath.Join(dir, "trail", "AWSLogs", trailAccount, "CloudTrail", trailRegion, sent.Format("2006/01/02"))
	stamp := sent.Format("20060102T1504Z")
	name := fmt.Sprintf("%s_CloudTrail_%s_%s_%016x.json.gz", trailAccount, trailRegion, stamp, r.Uint64())
	return writeFile(filepath.Join(folder, name), func(w *bufio.Writer) {
		fmt.Fprintf(w, `{"Records":[%s]}`, strings.Join(events, ","))
	})
}
