package datatype

import (
	"net/netip"

	"github.com/apache/arrow/go/v15/arrow"
)

// IPAddressType is Trino's ipaddress type, for IPv4 and IPv6. Addresses are ordered numerically. Use the variable IPAddress.
type IPAddressType struct{ arrow.BinaryType }

// IPAddress is the ipaddress type, which exists only in the Athena dialect. Values are stored in 16 bytes and appear as strings in results.
var IPAddress arrow.DataType = &IPAddressType{}

func (*IPAddressType) Name() string        { return "ipaddress" }
func (*IPAddressType) String() string      { return "ipaddress" }
func (*IPAddressType) Fingerprint() string { return "ipaddress" }

// AppendAddress parses the IP address in text and appends its 16-byte form to dst. It returns false if text is not a valid address.
func AppendAddress(dst, text []byte) ([]byte, bool) {
	a, err := netip.ParseAddr(string(text))
	if err != nil || a.Zone() != "" {
		return dst, false
	}
	b := a.As16()
	return append(dst, b[:]...), true
}

// appendAddressText appends a stored address as text.
func appendAddressText(dst, b []byte) []byte {
	a, ok := netip.AddrFromSlice(b)
	if !ok {
		return dst
	}
	return a.Unmap().AppendTo(dst)
}
