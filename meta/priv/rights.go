package priv

import (
	"slices"
	"strings"

	"dorisgo/meta"
)

// Root is the user that may do everything, whatever its grants say: nobody can
// lock the operator out.
const Root = "root"

// everybody is the right that each user has.
var everybody = meta.Grant{Scope: meta.Scope{DB: meta.InformationSchema}, Privileges: []string{string(Select)}}

// MySQLDatabase is a database that clients expect, so each user may enter it. Its tables need a
// grant like any others: a dump brings mysql.user, with the hashes of passwords.
const MySQLDatabase = "mysql"

// Accounts are users and roles by name, nil if there is none: a *meta.State, or a
// node's copy of its accounts.
type Accounts interface {
	User(name string) *meta.User
	Role(name string) *meta.Role
}

// Rights are the grants of a user and of its roles.
type Rights []meta.Grant

// Of are a user's present rights; an unknown user has none.
func Of(a Accounts, user string) Rights { return appendRights(nil, a, user) }

func appendRights(rights Rights, a Accounts, user string) Rights {
	u := a.User(user)
	if u == nil {
		return nil
	}
	rights = append(append(rights, everybody), u.Grants...)
	addRole := func(name string) {
		if r := a.Role(name); r != nil {
			rights = append(rights, r.Grants...)
		}
	}
	if user == Root {
		addRole(meta.OperatorRole)
	}
	for _, name := range u.Roles {
		addRole(name)
	}
	return rights
}

// Allow reports whether there is a privilege on a scope, or on one around it. A table of bad
// rows goes by its owner.
func (r Rights) Allow(p Privilege, on meta.Scope) bool {
	on.Table, _ = meta.RejectedOwner(on.Table)
	for _, g := range r {
		around := g.DB == "" || g.DB == on.DB && (g.Table == "" || g.Table == on.Table)
		if around && (slices.Contains(g.Privileges, string(p)) || p != Node && slices.Contains(g.Privileges, string(Admin))) {
			return true
		}
	}
	return false
}

// See reports whether a database or table is shown at all: to those who have some
// privilege on it, or on a table of the database.
func (r Rights) See(on meta.Scope) bool {
	return r.allowAny(objects, on) || on.Table == "" && r.within(objects, on.DB)
}

func (r Rights) allowAny(privileges []Privilege, on meta.Scope) bool {
	return slices.ContainsFunc(privileges, func(p Privilege) bool { return r.Allow(p, on) })
}

// within reports whether there is one of the privileges on some table of a database. For MySQLDatabase
// each user counts as having SELECT.
func (r Rights) within(privileges []Privilege, db string) bool {
	if len(r) > 0 && strings.EqualFold(db, MySQLDatabase) && slices.Contains(privileges, Select) {
		return true
	}
	return slices.ContainsFunc(r, func(g meta.Grant) bool {
		return g.DB == db && slices.ContainsFunc(privileges, func(p Privilege) bool { return slices.Contains(g.Privileges, string(p)) })
	})
}

// Cover reports whether there is every privilege that others have. Only then may a
// user act for another one (set its password, drop it), or give somebody a role.
func (r Rights) Cover(others Rights) bool {
	for _, g := range others {
		for _, p := range g.Privileges {
			if !r.Allow(Privilege(p), g.Scope) {
				return false
			}
		}
	}
	return true
}

// ByScope are the rights with each scope once, in the order of the grants.
func (r Rights) ByScope() (out []meta.Grant) {
	at := map[meta.Scope]int{}
	for _, g := range r {
		i, ok := at[g.Scope]
		if !ok {
			i = len(out)
			at[g.Scope] = i
			out = append(out, meta.Grant{Scope: g.Scope})
		}
		out[i].Privileges = append(out[i].Privileges, g.Privileges...)
	}
	return out
}

// MySQL are the privileges on an object by MySQL's names, and whether the user may give
// them to others.
func (r Rights) MySQL(on meta.Scope) (names []string, grantable bool) {
	for _, p := range all {
		if p.mysql != "" && r.Allow(p.Privilege, on) {
			names = append(names, p.mysql)
		}
	}
	return names, r.Allow(Grant, on)
}

// Seen are the names of those among some databases that the user may see.
func (r Rights) Seen(all []*meta.Database) (names []string) {
	for _, d := range all {
		if r.See(meta.Scope{DB: d.Name}) {
			names = append(names, d.Name)
		}
	}
	return names
}
