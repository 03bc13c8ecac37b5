package planner

// Count returns the number of scans of p, the partitions that they read, and all partitions of their tables. total is -1 if it is not known.
func (p *Planned) Count() (scans, read, total int) {
	for _, scan := range p.Scans() {
		scans++
		if scan.Pruned == nil {
			continue
		}
		read += len(scan.Pruned.Partitions)
		if scan.Pruned.Total < 0 || total < 0 {
			total = -1
		} else {
			total += scan.Pruned.Total
		}
	}
	return scans, read, total
}

// Narrowed reports whether values that are computed at run time decide which partitions a scan of p reads.
func (p *Planned) Narrowed() bool {
	for _, scan := range p.Scans() {
		if scan.Narrowed {
			return true
		}
	}
	return false
}
