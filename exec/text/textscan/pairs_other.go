//go:build !amd64 || purego

package textscan

func countPairsWide(b []byte, first, second byte) (n, done int) {
	return countPairsPortable(b, first, second)
}

func blankOrCommentWide([]byte, byte, byte) (found bool, done int) { return false, 0 }
