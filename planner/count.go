package planner

// Count returns the number of scans in p, the number of partitions that they read, and the total number of partitions in their tables. total is -1 if it
// is not known.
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

// Narrowed reports whether any scan in p uses dynamic partition pruning, in which values computed at run time decide which partitions are read.
func (p *Planned) Narrowed() bool {
	for _, scan := range p.Scans() {
		if scan.Narrowed {
			return true
		}
	}
	return false
}
