package visibility

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
)

// The files of a result of Athena's API are named after its ID. They can be in any folder, and they outlast the record
// of their statement and the server. So the ID itself tells that it is one, and whose: it has the form of a UUID, with
// eight random bytes, a checksum of those, and a checksum of those and the user.

const (
	idLength = 36
	// MetadataSuffix ends the name of the file that describes a result.
	MetadataSuffix = ".metadata"
)

// ResultID returns the ID of the execution that a user starts with a request token.
func ResultID(user, token string) string {
	h := sha256.Sum256([]byte(user + "\x00" + token))
	h[6] = h[6]&0x0f | 0x40
	id := slices.Concat(h[:8], resultMark(h[:8]), userSum(h[:8], user))
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}

func userSum(random []byte, user string) []byte {
	h := sha256.Sum256(slices.Concat(random, []byte(strings.ToLower(user))))
	return h[:4]
}

func resultMark(random []byte) []byte {
	mark := userSum(random, "\x00")
	mark[0] = mark[0]&0x3f | 0x80
	return mark
}

// resultIn returns the ID in the name of a result file of winnow or Athena, or nil for another name.
func resultIn(path string) []byte {
	name := path[strings.LastIndexByte(path, '/')+1:]
	if len(name) <= idLength || name[8] != '-' {
		return nil
	}
	follows := func(kind string) bool { return strings.HasPrefix(strings.ToLower(name[idLength:]), kind) }
	if !slices.ContainsFunc([]string{".csv", ".txt", MetadataSuffix, "-manifest.csv"}, follows) {
		return nil
	}
	id, err := hex.DecodeString(strings.ReplaceAll(name[:idLength], "-", ""))
	if err != nil || len(id) != 16 {
		return nil
	}
	return id
}

// LikeResult reports whether path has a name like the result files of winnow and Athena.
func LikeResult(path string) bool { return resultIn(path) != nil }

// othersResult reports whether path is a result file of another user than this one.
func othersResult(path, user string) bool {
	id := resultIn(path)
	return isMarked(id) && !bytes.Equal(id[12:], userSum(id[:8], user))
}

// isMarked reports whether id, which may be nil, comes from ResultID.
func isMarked(id []byte) bool { return id != nil && bytes.Equal(id[8:12], resultMark(id[:8])) }

// describesResult reports whether path is the metadata file of one of winnow's results.
func describesResult(path string) bool {
	return strings.HasSuffix(path, MetadataSuffix) && isMarked(resultIn(path))
}

// isUnfinished reports whether path is the temporary name of a local file, which may become anybody's result.
func isUnfinished(path string) bool {
	random, ok := strings.CutPrefix(path[strings.LastIndexByte(path, '/')+1:], ".winnow-")
	return ok && len(random) == 16 && strings.Trim(random, "0123456789abcdef") == ""
}
