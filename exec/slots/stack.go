package slots

// GrowStack gives a new goroutine the stack that a task or a listing needs. The runtime would double it several times,
// and each time adjust all frames, of which there are few only now.
func GrowStack() { reserveFrame(-1) }

// reserveFrame has a large frame, which it does not touch for a negative i.
//
//go:noinline
func reserveFrame(i int) byte {
	if i < 0 {
		return 0
	}
	var frame [12 << 10]byte
	return frame[i]
}
