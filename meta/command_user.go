package meta

import (
	"cmp"
	"slices"

	"dorisgo/doriserr"
)

// CreateUser makes an account.
type CreateUser struct {
	RequestID   [16]byte
	WallMs      int64
	User        User
	IfNotExists bool
}

func (c *CreateUser) apply(s *State) (Result, error) {
	if s.users[c.User.Name] != nil {
		if c.IfNotExists {
			return Result{Existed: true}, nil
		}
		return Result{}, doriserr.New(doriserr.UserExists, "User '%s'@'%%' already exist", c.User.Name)
	}
	if err := s.rolesExist(c.User.Roles); err != nil {
		return Result{}, err
	}
	u := c.User
	u.Grants, u.Roles = slices.Clone(u.Grants), slices.Clone(u.Roles)
	s.setPassword(&u, u.NativeHash, u.SHA2Hash)
	if s.has(ruleAccounts) {
		u.PasswordMs = c.WallMs
		s.applyPasswordRules(&u, c.WallMs)
	}
	s.users[u.Name] = &u
	return Result{}, nil
}

// DropUser removes an account.
type DropUser struct {
	RequestID [16]byte
	Name      string
	IfExists  bool
}

func (c *DropUser) apply(s *State) (Result, error) {
	switch {
	case c.Name == "root" || c.Name == "admin":
		return Result{}, doriserr.New(doriserr.NoPrivilege, "Can not drop user %s", c.Name)
	case s.users[c.Name] == nil && c.IfExists:
		return Result{}, nil
	case s.users[c.Name] == nil:
		return Result{}, unknownUser(c.Name)
	}
	delete(s.users, c.Name)
	return Result{}, nil
}

// SetPassword replaces an account's password hashes; both empty for no
// password.
type SetPassword struct {
	WallMs     int64
	Name       string
	NativeHash []byte
	SHA2Hash   []byte
}

func (c *SetPassword) apply(s *State) (Result, error) {
	if s.has(ruleAccounts) {
		return (&AlterUser{WallMs: c.WallMs, Name: c.Name, NewPassword: true, NativeHash: c.NativeHash, SHA2Hash: c.SHA2Hash}).apply(s)
	}
	return s.changeUser(c.Name, func(u *User) { s.setPassword(u, c.NativeHash, c.SHA2Hash) })
}

func (s *State) setPassword(u *User, native, sha2 []byte) {
	u.NativeHash, u.SHA2Hash = slices.Clone(native), slices.Clone(sha2)
	if s.has(rulePasswordIndex) {
		u.PasswordIndex = s.index
	}
}

// SetGrants changes the privileges of an account, or of a role, on one scope.
type SetGrants struct {
	RequestID [16]byte
	Name      string
	Role      bool
	Grant     Grant
	Change    GrantChange
}

// GrantChange says what SetGrants does with its privileges. GRANT and REVOKE send
// what they change, so that two at once do not undo each other.
type GrantChange uint8

// The changes. GrantReplace is in logs of older builds alone.
const (
	GrantReplace GrantChange = iota
	GrantAdd
	GrantRemove
)

func (c *SetGrants) apply(s *State) (Result, error) {
	if c.Role {
		r := s.roles[c.Name]
		switch {
		case r == nil:
			return Result{}, unknownRole(c.Name)
		case systemRole(c.Name):
			return Result{}, doriserr.New(doriserr.NoPrivilege, "Can not grant to or revoke from role %s", c.Name)
		}
		s.roles[c.Name] = &Role{Name: r.Name, Grants: changed(r.Grants, c.Grant, c.Change)}
		return Result{}, nil
	}
	return s.changeUser(c.Name, func(u *User) { u.Grants = changed(u.Grants, c.Grant, c.Change) })
}

// changed are grants after a change of those on one scope.
func changed(grants []Grant, by Grant, change GrantChange) []Grant {
	at, found := slices.BinarySearchFunc(grants, by.Scope, func(g Grant, s Scope) int { return g.compare(s) })
	var kept []string
	if found && change != GrantReplace {
		kept = without(grants[at].Privileges, by.Privileges)
	}
	if change != GrantRemove {
		kept = append(kept, by.Privileges...)
	}
	out := slices.Clone(grants[:at])
	if len(kept) > 0 {
		out = append(out, Grant{by.Scope, kept})
	}
	if found {
		at++
	}
	return append(out, grants[at:]...)
}

// compare orders scopes: everything first, a database before its tables.
func (s Scope) compare(t Scope) int {
	return cmp.Or(cmp.Compare(s.DB, t.DB), cmp.Compare(s.Table, t.Table))
}

// The roles that every cluster has, as in Doris.
const (
	OperatorRole = "operator"
	AdminRole    = "admin"
)

func systemRoles() map[string]*Role {
	return map[string]*Role{
		OperatorRole: {Name: OperatorRole, Grants: []Grant{{Privileges: []string{"NODE", "ADMIN"}}}},
		AdminRole:    {Name: AdminRole, Grants: []Grant{{Privileges: []string{"ADMIN"}}}},
	}
}

func systemRole(name string) bool { return name == OperatorRole || name == AdminRole }

// CreateRole makes a role without privileges.
type CreateRole struct {
	Name        string
	IfNotExists bool
}

func (c *CreateRole) apply(s *State) (Result, error) {
	if s.roles[c.Name] != nil {
		if c.IfNotExists {
			return Result{Existed: true}, nil
		}
		return Result{}, doriserr.New(doriserr.UserExists, "Role %s already exists", c.Name)
	}
	s.roles[c.Name] = &Role{Name: c.Name}
	return Result{}, nil
}

// DropRole removes a role, and takes it from those who have it.
type DropRole struct {
	Name     string
	IfExists bool
}

func (c *DropRole) apply(s *State) (Result, error) {
	switch {
	case s.roles[c.Name] == nil && c.IfExists:
		return Result{}, nil
	case s.roles[c.Name] == nil:
		return Result{}, unknownRole(c.Name)
	case systemRole(c.Name):
		return Result{}, doriserr.New(doriserr.NoPrivilege, "Can not drop role %s", c.Name)
	}
	delete(s.roles, c.Name)
	for name, u := range s.users {
		if slices.Contains(u.Roles, c.Name) {
			edit(s.users, name).Roles = without(u.Roles, []string{c.Name})
		}
	}
	return Result{}, nil
}

// SetRoles gives roles to an account, or with Revoke takes them.
type SetRoles struct {
	User   string
	Roles  []string
	Revoke bool
}

func (c *SetRoles) apply(s *State) (Result, error) {
	if err := s.rolesExist(c.Roles); err != nil {
		return Result{}, err
	}
	return s.changeUser(c.User, func(u *User) {
		u.Roles = without(u.Roles, c.Roles)
		if !c.Revoke {
			u.Roles = append(u.Roles, c.Roles...)
		}
	})
}

func (s *State) rolesExist(names []string) error {
	for _, name := range names {
		if s.roles[name] == nil {
			return unknownRole(name)
		}
	}
	return nil
}

// without is a new list that lacks some names.
func without(list, names []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(names, s) })
}

func (s *State) changeUser(name string, change func(*User)) (Result, error) {
	if s.users[name] == nil {
		return Result{}, unknownUser(name)
	}
	change(edit(s.users, name))
	return Result{}, nil
}

func unknownUser(name string) error {
	return doriserr.New(doriserr.Analysis, "user '%s'@'%%' does not exist", name)
}

func unknownRole(name string) error {
	return doriserr.New(doriserr.Analysis, "Role %s does not exist", name)
}
