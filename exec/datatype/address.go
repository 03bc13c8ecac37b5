package datatype

import (
	"net/netip"

	"github.com/apache/arrow/go/v15/arrow"
)

// IPAddressType is Trino's ipaddress, for IPv4 and IPv6; addresses are ordered as their numbers are. Use IPAddress.
type IPAddressType struct{ arrow.BinaryType }

// IPAddress is a type of Athena's dialect only, stored in 16 bytes. Results contain it as a string.
var IPAddress arrow.DataType = &IPAddressType{}

func (*IPAddressType) Name() string        { return "ipaddress" }
func (*IPAddressType) String() string      { return "ipaddress" }
func (*IPAddressType) Fingerprint() string { return "ipaddress" }

// AppendAddress appends the stored form of the address in text. It returns false if text is not an address.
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
