package admin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/sql/ddl"
)

// missing is an error of AccountName for a statement that may have IF EXISTS: there is no such
// user.
func missing(err error, ifExists bool) error {
	if ifExists {
		return nil
	}
	return err
}

// maxUserName is in bytes, and has room for an e-mail address.
const maxUserName = 128

func (s *request) createUser(st *ddl.CreateUser) (meta.Command, error) {
	name, err := access.AccountName(st.User)
	if err != nil {
		return nil, err
	}
	if len(name) > maxUserName || strings.ContainsFunc(name, unicode.IsControl) {
		return nil, doriserr.New(doriserr.Analysis, "%.40q cannot name a user: a name has at most %d bytes, and no control characters", name, maxUserName)
	}
	u := meta.User{Name: name, Roles: st.Roles}
	u.Account = u.With(s.fitOptions(&u, st.Options), 0)
	if u.NativeHash, u.SHA2Hash, err = s.hashes(*cmp.Or(st.Password, &ddl.Password{})); err != nil {
		return nil, err
	}
	return &meta.CreateUser{User: u, IfNotExists: st.IfNotExists}, s.mayGiveRoles(st.Roles)
}

func (s *request) dropUser(st *ddl.DropUser) (meta.Command, error) {
	name, err := access.AccountName(st.User)
	if err != nil {
		return nil, missing(err, st.IfExists)
	}
	return &meta.DropUser{Name: name, IfExists: st.IfExists}, s.mayActFor(name)
}

// alterUser changes the options or the password of an account, which must not have more
// privileges than the user.
func (s *request) alterUser(st *ddl.AlterUser) (meta.Command, error) {
	name, err := access.AccountName(*cmp.Or(st.User, &ddl.UserName{Name: s.user.Vars.User, Host: "%"}))
	if err != nil {
		return nil, missing(err, st.IfExists)
	}
	u := s.Catalog.Snapshot().User(name)
	if u == nil {
		return nil, missing(doriserr.New(doriserr.Analysis, "user '%s'@'%%' does not exist", name), st.IfExists)
	}
	if err := s.mayActFor(name); err != nil { // first, since the history tells what a password is
		return nil, err
	}
	c := &meta.AlterUser{Name: name, Options: s.fitOptions(u, st.Options), NewPassword: st.Password != nil}
	switch {
	case !c.NewPassword && len(c.Options) == 0:
		return nil, nil
	case !c.NewPassword:
		return c, nil
	}
	if c.NativeHash, c.SHA2Hash, err = s.hashes(*st.Password); err != nil {
		return nil, err
	}
	s.Catalog.View(func(state *meta.State) {
		next := &meta.User{NativeHash: u.NativeHash, Account: u.With(c.Options, 0)}
		err = priv.CheckHistory(name, state.RecentPasswords(next), c.NativeHash)
	})
	if len(c.Options) == 0 { // every feature level has this command
		return &meta.SetPassword{Name: name, NativeHash: c.NativeHash, SHA2Hash: c.SHA2Hash}, err
	}
	return c, err
}

// maxUserComment bounds the comment of a user, in bytes.
const maxUserComment = 4096

// fitOptions returns the options as they are stored, and warns of those that do less than they say.
func (s *request) fitOptions(u *meta.User, given []meta.UserOption) (options []meta.UserOption) {
	for _, o := range given {
		if len(o.Text) > maxUserComment {
			s.user.Warn(fmt.Sprintf("the comment was cut to %d bytes", maxUserComment))
		}
		o.Text = strings.ToValidUTF8(o.Text[:min(len(o.Text), maxUserComment)], "")
		options = append(options, o)
	}
	next := u.With(options, 0)
	if changed := next.Attempts != u.Attempts || next.LockSeconds != u.LockSeconds; changed && (next.Attempts == 0) != (next.LockSeconds == 0) {
		s.user.Warn("failed logins block a user only if both FAILED_LOGIN_ATTEMPTS and PASSWORD_LOCK_TIME are set")
	}
	return options
}

// hashes are what the catalog keeps of a new password, which must meet validate_password_policy.
func (s *request) hashes(p ddl.Password) (native, sha2 []byte, err error) {
	policy, _ := s.Catalog.Globals().Get(meta.VarPasswordPolicy) // the variable exists
	if policy.Str == priv.StrongPolicy {
		if err := priv.CheckStrength(p.Text, p.Hashed); err != nil {
			return nil, nil, err
		}
	}
	if p.Hashed {
		native, err = priv.ParseHashText(p.Text)
		return native, nil, err
	}
	native, sha2 = priv.Hashes(p.Text)
	return native, sha2, nil
}

