package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

// sessionLife is how long what Sign returns proves a login by password; directoryLife is the same for passwords of a directory, which does not tell
// when they change.
const (
	sessionLife   = 30 * 24 * time.Hour
	directoryLife = 24 * time.Hour
)

// Sign returns what proves that the server gave text to a user. It is worth nothing when the user's password in the file has changed.
func (u *Users) Sign(name, text string) string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return sign(u.signing(name), name, text)
}

// signing returns the secret that signs for a user; "" if there is none. Those of the directory have that of the first user, which all coordinators
// with this file know. It holds u.mu.
func (u *Users) signing(name string) string {
	if hash := u.hashes[name]; hash != "" || u.LDAP == nil {
		return hash
	}
	return u.hashes[u.names[0]]
}

func sign(hash, name, text string) string {
	mac := hmac.New(sha256.New, []byte("winnow token "+hash))
	mac.Write([]byte(name + ":" + text))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// Signed reports whether Sign gave proof for text, at a time that is not too long ago.
func (u *Users) Signed(name, text, proof string, at time.Time) bool {
	life := sessionLife
	u.mu.Lock()
	if u.hashes[name] == "" {
		life = directoryLife
	}
	u.mu.Unlock()
	return time.Since(at) < life && u.signed(name, text, proof)
}

func (u *Users) signed(name, text, proof string) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.read() // the users stay as they were
	hash := u.signing(name)
	return hash != "" && subtle.ConstantTimeCompare([]byte(sign(hash, name, text)), []byte(proof)) == 1
}

// An access token is accessMark, NAME:END in base64, a dot and the signature of both. accessPart stands before what is signed, so that the
// signature is never that of another text.
const (
	accessMark = "winnow_"
	accessPart = "access:"
)

// NewToken returns a token of a user of the file at path. It stands for the password until end, or until the password changes.
func NewToken(path, name string, end time.Time) (string, error) {
	name = strings.ToLower(name)
	names, hashes, _, err := parse(path)
	if err != nil {
		return "", err
	}
	if hashes[name] == "" {
		e := diag.Errorf(diag.Unknown, "no user %q in %s", name, path)
		e.Hint = diag.DidYouMean(name, names)
		return "", e
	}
	text := base64.RawURLEncoding.EncodeToString([]byte(name + ":" + strconv.FormatInt(end.Unix(), 10)))
	return accessMark + text + "." + sign(hashes[name], name, accessPart+text), nil
}

// access returns the user of an access token, or "" if the token is not valid, or no longer valid.
func (u *Users) access(token string) string {
	text, proof, _ := strings.Cut(strings.TrimPrefix(token, accessMark), ".")
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return ""
	}
	name, last, _ := strings.Cut(string(b), ":")
	end, err := strconv.ParseInt(last, 10, 64)
	if err != nil || !time.Now().Before(time.Unix(end, 0)) || !u.signed(name, accessPart+text, proof) {
		return ""
	}
	return name
}

// holder is who has shown something that proves a login.
type holder struct {
	name string // in lower case
	// told: the user's groups are known too, as they were at a time.
	told   bool
	groups []string // in lower case, sorted
	at     time.Time
}

// owner returns the user of a token of this server or of the issuer. The error is ErrRefused if it is none, or says why it is not valid any more.
func (u *Users) owner(token string) (holder, error) {
	switch {
	case strings.HasPrefix(token, accessMark):
		if name := u.access(token); name != "" {
			return holder{name: name}, nil
		}
	case u.Issuer != nil && strings.Count(token, ".") == 2:
		return u.Issuer.user(token)
	}
	return holder{}, ErrRefused
}
