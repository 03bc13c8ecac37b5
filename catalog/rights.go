package catalog

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

// Principal is a user or role that can be granted privileges. The members of a role inherit its privileges. Names are in lower case.
type Principal struct {
	Role bool `json:",omitempty"`
	Name string
}

// Grant is a privilege of a user or role on a table, view or database. Package privileges decides what it allows.
type Grant struct {
	To      Principal
	Right   string   // SELECT, INSERT, DELETE or CREATE
	Columns []string `json:",omitempty"` // that SELECT is limited to; nil: all
	Option  bool     `json:",omitempty"` // WITH GRANT OPTION
	By      string   // the user who gave it
	// Passed means that By granted the privilege through their own grant option, not as owner or administrator. The grant is revoked with that option.
	Passed bool `json:",omitempty"`
	At     time.Time
}

// Role is a named set of users and other roles. Membership is transitive.
type Role struct {
	Name    string
	Members []Principal `json:",omitempty"`
}

// Quota holds the resource limits of a user, or of each member of a role. A nil limit is not set; 0 means unlimited.
type Quota struct {
	Queries *int64 `json:",omitempty"` // concurrent queries
	Bytes   *int64 `json:",omitempty"` // bytes scanned per day
	RunTime *int64 `json:",omitempty"` // of one statement, in nanoseconds
}

// Groups holds a user's groups, as reported by an identity provider or LDAP at authentication.
type Groups struct {
	Names []string // in lower case, sorted
	At    time.Time
}

// ChangeGroups sets the groups of a user, unless the stored groups come from a more recent authentication.
type ChangeGroups struct {
	User string
	Groups
}

// ChangeQuota changes the quota of a user or role.
type ChangeQuota struct {
	Of Principal
	Do func(Quota) Quota // returns the new one
}

// ChangeGrants changes the privileges on a table or view, or on a database if Name is "".
type ChangeGrants struct {
	Database, Name string
	Do             func([]Grant) ([]Grant, error) // returns the new list; must not modify the old one
}

// ChangeRole creates, changes or drops a role.
type ChangeRole struct {
	Name string
	Do   func(*Role) (*Role, error) // gets nil if the role does not exist, and returns nil to drop it; must not modify the old role
}

func (ChangeGrants) sealed() {}
func (ChangeRole) sealed()   {}
func (ChangeQuota) sealed()  {}
func (ChangeGroups) sealed() {}

// Key returns a string that is unique among both users and roles, such as "user ann" or "role sales".
func (p Principal) Key() string {
	if p.Role {
		return "role " + p.Name
	}
	return "user " + p.Name
}

// PrincipalOf returns the principal with this Key.
func PrincipalOf(key string) Principal {
	kind, name, _ := strings.Cut(key, " ")
	return Principal{Role: kind == "role", Name: name}
}

func (s *Snapshot) changeQuota(c ChangeQuota) *Snapshot {
	out, key := *s, c.Of.Key()
	out.Quotas = maps.Clone(s.Quotas)
	if out.Quotas == nil {
		out.Quotas = map[string]*Quota{}
	}
	var old Quota
	if q := s.Quotas[key]; q != nil {
		old = *q
	}
	delete(out.Quotas, key)
	if q := c.Do(old); q != (Quota{}) {
		out.Quotas[key] = &q
	}
	return &out
}

func (s *Snapshot) changeGroups(c ChangeGroups) *Snapshot {
	if !s.NewGroups(c) {
		return s
	}
	out := *s
	out.Groups = maps.Clone(s.Groups)
	if out.Groups == nil {
		out.Groups = map[string]*Groups{}
	}
	out.Groups[c.User] = &c.Groups
	return &out
}

// NewGroups reports whether applying c would change the stored groups of the user.
func (s *Snapshot) NewGroups(c ChangeGroups) bool {
	old := s.Groups[c.User]
	if old == nil {
		return len(c.Names) > 0
	}
	return !c.At.Before(old.At) && !slices.Equal(c.Names, old.Names)
}

func (s *Snapshot) changeGrants(c ChangeGrants) (*Snapshot, error) {
	if c.Name == "" {
		old := s.Database(c.Database)
		if old == nil {
			return nil, s.NoDatabase(c.Database)
		}
		db := *old
		var err error
		db.Grants, err = c.Do(old.Grants)
		return s.withDatabase(&db), err
	}
	old := s.Table(c.Database, c.Name)
	if old == nil {
		return nil, s.NoTable(c.Database, c.Name)
	}
	if old.Damaged != nil {
		return nil, old.Damaged
	}
	t := *old
	var err error
	t.Grants, err = c.Do(old.Grants)
	return s.withTable(c.Database, c.Name, &t), err
}

func (s *Snapshot) changeRole(c ChangeRole) (*Snapshot, error) {
	name := strings.ToLower(c.Name)
	role, err := c.Do(s.Roles[name])
	if err != nil {
		return nil, err
	}
	out := *s
	out.Roles = maps.Clone(s.Roles)
	if out.Roles == nil {
		out.Roles = map[string]*Role{}
	}
	delete(out.Roles, name)
	if s.Roles[name] == nil && role != nil && name != "admin" || s.Roles[name] != nil && role == nil { // admin exists without an entry
		out.Roles = withoutMember(out.Roles, Principal{Role: true, Name: name})
	}
	if role == nil {
		return out.changeQuota(ChangeQuota{Principal{Role: true, Name: name}, func(Quota) Quota { return Quota{} }}), nil
	}
	out.Roles[name] = role
	return &out, nil
}

// keepRights returns a copy of t with the owner and the grants of old, which t replaces. If t is a table and not a view, column-level grants are
// dropped, because the same column names may now hold different data.
func keepRights(old, t *Table) *Table {
	out := *t
	out.Grants = ColumnGrants(old.Grants, func(column string) string {
		if t.Kind != View || !old.Has(column) || !t.Has(column) {
			return ""
		}
		return column
	})
	if old.Claimed {
		out.Owner, out.Claimed = old.Owner, true
	}
	return &out
}

// ColumnGrants returns grants with each column renamed by rename. If rename returns "", the column is removed, and a grant that loses its last column is
// dropped.
func ColumnGrants(grants []Grant, rename func(column string) string) []Grant {
	var out []Grant
	for _, g := range grants {
		old := g.Columns
		g.Columns = nil
		for _, column := range old {
			if name := rename(column); name != "" {
				g.Columns = append(g.Columns, name)
			}
		}
		if old == nil || g.Columns != nil {
			out = append(out, g)
		}
	}
	return out
}

// NoRole returns the UNKNOWN error for a role that does not exist.
func (s *Snapshot) NoRole(name string) *diag.Error {
	err := diag.Errorf(diag.Unknown, "no role %q", name)
	err.Hint = diag.DidYouMean(name, append(keysOf(s.Roles), "public", "admin"))
	return err
}

func keysOf[V any](m map[string]V) []string {
	var out []string
	for k := range m {
		out = append(out, k)
	}
	return out
}

// HasUsers reports whether s contains an object owner, grant, role, quota or group. Only authenticated users can create these.
func (s *Snapshot) HasUsers() bool {
	for _, db := range s.Databases {
		if len(db.Grants) > 0 {
			return true
		}
		for t := range db.Tables.All() {
			if t.Claimed || len(t.Grants) > 0 {
				return true
			}
		}
	}
	return len(s.Roles)+len(s.Quotas)+len(s.Groups) > 0
}
