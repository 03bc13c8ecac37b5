//go:build !linux

package httpapi

import "net"

// unsent returns 0, because only Linux reports how many bytes the other end has not acknowledged. A slow client of HTTP/1.0 can then miss the message of
// an error, but still sees the reset.
func unsent(*net.TCPConn) int { return 0 }
