// Package auth checks who may log in to a server: by a password in a file of users or a directory, a token, a certificate or a token of an identity
// provider. It does not handle rights.
//
// Read Users first, then Handler for HTTP.
package auth

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// Users are the users of a file, which is read again when it has changed. A line is NAME:HASH. The first user is an administrator.
type Users struct {
	path string
	// refusal is how long every failed login takes. It slows down guessing, and the time does not reveal the reason.
	refusal time.Duration
	// Issuer, if set before the first login, is an identity provider whose tokens are accepted too.
	Issuer *Issuer
	// LDAP, if set before the first login, checks the passwords of users who are not in the file.
	LDAP *LDAP
	// OnAttempt, if set before the first login, is called for each login that is tried. For a correct one it is called only once while the file is
	// unchanged. The name of a wrong token is "".
	OnAttempt func(user string, right bool)
	// StoreGroups, if set before the first login, stores the groups of a user as an identity provider or directory has told them.
	StoreGroups func(ctx context.Context, user string, groups []string, at time.Time) error
	Log         *slog.Logger  // of what an administrator has to see; set with StoreGroups
	hashing     chan struct{} // holds a token for each password that is hashed now

	mu       sync.Mutex
	stamp    sys.Stamp            // of the file that was read
	names    []string             // in the order of the file
	hashes   map[string]string    // by name
	replaced map[string]time.Time // see Replaced
	known    map[[32]byte]bool    // logins that were right for this file, by a keyed hash: most clients send theirs with each call
	told     map[[32]byte]bool    // other logins of which OnAttempt knows, by the same hash
	key      [32]byte             // of these hashes
}

// refusal is the delay after a wrong login.
const refusal = time.Second

// Open reads the file of users at path. A server whose file is missing, damaged or empty does not start.
func Open(path string) (*Users, error) {
	u := &Users{path: path, refusal: refusal, hashing: make(chan struct{}, runtime.NumCPU()), told: map[[32]byte]bool{}}
	rand.Read(u.key[:]) // never fails
	u.mu.Lock()
	defer u.mu.Unlock()
	if err := u.read(); err != nil {
		return nil, err
	}
	return u, nil
}

// read loads the file if it has changed. If the file cannot be read, the users stay the same. The caller holds u.mu.
func (u *Users) read() error {
	stamp, changed, err := u.stamp.Next(u.path)
	if err != nil {
		return diag.Errorf(diag.Config, "--users-file: %w", err).WithHint("winnow user add NAME --users-file %s makes it", u.path)
	}
	if !changed {
		return nil
	}
	names, hashes, removed, err := parse(u.path)
	if err != nil {
		return err
	}
	if len(names) == 0 {
		return diag.Errorf(diag.Config, "--users-file %s has no user", u.path).WithHint("winnow user add NAME --users-file %s adds one", u.path)
	}
	maps.DeleteFunc(removed, func(name string, _ time.Time) bool { return hashes[name] == "" })
	u.stamp, u.names, u.hashes, u.replaced, u.known = stamp, names, hashes, removed, map[[32]byte]bool{}
	return nil
}

// removedMark begins the comment with the name of a removed user and the time of the removal.
const removedMark = "# removed "

func parse(path string) (names []string, hashes map[string]string, removed map[string]time.Time, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, nil, nil, diag.Errorf(diag.Config, "--users-file: %w", err)
	}
	hashes, removed = map[string]string{}, map[string]time.Time{}
	n := 0
	for line := range strings.Lines(string(bytes.TrimPrefix(text, []byte("\ufeff")))) {
		n++
		line = strings.TrimSpace(line)
		if rest, ok := strings.CutPrefix(line, removedMark); ok {
			name, when, _ := strings.Cut(rest, " ")
			if at, err := time.Parse(time.RFC3339Nano, when); err == nil { // else it is a comment of somebody's own
				removed[name] = at
			}
		}
		if line == "" || line[0] == '#' {
			continue
		}
		name, hash, _ := strings.Cut(line, ":")
		name = strings.ToLower(strings.TrimSpace(name))
		if _, err := readHash(hash); err != nil || !isName(name) {
			return nil, nil, nil, diag.Errorf(diag.Config, "%s:%d: this line is not of the form NAME:HASH", path, n).WithHint("winnow user add NAME writes it")
		}
		if hashes[name] != "" {
			return nil, nil, nil, diag.Errorf(diag.Config, "%s:%d: user %s is listed twice", path, n, name)
		}
		names, hashes[name] = append(names, name), hash
	}
	return names, hashes, removed, nil
}

// isName reports whether a user can have this name. It must be valid in the file, in headers and in GRANT.
func isName(name string) bool {
	for i, r := range name {
		if !unicode.IsLetter(r) && !unicode.IsNumber(r) && r != '_' && (i == 0 || !strings.ContainsRune(".@+-", r)) {
			return false
		}
	}
	return name != "" && utf8.RuneCountInString(name) <= 128
}

