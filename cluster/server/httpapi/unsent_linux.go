package httpapi

import (
	"net"

	"golang.org/x/sys/unix"
)

// unsent returns the number of bytes that the other end has not acknowledged; 0 if the connection is closed.
func unsent(conn *net.TCPConn) (n int) {
	if raw, err := conn.SyscallConn(); err == nil {
		raw.Control(func(fd uintptr) { n, _ = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ) })
	}
	return n
}
