package funcs

import (
	"net/netip"
	"testing"
)

func TestAddressRangesEqualPrefixes(t *testing.T) {
	for _, text := range []string{"10.129.2.3", "0.0.0.0", "::ffff:10.129.2.3", "2001:db8:8000:1::8000:1", "::"} {
		base := netip.MustParseAddr(text)
		for bits := range base.BitLen() + 1 {
			prefix := netip.PrefixFrom(base, bits)
			network := rangeOfNetwork(prefix)
			for flipped := range 128 {
				stored := base.As16()
				stored[flipped/8] ^= 1 << (flipped % 8)
				a := netip.AddrFrom16(stored)
				if want := prefix.Contains(a.Unmap()) || prefix.Contains(a); network.contains(stored[:]) != want {
					t.Fatalf("%s contains %s: want %t", prefix, a, want)
				}
			}
		}
	}
}
