package javatime

import (
	"slices"
	"time"
)

// Reader parses a sequence of times, with the same results as the methods of Format. The times of a log mostly differ
// from their predecessor only in the minute, the second and its fraction, and a Reader then reads only those digits.
//
// The zero value is ready to use. A Reader is not safe for concurrent use.
type Reader struct {
	// The fields describe the last text that was parsed in full.
	format *Format // nil if no other text can be derived from it
	text   [longestRemembered]byte
	length int
	digits clockDigits
	hour   int64 // the local time at which its hour begins
	nano   int32 // the fraction of its second, if digits has none
	zone   parsedZone
	misses int // the number of texts that were parsed in full since one was derived
}

const (
	longestRemembered = 48
	// Unordered times are seldom in the same hour, so after mostMisses texts only one in retryPeriod is remembered.
	mostMisses, retryPeriod = 4, 64
)

// clockDigits says where the minute, the second and the fraction are in a text.
type clockDigits struct{ minute, second, fraction digitRun }

// digitRun is the place of a number. The parser knows only the rest of its text, so the place counts from the end.
type digitRun struct{ fromEnd, length int }

// Parse is like Format.Parse.
func (r *Reader) Parse(f *Format, text []byte, zone *time.Location) (sec int64, nano int32, ok bool) {
	if f.simple {
		return f.parseSimple(text, zone)
	}
	local, nano, ok := r.read(f, text)
	if !ok {
		return 0, 0, false
	}
	return r.zone.instant(local, zone), nano, true
}

// ParseLocal is like Parse, but returns the local time in zone. If the pattern has no zone, that is the time as it is
// written, even if the clock skips it.
func (r *Reader) ParseLocal(f *Format, text []byte, zone *time.Location) (sec int64, nano int32, ok bool) {
	if !f.zoned {
		return r.Parse(f, text, time.UTC)
	}
	sec, nano, ok = r.Parse(f, text, zone)
	return sec + offsetAt(sec, zone), nano, ok
}

// ParseZone is like Parse, but also returns the time zone that text specifies, or else the zone argument.
func (r *Reader) ParseZone(
	f *Format, text []byte, zone *time.Location,
) (sec int64, nano int32, in *time.Location, ok bool) {
	local, nano, ok := r.read(f, text)
	switch {
	case !ok:
		return 0, 0, nil, false
	case r.zone.hasOffset:
		zone = fixedZone(r.zone.offset)
	case r.zone.zone != nil:
		zone = r.zone.zone
	}
	return r.zone.instant(local, zone), nano, zone, true
}

// read returns the local time of text, and sets r.zone if it succeeds.
func (r *Reader) read(f *Format, text []byte) (local int64, nano int32, ok bool) {
	if f == r.format && len(text) == r.length {
		if local, nano, ok = r.readInSameHour(text); ok {
			r.misses = 0
			return local, nano, true
		}
	}
	var p parsed
	if local, nano, ok = f.read(text, &p); !ok {
		return 0, 0, false
	}
	r.format, r.zone = nil, p.parsedZone
	if r.misses++; r.misses <= mostMisses || r.misses%retryPeriod == 0 {
		r.remember(f, text, &p, local, nano)
	}
	return local, nano, true
}

// readInSameHour succeeds if text differs from the remembered one only by other valid values of r.digits.
func (r *Reader) readInSameHour(text []byte) (local int64, nano int32, ok bool) {
	minute, second := r.takeDigits(text, r.digits.minute), r.takeDigits(text, r.digits.second)
	fraction := int64(r.nano)
	if run := r.digits.fraction; run.length > 0 {
		fraction = r.takeDigits(text, run) * pow10(9-run.length)
	}
	inLimits := uint64(minute) < 60 && uint64(second) < 60 && fraction >= 0
	return r.hour + 60*minute + second, int32(fraction), inLimits && string(text) == string(r.text[:len(text)])
}

// takeDigits returns the number at a place of text, or -1. It copies the digits, so that the texts are equal there.
func (r *Reader) takeDigits(text []byte, run digitRun) (v int64) {
	from := len(text) - run.fromEnd
	for i := from; i < from+run.length; i++ {
		if !isDigit(text[i]) {
			return -1
		}
		v, r.text[i] = 10*v+int64(text[i]-'0'), text[i]
	}
	return v
}

func (r *Reader) remember(f *Format, text []byte, p *parsed, local int64, nano int32) {
	hasPlainClock := p.digits.minute.length > 0 && p.digits.second.length > 0 && p.is(hour) && p.vals[hour] < 24
	if !hasPlainClock || len(text) > longestRemembered || !f.hasIndependentClock() {
		return
	}
	r.format, r.length, r.digits = f, copy(r.text[:], text), p.digits
	r.hour, r.nano = local-60*p.vals[minute]-p.vals[second], nano
}

// hasIndependentClock reports whether the values of the minute, the second and the fraction affect nothing else, so
// that other digits in their places are parsed in the same way.
func (f *Format) hasIndependentClock() bool {
	if f.sql { // it trims the text, which moves the places
		return false
	}
	var seen uint32
	looksAhead := false
	for i := range f.items {
		it := &f.items[i]
		switch {
		case it.kind == optional || (offset <= it.kind && it.kind <= anyZone):
			looksAhead = true // where such an item ends can depend on the digits after it
		case slices.Contains([]field{secondOfDay, milliOfDay, nanoOfDay}, it.field):
			return false
		case it.field == minute || it.field == second || it.field == nanoOfSecond:
			if looksAhead || seen&(1<<it.field) != 0 {
				return false
			}
			seen |= 1 << it.field
		}
	}
	return true
}