// mayActFor refuses to touch an account that has more privileges than the user:
// whoever holds GRANT alone would get them that way.
func (s *request) mayActFor(name string) error {
	if !s.user.Rights().Cover(priv.Of(s.Catalog.Snapshot(), name)) {
		return doriserr.New(doriserr.NoPrivilege, "Access denied; user '%s' has privileges that you do not have", name)
	}
	return nil
}

// mayGiveRoles refuses roles that have more privileges than the user.
func (s *request) mayGiveRoles(names []string) error {
	mine, all := s.user.Rights(), s.Catalog.Snapshot()
	for _, name := range names {
		if r := all.Role(name); r != nil && !mine.Cover(r.Grants) {
			return doriserr.New(doriserr.NoPrivilege, "Access denied; role %s has privileges that you do not have", name)
		}
	}
	return nil
}

func (s *request) grantRoles(st *ddl.GrantRoles) (meta.Command, error) {
	name, err := access.AccountName(st.User)
	if err != nil {
		return nil, err
	}
	return &meta.SetRoles{User: name, Roles: st.Roles, Revoke: st.Revoke}, s.mayGiveRoles(st.Roles)
}

// grant gives or takes privileges, of which the user must have each.
func (s *request) grant(st *ddl.Grant) (meta.Command, error) {
	if st.Resource {
		s.user.Warn("USAGE_PRIV on a resource has no effect: whoever may create or alter a table may give it any storage policy")
		return nil, nil
	}
	c := &meta.SetGrants{Name: st.User.Name, Role: st.Role, Change: meta.GrantAdd}
	if st.Revoke {
		c.Change = meta.GrantRemove
	}
	var err error
	if !st.Role {
		if _, err = access.AccountName(st.User); err != nil {
			return nil, err
		}
	}
	c.Grant.Scope = meta.Scope(st.On)
	if c.Grant.Privileges, err = priv.Parse(st.Privileges); err != nil {
		return nil, err
	}
	mine := s.user.Rights()
	for _, p := range c.Grant.Privileges {
		switch p := priv.Privilege(p); {
		case (p == priv.Admin || p == priv.Node) && st.On.DB != "":
			return nil, doriserr.New(doriserr.Analysis, "ADMIN_PRIV and NODE_PRIV can only be granted/revoke on/from *.*.*")
		case !mine.Allow(p, c.Grant.Scope):
			return nil, doriserr.New(doriserr.NoGlobalPrivilege, "Access denied; you need (at least one of) the (%s) privilege(s) for this operation", p)
		}
	}
	if st.Revoke && len(c.Grant.Privileges) > 0 {
		return c, s.hasGrant(c)
	}
	return c, s.scopeExists(c.Grant)
}

// hasGrant refuses to take what was not given on the very scope: the account may have
// it by another one, and keep it.
func (s *request) hasGrant(c *meta.SetGrants) error {
	var has []meta.Grant
	if r := s.Catalog.Snapshot().Role(c.Name); c.Role && r != nil {
		has = r.Grants
	} else if u := s.Catalog.Snapshot().User(c.Name); !c.Role && u != nil {
		has = u.Grants
	} else {
		return nil // the command's error names it
	}
	for _, g := range has {
		if g.Scope == c.Grant.Scope && slices.ContainsFunc(g.Privileges, func(p string) bool { return slices.Contains(c.Grant.Privileges, p) }) {
			return nil
		}
	}
	return doriserr.New(doriserr.Analysis, "There is no such grant defined for '%s': see SHOW GRANTS", c.Name)
}

// scopeExists refuses privileges on what is not there, unless CREATE is among them.
func (s *request) scopeExists(g meta.Grant) error {
	if g.DB == "" || slices.Contains(g.Privileges, string(priv.Create)) {
		return nil
	}
	if g.Table == "" {
		_, err := s.Catalog.Database(g.DB)
		return err
	}
	_, _, err := s.Catalog.BaseTable(g.DB, g.Table)
	if doriserr.Is(err, doriserr.WrongObject) { // a view
		return nil
	}
	return err
}
