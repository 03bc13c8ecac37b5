package auth

import (
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/crypto/argon2"
)

// passwordHash is a password's hash: argon2id with its parameters, in the PHC string format.
type passwordHash struct {
	memory, passes uint32 // memory in KiB
	threads        uint8
	salt, sum      []byte
}

// cost holds the parameters of new hashes, which take about 30 ms on one core.
var cost = passwordHash{memory: 19 << 10, passes: 2, threads: 1}

func (h passwordHash) of(password string) []byte {
	return argon2.IDKey([]byte(password), h.salt, h.passes, h.memory, h.threads, 32)
}

func (h passwordHash) String() string {
	enc := base64.RawStdEncoding
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=%d$%s$%s", argon2.Version, h.memory, h.passes, h.threads, enc.EncodeToString(h.salt), enc.EncodeToString(h.sum))
}

func readHash(text string) (h passwordHash, err error) {
	parts := strings.Split(text, "$")
	if len(parts) != 6 || parts[1] != "argon2id" || parts[2] != fmt.Sprintf("v=%d", argon2.Version) {
		return h, errors.New("the password hash is not in argon2id format")
	}
	if _, err := fmt.Sscanf(parts[3], "m=%d,t=%d,p=%d", &h.memory, &h.passes, &h.threads); err != nil {
		return h, err
	}
	if h.memory > 1<<20 || h.passes == 0 || h.passes > 100 || h.threads == 0 {
		return h, errors.New("the cost parameters of the password hash are out of range")
	}
	if h.salt, err = base64.RawStdEncoding.DecodeString(parts[4]); err != nil {
		return h, err
	}
	if h.sum, err = base64.RawStdEncoding.DecodeString(parts[5]); err == nil && len(h.sum) != 32 {
		err = errors.New("the password hash has the wrong length")
	}
	return h, err
}

// matches reports whether password matches hash. It takes just as long for the empty hash of an unknown user.
func matches(hash, password string) bool {
	h, err := readHash(hash)
	if err != nil {
		h = cost
		h.salt, h.sum = make([]byte, 16), nil
	}
	return subtle.ConstantTimeCompare(h.of(password), h.sum) == 1
}
