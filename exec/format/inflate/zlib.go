package inflate

import (
	"encoding/binary"
	"errors"
	"hash/adler32"
)

// This file reads the header and the trailer of zlib (RFC 1950). Each stream of a file is a member, as in gzip.

// ErrDictionary reports a zlib file that needs a preset dictionary.
var ErrDictionary = errors.New("zlib needs a dictionary")

const flagDictionary = 1 << 5 // in the second byte of a header

// ExpectZlib makes z read zlib in place of gzip. It must directly follow NewReader or Reset.
func (z *Reader) ExpectZlib() { z.adler = adler32.New() }

func (z *Reader) isZlib() bool { return z.adler != nil }

// isZlibHeader reports whether h states DEFLATE with a window of at most 32 KiB, and has the right check bits.
func isZlibHeader(h []byte) bool {
	return len(h) == 2 && h[0]&0x8f == 8 && binary.BigEndian.Uint16(h)%31 == 0
}

func (z *Reader) zlibHeader() error {
	h, err := z.take(2)
	switch {
	case err != nil:
		return err
	case !isZlibHeader(h):
		return ErrCorrupt
	case h[1]&flagDictionary != 0:
		return ErrDictionary
	}
	z.adler.Reset()
	z.start, z.state = z.w, atBlock
	return nil
}

func (z *Reader) zlibTrailer() error {
	z.addSum()
	h, err := z.take(4)
	if err != nil {
		return err
	}
	if !z.enteredMember && binary.BigEndian.Uint32(h) != z.adler.Sum32() {
		z.back(4)
		return ErrChecksum
	}
	z.state, z.enteredMember = atNextMember, false
	return nil
}
