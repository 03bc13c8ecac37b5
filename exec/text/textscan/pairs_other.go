//go:build !amd64 || purego

package textscan

func countPairsWide(b []byte, first, second byte) (n, done int) {
	return countPairsPortable(b, first, second)
}

func lineBeginsWide(b []byte, one, other byte) (found bool, done int) {
	return lineBeginsPortable(b, one, other)
}
