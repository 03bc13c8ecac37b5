package auth

import (
	"encoding/hex"
	"errors"
	"maps"
	"sync"
	"time"
)

// ldapGrace is how long open sessions outlast an outage of LDAP.
const ldapGrace = 15 * time.Minute

// ldapLogin is a password that LDAP has accepted. All sessions and statements that began with it share one, so that an
// outdated password is tried once and does not lock the account.
type ldapLogin struct {
	users          *Users
	name, password string
	entered        time.Time // when a client last sent the password; guarded by Users.mu

	mu      sync.Mutex
	tried   time.Time // when LDAP was last asked
	failing time.Time // since when it has been unavailable; zero if it is not
	refused bool
}

// ldapLogin returns the login for a password that LDAP has just accepted.
func (u *Users) ldapLogin(name, password string) Login {
	sum := u.sum(name, password)
	id := hex.EncodeToString(sum[:12])
	u.mu.Lock()
	defer u.mu.Unlock()
	l := u.binds[id]
	if l == nil {
		maps.DeleteFunc(u.binds, func(_ string, l *ldapLogin) bool { return time.Since(l.entered) > ldapSessionLife })
		l = &ldapLogin{users: u, name: name, password: password}
		u.binds[id] = l
	}
	l.entered = time.Now()
	l.note(nil)
	return Login{User: name, Password: true, Bind: id, recheck: l.recheck}
}

// recheck asks LDAP again if its last answer is old, which also brings the user's groups up to date.
func (l *ldapLogin) recheck() error {
	if u := l.users; l.takeTurn() {
		who, err := u.LDAP.check(l.name, l.password, u.sum(l.name, l.password))
		u.storeGroups(who)
		l.note(err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.refused:
		return passwordRevoked()
	case l.overdue():
		return expired("the LDAP server has been unavailable for too long to confirm your login")
	}
	return nil
}

// takeTurn reports whether the caller is to ask LDAP. Other callers go on with the last answer meanwhile.
func (l *ldapLogin) takeTurn() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	pause := ldapCacheTTL
	if l.overdue() { // the user is waiting for the end of the outage
		pause = time.Second
	}
	if l.refused || time.Since(l.tried) < pause {
		return false
	}
	l.tried = time.Now()
	return true
}

func (l *ldapLogin) overdue() bool { return !l.failing.IsZero() && time.Since(l.failing) > ldapGrace }

// note records an answer of LDAP.
func (l *ldapLogin) note(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tried = time.Now()
	l.refused = errors.Is(err, ErrRefused)
	if err == nil {
		l.failing = time.Time{}
	} else if l.failing.IsZero() {
		l.failing = l.tried
	}
}
