package access

import (
	"cmp"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/sql/ddl"
)

// CheckStatement refuses a statement that the user may not send.
func (u *User) CheckStatement(stmt ddl.Statement) error {
	own := ddl.UserName{Name: u.Vars.User, Host: "%"}
	switch st := stmt.(type) { // one's own account, by name
	case *ddl.AlterUser:
		if st.User != nil && *st.User == own {
			st.User = nil
		}
	case *ddl.Show:
		if st.User != nil && *st.User == own {
			st.User = nil
		}
	}
	kind, on := ddl.About(stmt)
	on.DB = cmp.Or(on.DB, u.Vars.DB)
	return u.Check(kind, meta.Scope(on))
}

// Check refuses what the user may not do by a rule of package priv.
func (u *User) Check(rule string, on meta.Scope) error {
	if IsSchema(on.DB) {
		on.DB = meta.InformationSchema
	}
	err := priv.For(rule).Check(u.Catalog.Snapshot(), priv.Who{User: u.Vars.User, Host: u.Vars.RemoteHost}, on)
	if err == nil && strings.HasSuffix(on.Table, meta.HistorySuffix) && !priv.For(rule).AllowsHistory() {
		if t, _ := u.Catalog.Table(on.DB, on.Table); t != nil {
			return t.CheckNotHistory()
		}
	}
	return err
}

// Rights are the user's current privileges.
func (u *User) Rights() priv.Rights { return priv.Of(u.Catalog.Snapshot(), u.Vars.User) }

// CheckBucket decides whether the user may have backends send requests to a bucket: they reach hosts
// that clients do not, and may have an identity of their own. whiteList is s3_load_endpoint_white_list.
func (u *User) CheckBucket(whiteList string, bucket *filestore.S3) error {
	if bucket.PodIdentity {
		if err := u.Check("S3 POD IDENTITY", meta.Scope{}); err != nil {
			return doriserr.New(doriserr.KindOf(err), "%s: give s3.access_key and s3.secret_key in place of s3.credentials_provider_type", err)
		}
	}
	endpoint := bucket.Endpoint
	list := strings.Fields(strings.ReplaceAll(strings.ToLower(whiteList), ",", " "))
	if len(list) == 0 {
		if err := u.Check("ANY S3 ENDPOINT", meta.Scope{}); err != nil {
			return doriserr.New(doriserr.KindOf(err), "%s, unless s3_load_endpoint_white_list has %s", err, endpoint)
		}
	} else if !slices.Contains(list, endpoint) {
		return doriserr.New(doriserr.Analysis, "endpoint %s is not in s3_load_endpoint_white_list", endpoint)
	}
	return nil
}

// AccountName is the name of an account in a statement. Users have no hosts: one that is
// named with a host would be let in from everywhere.
func AccountName(u ddl.UserName) (string, error) {
	if u.Host != "%" {
		return "", doriserr.New(doriserr.Unsupported, "user '%s'@'%s' is not supported: users log in from any host, name them '%s'@'%%'", u.Name, u.Host, u.Name)
	}
	return u.Name, nil
}

// SeesRows reports whether the user may be shown what sender has sent to a table, as errors and
// warnings quote it.
func (u *User) SeesRows(sender string, on meta.Scope) bool {
	return sender == u.Vars.User || u.Rights().Allow(priv.Select, on)
}

// CheckSeesPartitions refuses a user the partitions of a table if they would show values that the user may not read.
func (u *User) CheckSeesPartitions(db string, t *meta.Table) error {
	if !t.PartitionsShowValues() {
		return nil
	}
	return u.Check("SELECT", meta.Scope{DB: db, Table: t.Name})
}

// Sees reports whether the user may know of a table or view.
func (u *User) Sees(db, name string) bool { return u.Rights().See(meta.Scope{DB: db, Table: name}) }

// Mention is how a message names a materialized view to the user.
func (u *User) Mention(db string, v *meta.Table) string {
	if u.Sees(db, v.Name) {
		return v.Mention()
	}
	return "a materialized view"
}

// HideViews takes the names of a database's materialized views out of an error, unless the user may see them.
// The metadata words its errors without knowing the user.
func (u *User) HideViews(db string, err error) error {
	if err == nil {
		return nil
	}
	text := err.Error()
	var relations []*meta.Table
	u.Catalog.View(func(st *meta.State) {
		if d := st.DatabaseByName(db); d != nil {
			relations = st.Relations(d.ID)
		}
	})
	for _, v := range relations {
		if v.Base != nil {
			text = strings.ReplaceAll(text, v.Mention(), u.Mention(db, v))
		}
	}
	if text == err.Error() {
		return err
	}
	return doriserr.New(doriserr.KindOf(err), "%s", text)
}

// RoutineLoad is a job with the name of its table.
type RoutineLoad struct {
	*meta.RoutineLoad
	On meta.Scope
}

// RoutineLoads are the jobs of a database (empty: of all) into tables that the user may load. ended adds
// those that have ended.
func (u *User) RoutineLoads(db string, ended bool) (jobs []RoutineLoad) {
	u.Catalog.View(func(st *meta.State) {
		for _, j := range st.RoutineLoads() {
			jobs = append(jobs, RoutineLoad{j, st.RoutineScope(j)})
		}
	})
	return slices.DeleteFunc(jobs, func(j RoutineLoad) bool {
		return db != "" && j.On.DB != db || j.State.Ended() && !ended || u.Check("CREATE ROUTINE LOAD", j.On) != nil
	})
}
