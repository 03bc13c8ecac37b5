//go:build !amd64 || purego

package textscan

func (s *QuotedScanner) scan(limit int) (words int) { return s.scanPortable(limit) }
