//go:build !linux

package httpapi

import "net"

// unsent returns 0, because only Linux reports how many bytes the peer has not acknowledged. A slow HTTP/1.0 client can therefore miss the error
// message, but it still sees the connection reset.
func unsent(*net.TCPConn) int { return 0 }