// Admins returns the users who are administrators by the file: the first one.
func (u *Users) Admins() []string {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.read() // the users stay as they were
	return u.names[:1:1]
}

// Replaced returns the users who were removed and added again, with the time of the removal. The map must not be changed.
func (u *Users) Replaced() map[string]time.Time {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.read() // the users stay as they were
	return u.replaced
}

// ErrRefused is the error of a failed login. It does not reveal whether the user exists.
var ErrRefused = diag.Errorf(diag.Auth, "wrong user or password")

// Login is a successful login.
type Login struct {
	User string // the name in the file
	// Password: the user has shown a password, and may get a session that lasts. A token or certificate has its own end.
	Password bool
}

// Check checks a name and password, as Basic authentication has them. A token of the user may stand for the password. The error, which comes after
// some time, is ErrRefused, or says what is wrong with a token, or that the directory does not answer.
func (u *Users) Check(name, password string) (Login, error) {
	began := time.Now()
	name = strings.ToLower(name)
	switch of, err := u.owner(password); {
	case err == nil && of.name == name:
		return u.accept(of, password), nil
	case err != nil && !errors.Is(err, ErrRefused):
		return Login{}, u.refuse(name, began, err)
	}
	u.mu.Lock()
	u.read() // the users stay as they were
	hash, sum, all := u.hashes[name], u.sum(name, password), u.known
	known := all[sum]
	u.mu.Unlock()
	if known {
		return Login{User: name, Password: true}, nil
	}
	if hash == "" && u.LDAP != nil {
		of, err := u.LDAP.check(name, password, sum)
		if err != nil {
			return Login{}, u.refuse(name, began, err)
		}
		u.learn(of) // with each answer of the directory, whose groups change
		return Login{User: u.accept(holder{name: name}, password).User, Password: true}, nil
	}
	u.hashing <- struct{}{}
	right := matches(hash, password)
	<-u.hashing
	if !right || password == "" {
		return Login{}, u.refuse(name, began, ErrRefused)
	}
	u.hear(name, true)
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(all) < mostKnown {
		all[sum] = true // of the file that said so
	}
	return Login{User: name, Password: true}, nil
}

// Token checks a bearer token: one that NewToken made, or the issuer. The error is that of Check.
func (u *Users) Token(text string) (Login, error) {
	began := time.Now()
	of, err := u.owner(text)
	if err != nil {
		return Login{}, u.refuse("", began, err)
	}
	return u.accept(of, text), nil
}

// Certificate returns the login of a connection whose client has shown a certificate; false if it has shown none.
func (u *Users) Certificate(conn *tls.ConnectionState) (Login, bool) {
	if conn == nil || len(conn.VerifiedChains) == 0 {
		return Login{}, false
	}
	cert := conn.PeerCertificates[0]
	name := strings.ToLower(cert.Subject.CommonName)
	if !isName(name) || time.Now().After(cert.NotAfter) { // connections may last longer than it
		return Login{}, false
	}
	return u.accept(holder{name: name}, string(cert.Raw)), true
}

// accept is the login by something that is checked each time. It is told of once, when the user's groups are stored.
func (u *Users) accept(who holder, shown string) Login {
	sum := u.sum(who.name, shown)
	u.mu.Lock()
	told := u.told[sum]
	u.mu.Unlock()
	if told {
		return Login{User: who.name}
	}
	stored := u.learn(who)
	u.mu.Lock()
	told = u.told[sum] // by another call meanwhile
	if len(u.told) >= mostKnown {
		clear(u.told)
	}
	if stored {
		u.told[sum] = true
	}
	u.mu.Unlock()
	if !told {
		u.hear(who.name, true)
	}
	return Login{User: who.name}
}

// learn stores the groups of a user who logs in. If it returns false, the user has those that were known, and the next call has to try again.
func (u *Users) learn(who holder) bool {
	if !who.told || u.StoreGroups == nil {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), learnWait)
	defer cancel()
	err := u.StoreGroups(ctx, who.name, who.groups, who.at)
	if err != nil {
		u.Log.Error("the groups of a user are not stored", "user", who.name, "err", err)
	}
	return err == nil
}

// learnWait bounds how long a login waits until the user's groups are stored.
const learnWait = 5 * time.Second

// refuse returns err when a wrong login that began then has taken its time.
func (u *Users) refuse(name string, began time.Time, err error) error {
	u.hear(name, false)
	time.Sleep(u.refusal - time.Since(began))
	return err
}

func (u *Users) hear(name string, right bool) {
	if u.OnAttempt != nil {
		u.OnAttempt(name, right)
	}
}

// sum is a keyed hash of a login, since what clients show is not kept.
func (u *Users) sum(name, shown string) [32]byte {
	mac := hmac.New(sha256.New, u.key[:])
	fmt.Fprintf(mac, "%d:%s%s", len(name), name, shown)
	return [32]byte(mac.Sum(nil))
}

// mostKnown bounds the logins that are remembered.
const mostKnown = 10_000
