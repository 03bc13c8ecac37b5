package inflate

// Point is the start of a DEFLATE block, where decompression can begin.
type Point struct {
	Bit    int64  // its offset in the file, in bits
	Text   int64  // the number of decompressed bytes before it
	Window []byte // the last of those bytes, to which later data can refer; empty at the start of a member
}

// MaxWindow is the greatest length of Point.Window.
const MaxWindow = history

// restarts is the state of a Reader that reports points, or has begun at one.
type restarts struct {
	report        func(Point)
	outOffset     int64 // of Reader.out in the decompressed file
	enteredMember bool  // the start of the member was not read, so its trailer cannot be checked
}

// ReportPoints makes z call report for each point of the file, before it returns any byte after that point. The window
// is valid only during the call.
func (z *Reader) ReportPoints(report func(Point)) { z.report = report }

func (z *Reader) reportPoint() {
	if z.report != nil {
		bit := 8*(z.base+int64(z.pos)) - int64(z.have)
		z.report(Point{Bit: bit, Text: z.outOffset + int64(z.w), Window: z.out[max(z.start, z.w-history):z.w]})
	}
}

// Enter makes z begin at a point. It must precede the first read, from a source that starts at byte p.Bit/8 of the file.
// The checksum of the member that contains p is not verified.
func (z *Reader) Enter(p Point) {
	n := copy(z.out[:history], p.Window)
	z.w, z.given, z.sum = n, n, n
	z.base, z.outOffset = p.Bit/8, p.Text-int64(n)
	z.state, z.enteredMember = atBlock, true
	_, z.err = z.bits(uint(p.Bit % 8))
}
