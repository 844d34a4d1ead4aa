package show

import (
	"context"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/sql/ddl"
)

// showGrants shows what users may do, by their roles too.
func showGrants(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"UserIdentity", "Comment", "Password", "Roles", "GlobalPrivs", "CatalogPrivs", "DatabasePrivs", "TablePrivs", "ColPrivs", "ResourcePrivs"}}
	name := s.user.Vars.User
	if st.User != nil {
		var err error
		if name, err = access.AccountName(*st.User); err != nil {
			return nil, err
		}
	}
	s.Catalog.View(func(state *meta.State) {
		for _, u := range state.Users() {
			if st.Kind != ddl.ShowAllGrants && u.Name != name {
				continue
			}
			rights := priv.Of(state, u.Name)
			// Doris shows this grant for all. It is true only while there is no table to read.
			if state.DatabaseByName(priv.MySQLDatabase) == nil {
				rights = slices.Insert(rights, 1, meta.Grant{Scope: meta.Scope{DB: priv.MySQLDatabase}, Privileges: []string{string(priv.Select)}})
			}
			cluster, databases, tables := shownGrants(rights)
			r.Rows = append(r.Rows, []string{"'" + u.Name + "'@'%'", u.Comment, yesNo(len(u.NativeHash) > 0), strings.Join(u.Roles, ","), cluster, "", databases, tables, "", ""})
		}
	})
	if len(r.Rows) == 0 {
		return nil, doriserr.New(doriserr.Analysis, "user '%s' does not exist", name)
	}
	return r, nil
}

func showRoles(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"Name", "Comment", "Users", "GlobalPrivs", "CatalogPrivs", "DatabasePrivs", "TablePrivs", "ResourcePrivs"}}
	s.Catalog.View(func(state *meta.State) {
		for _, role := range state.Roles() {
			var users []string
			for _, u := range state.Users() {
				if slices.Contains(u.Roles, role.Name) {
					users = append(users, "'"+u.Name+"'@'%'")
				}
			}
			cluster, databases, tables := shownGrants(role.Grants)
			r.Rows = append(r.Rows, []string{role.Name, "", strings.Join(users, ", "), cluster, "", databases, tables, ""})
		}
	})
	return r, nil
}

// shownGrants are grants as Doris shows them, each scope once.
func shownGrants(rights priv.Rights) (cluster, databases, tables string) {
	var dbs, tbls []string
	for _, g := range rights.ByScope() {
		on, text := g.Scope, priv.Text(g.Privileges)
		switch {
		case on.DB == "":
			cluster = text
		case on.Table == "":
			dbs = append(dbs, "internal."+on.DB+": "+text)
		default:
			tbls = append(tbls, "internal."+on.DB+"."+on.Table+": "+text)
		}
	}
	return cluster, strings.Join(dbs, "; "), strings.Join(tbls, "; ")
}
