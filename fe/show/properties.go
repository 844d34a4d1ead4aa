package show

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"dorisgo/doriserr"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/sql/ddl"
	"dorisgo/sql/eval"
)

func showProperty(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	name, err := access.AccountName(*cmp.Or(st.User, &ddl.UserName{Name: s.user.Vars.User, Host: "%"}))
	if err != nil {
		return nil, err
	}
	u := s.Catalog.Snapshot().User(name)
	if u == nil {
		return nil, doriserr.New(doriserr.Analysis, "user '%s' does not exist", name)
	}
	return &Result{Columns: []string{"Key", "Value"}, Rows: s.properties(u)}, nil
}

// showAllProperties has a row for each user. LIKE chooses the keys within the rows, as in Doris.
func showAllProperties(_ context.Context, s *request, st *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"User", "Properties"}}
	for _, u := range meta.Read(s.Catalog, (*meta.State).Users) {
		chosen := map[string]string{}
		for _, row := range s.properties(u) {
			if st.Like == nil || eval.Like(*st.Like, row[0]) {
				chosen[row[0]] = row[1]
			}
		}
		text, _ := json.Marshal(chosen) // texts always have a JSON form
		r.Rows = append(r.Rows, []string{u.Name, string(text)})
	}
	st.Like = nil // it has been applied
	return r, nil
}

// properties are a user's limits, and the rules for the user's password, by key.
func (s *request) properties(u *meta.User) [][]string {
	// number has words for 0 and for meta.Unlimited.
	number := func(n int64, zero, unlimited string) string {
		return cmp.Or(map[int64]string{0: zero, meta.Unlimited: unlimited}[n], itoa(n))
	}
	expires := "NEVER"
	if u.ExpiresMs != 0 {
		expires = s.localTime(u.ExpiresMs)
	}
	rows := [][]string{
		{"max_user_connections", number(u.MaxConnections, "-1", "")},
		{"query_timeout", number(u.QueryTimeout, "-1", "")},
		{"insert_timeout", number(u.InsertTimeout, "-1", "")},
		{"password_policy.account_locked", yesNo(priv.CheckLock(u) != nil)},
		{"password_policy.expiration_seconds", number(u.LifetimeSeconds, "DEFAULT", "NEVER")},
		{"password_policy.expiration_time", expires},
		{"password_policy.history_num", number(u.History, "DEFAULT", "NO_RESTRICTION")},
		{"password_policy.num_failed_login", number(u.Attempts, "DISABLED", "")},
		{"password_policy.password_lock_seconds", number(u.LockSeconds, "DISABLED", "UNBOUNDED")},
	}
	slices.SortFunc(rows, slices.Compare)
	return rows
}
