package colbuf

// Keep is Condition.Keep for the values of the block: sel is relative to from, and is overwritten. If ok is false, nothing was tested, and
// the caller appends the values to a column and tests them there.
func (b *Block) Keep(cond *Condition, from int, sel []uint32) (kept []uint32, ok bool) {
	if b.kind != KindString {
		return sel, false
	}
	return cond.Keep(&Column{Kind: KindString, valid: b.valid, Offsets: b.texts.offsets, Data: b.texts.data}, from, sel), true
}
