package envelope

import (
	"bytes"
	"regexp"
)

// shortestPart is the least number of bytes at which a runtime cuts a line.
const shortestPart = 8 << 10

// OfJSON returns the envelope of a file that begins with text, or nil if the file is ordinary JSON or not JSON. A key
// such as log or records is not enough: the other keys of the envelope must be there too.
func OfJSON(text []byte) *Format {
	if isDocker(text) {
		return Docker
	}
	if bytes.IndexByte(text, '[') < 0 {
		return nil
	}
	values := batchesOf(text)
	const tried = 8 // the first batches may be empty
	for n := 0; n < tried && values.next(); n++ {
		if f := ofBatch(values.value); f != nil {
			return f
		}
	}
	return nil
}

// batchesOf iterates over the JSON values of a file, which may be the items of an array.
func batchesOf(text []byte) cursor {
	values := items(text)
	if values.rest == nil {
		values.rest = text
	}
	return values
}

// LacksEvent reports whether the start of a file may be that of a batch, but ends too early to show an event or the
// keys of the envelope, which can follow the events.
func LacksEvent(start []byte) bool {
	batch := batchesOf(start)
	if !batch.next() || batch.whole {
		return false
	}
	if f := ofBatch(batch.value); f != nil {
		return len(bytes.TrimSuffix(f.Events(start), []byte(truncated))) == 0
	}
	return CutRecord(start) != nil || isArray(fromMember(batch.value, "logevents"))
}

// CutRecord returns the first record of a batch of Azure Monitor or CloudTrail if text ends within it, and else nil.
func CutRecord(text []byte) []byte {
	batch := batchesOf(text)
	batch.next()
	if record := items(fromMember(batch.value, "records")); record.next() && !record.whole {
		return record.value
	}
	return nil
}

// BeginsBatch reports whether text begins with a batch of f, which may be empty or cut. f must have batches.
func (f *Format) BeginsBatch(text []byte) bool {
	batch := batchesOf(text)
	return batch.next() && f.open(&events{}, batch.value)
}

func ofBatch(batch []byte) *Format {
	has := func(object []byte, names ...string) bool { return member(object, names...) != nil }
	first := func(list []byte) []byte {
		c := items(list)
		c.next()
		return c.value
	}
	record := first(azureRecords(batch))
	isOperation := has(record, "operationname") && has(record, "category")
	switch {
	case has(record, "time", "timestamp", "timegenerated") && (isOperation || has(record, "resourceid")):
		return Azure
	case has(batch, "loggroup") && has(batch, "messagetype", "logstream") && isArray(member(batch, "logevents")):
		return CloudWatch
	case has(first(member(batch, "resourcelogs")), "scopelogs", "instrumentationlibrarylogs"):
		return OTLP
	}
	return nil
}

// isDocker reports whether most of the first lines are those of the json-file driver. Log shippers write the same keys,
// but they add others or remove the newlines, and their lines must not be joined.
func isDocker(text []byte) bool {
	const tried = 64
	if !bytes.Contains(text, []byte(`log"`)) { // scans ask this of every file
		return false
	}
	const partBytes = 16 << 10
	lines, good, full, ends := 0, 0, 0, false
	for line := range bytes.Lines(text) {
		if p, ok := strictDockerPart(line); ok {
			good++
			size := p.to - p.from
			if size >= partBytes {
				full++
			}
			ends = ends || p.last || lines == 0 && size >= shortestPart && len(line) == len(text)
		}
		if lines++; lines >= tried && (ends || good == 0) {
			break
		}
	}
	isOneLongLine := full > 0 && full == good
	return (ends || isOneLongLine) && 2*good >= lines
}

// strictDockerPart is dockerPart for a line without other keys. It rejects most JSON at its first key.
func strictDockerPart(line []byte) (p part, ok bool) {
	if !hasDockerKeys(line) {
		return p, false
	}
	return dockerPart(line)
}

func hasDockerKeys(line []byte) bool {
	for m := members(line); m.next(); {
		switch string(m.key) {
		case "log", "stream", "time", "attrs":
		default:
			return false
		}
	}
	return member(line, "time") != nil
}

// Wraps reports whether line is in the envelope f, which must not have batches.
func (f *Format) Wraps(line []byte) bool {
	if f.HasParts() {
		_, ok := f.part(line)
		return ok && (f != Docker || hasDockerKeys(line))
	}
	f.compile.Do(func() { f.prefix = regexp.MustCompile(`^` + f.Prefix) })
	return f.prefix.Match(line)
}

// WithoutCRI returns the payload of a line of a container's log, and any other line as it is.
func WithoutCRI(line []byte) []byte {
	if p, ok := criPart(line); ok {
		return line[p.from:p.to]
	}
	return line
}
