package meta

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"dorisgo/doriserr"
)

// shown are grants as text: SELECT,LOAD on d.t.
func shown(grants []Grant) string {
	var out []string
	for _, g := range grants {
		out = append(out, fmt.Sprintf("%s on %s.%s", strings.Join(g.Privileges, ","), g.DB, g.Table))
	}
	return strings.Join(out, "; ")
}

func TestGrantsByScope(t *testing.T) {
	r := newRoom(t)
	r.do(&CreateUser{User: User{Name: "u"}})
	r.do(&CreateRole{Name: "u"}) // a role is no user
	for _, step := range []struct {
		change GrantChange
		scope  Scope
		privs  string
		want   string
	}{
		{GrantAdd, Scope{"d", "t"}, "LOAD", "LOAD on d.t"},
		{GrantAdd, Scope{"d", ""}, "SELECT", "SELECT on d.; LOAD on d.t"},
		{GrantAdd, Scope{"d", "t"}, "SELECT LOAD", "SELECT on d.; SELECT,LOAD on d.t"},
		{GrantAdd, Scope{}, "CREATE", "CREATE on .; SELECT on d.; SELECT,LOAD on d.t"},
		{GrantRemove, Scope{"d", "t"}, "SELECT DROP", "CREATE on .; SELECT on d.; LOAD on d.t"},
		{GrantRemove, Scope{"d", "x"}, "LOAD", "CREATE on .; SELECT on d.; LOAD on d.t"},
		{GrantReplace, Scope{}, "ALTER", "ALTER on .; SELECT on d.; LOAD on d.t"},
		{GrantRemove, Scope{"d", ""}, "SELECT", "ALTER on .; LOAD on d.t"},
		{GrantRemove, Scope{}, "ALTER", "LOAD on d.t"},
	} {
		for _, role := range []bool{false, true} {
			before := r.s.User("u").Grants
			if role {
				before = r.s.Role("u").Grants
			}
			text := shown(before)
			r.do(&SetGrants{Name: "u", Role: role, Grant: Grant{step.scope, strings.Fields(step.privs)}, Change: step.change})
			if shown(before) != text {
				t.Fatalf("%+v changed an object that a reader may keep", step)
			}
		}
		if got := shown(r.s.User("u").Grants); got != step.want || got != shown(r.s.Role("u").Grants) {
			t.Fatalf("%+v: user has %q, role %q", step, got, shown(r.s.Role("u").Grants))
		}
	}
}

func TestRoles(t *testing.T) {
	r := newRoom(t)
	r.do(&CreateRole{Name: "reader"})
	r.do(&CreateRole{Name: "reader", IfNotExists: true})
	r.refused(&CreateRole{Name: "reader"}, doriserr.UserExists, "Role reader already exists")
	r.do(&CreateUser{User: User{Name: "u", Roles: []string{"reader"}}})
	r.refused(&CreateUser{User: User{Name: "v", Roles: []string{"x"}}}, doriserr.Analysis, "Role x does not exist")
	r.do(&SetRoles{User: "u", Roles: []string{AdminRole, "reader"}})
	r.refused(&SetRoles{User: "u", Roles: []string{AdminRole, "x"}, Revoke: true}, doriserr.Analysis, "Role x does not exist")
	r.refused(&SetRoles{User: "v", Roles: []string{AdminRole}}, doriserr.Analysis, "user 'v'@'%' does not exist")
	if got := r.s.User("u").Roles; !slices.Equal(got, []string{AdminRole, "reader"}) {
		t.Errorf("roles %v", got)
	}
	r.do(&DropRole{Name: "reader"})
	r.do(&DropRole{Name: "reader", IfExists: true})
	r.refused(&DropRole{Name: "reader"}, doriserr.Analysis, "Role reader does not exist")
	r.do(&SetRoles{User: "u", Roles: []string{OperatorRole}})
	r.do(&SetRoles{User: "u", Roles: []string{OperatorRole}, Revoke: true})
	if got := r.s.User("u").Roles; !slices.Equal(got, []string{AdminRole}) {
		t.Errorf("roles %v", got)
	}
	for _, role := range []string{AdminRole, OperatorRole} {
		r.refused(&DropRole{Name: role}, doriserr.NoPrivilege, "Can not drop role "+role)
		r.refused(&SetGrants{Name: role, Role: true, Change: GrantRemove}, doriserr.NoPrivilege, "Can not grant to or revoke from role "+role)
	}
	r.refused(&SetGrants{Name: "x", Role: true, Change: GrantAdd}, doriserr.Analysis, "Role x does not exist")
}

func TestAStampNeverReturns(t *testing.T) {
	r := &room{T: t, s: New()}
	r.do(&InitCluster{ClusterID: "c"})
	one := User{Name: "ann", NativeHash: []byte{1}, SHA2Hash: []byte{0xab}}
	r.do(&CreateUser{User: one})
	r.do(&RaiseFeatureLevel{Level: FeatureLevel})
	r.do(&SetGrants{Name: "ann", Grant: Grant{Privileges: []string{"SELECT"}}})
	if got := r.s.User("ann").Stamp(); got != "01 ab" {
		t.Errorf("the stamp is %q, which ends what 0.3.0 has signed", got)
	}
	seen := map[string]bool{"01 ab": true}
	for _, commands := range [][]Command{
		{&SetPassword{Name: "ann"}},
		{&SetPassword{Name: "ann", NativeHash: one.NativeHash, SHA2Hash: one.SHA2Hash}},
		{&DropUser{Name: "ann"}, &CreateUser{User: one}},
	} {
		for _, c := range commands {
			r.do(c)
		}
		stamp := r.s.User("ann").Stamp()
		if seen[stamp] {
			t.Errorf("after %s the stamp is %q again", CommandName(commands[0]), stamp)
		}
		seen[stamp] = true
	}
}
