//go:build !purego

package inflate

import "golang.org/x/sys/cpu"

// turns holds the arguments and results of decodeTurns.
type turns struct {
	in      *byte
	pos     int // in in
	lastIn  int // where a turn may begin at the latest
	out     *byte
	w       int // in out
	lastOut int // where a turn may begin at the latest
	start   int // in out
	acc     uint64
	have    uint
	tables  *tables
}

// decodeTurns is decodeTwin in assembly. It needs BMI1, BMI2 and AVX2.
//
//go:noescape
func decodeTurns(t *turns) stop

// fastest returns the fastest implementation of decodeTwin for this machine.
func fastest() func(*Reader) stop {
	if cpu.X86.HasBMI1 && cpu.X86.HasBMI2 && cpu.X86.HasAVX2 {
		return (*Reader).decodeTurns
	}
	return (*Reader).decodeTwin
}

func (z *Reader) decodeTurns() stop {
	t := turns{
		in: &z.in[0], pos: z.pos, lastIn: z.end - inMargin, out: &z.out[0], w: z.w, lastOut: z.limit(), start: z.start,
		acc: z.acc, have: z.have, tables: &z.tables,
	}
	why := decodeTurns(&t)
	z.pos, z.w, z.acc, z.have = t.pos, t.w, t.acc, t.have
	return why
}
