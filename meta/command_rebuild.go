package meta

import (
	"bytes"
	"maps"

	"dorisgo/doriserr"
)

// A new cluster is rebuilt from the global snapshot of a lost one, and from the snapshots of its databases
// (docs/internals/protocol/tables.md#rebuild).

// RebuildLevel is the feature level from which there is RestoreGlobal.
const RebuildLevel = 8

// configRebuild is the configuration key with the name of the global snapshot during a rebuild. Nobody can set it.
const configRebuild = "rebuild"

// Rebuilding reports whether a rebuild has begun, and not ended.
func (s *State) Rebuilding() bool { return s.config[configRebuild] != "" }

// EncodeGlobal returns the snapshot of a State that has only what the backups of databases lack, secrets included.
func (s *State) EncodeGlobal() ([]byte, error) {
	g := New()
	g.featureLevel = s.featureLevel
	g.users = s.users
	g.roles = s.roles
	g.vars = s.vars
	g.config = s.config
	g.dbs = s.dbs
	g.repositories = s.repositories
	g.policies = s.policies
	for name, r := range s.resources { // a new cluster has a folder of its own
		g.resources[name] = &Resource{Name: name, Location: r.Location, Properties: r.Properties, Ownership: FolderOwned}
	}
	for _, j := range s.RoutineLoadsOf(0) {
		g.routineLoads[j.ID] = &RoutineLoad{ID: j.ID, Name: j.Name, EndedDB: s.RoutineScope(j).DB, Source: j.Source, Secrets: j.Secrets, State: j.State, Reason: j.Reason}
	}
	var out bytes.Buffer
	err := g.Snapshot().Write(&out)
	return out.Bytes(), err
}

// RestoreGlobal begins a rebuild, unless that of the same snapshot has begun. Without Hold, it also ends it.
type RestoreGlobal struct {
	WallMs   int64
	Snapshot string
	// Saved is from EncodeGlobal.
	Saved []byte
	Hold  bool
}

func (c *RestoreGlobal) apply(s *State) (Result, error) {
	saved, err := Restore(bytes.NewReader(c.Saved))
	if err != nil {
		return Result{}, err
	}
	switch begun := s.config[configRebuild]; begun {
	case c.Snapshot:
	case "":
		if err := s.checkNew(); err != nil {
			return Result{}, err
		}
		s.beginRebuild(c.Snapshot, saved)
	default:
		return Result{}, doriserr.New(doriserr.Conflict, "this cluster is being rebuilt from snapshot %s: name that one", begun)
	}
	if !c.Hold {
		s.endRebuild(saved, c.WallMs)
	}
	return Result{}, nil
}

// checkNew refuses a cluster that is in use, where a rebuild would undo changes of accounts, and bring back dropped ones.
func (s *State) checkNew() error {
	refuse := func(kind, name string) error {
		return doriserr.New(doriserr.Conflict, "only a new cluster can be rebuilt, and this one has %s %s: drop that, or restore single databases", kind, name)
	}
	for _, d := range s.Databases() {
		if all := s.Relations(d.ID); len(all) > 0 {
			return refuse("the table or view", d.Name+"."+all[0].Name)
		}
	}
	for _, u := range s.Users() {
		if u.Name != "root" && u.Name != "admin" {
			return refuse("the user", u.Name)
		}
	}
	for _, r := range s.Roles() {
		if !systemRole(r.Name) {
			return refuse("the role", r.Name)
		}
	}
	for _, j := range s.BackupJobs() {
		if !j.Ended {
			return s.CheckRepositoryIdle(j.Repository)
		}
	}
	return nil
}

// beginRebuild leaves the passwords, repositories, resources and policies that the new cluster was given, since those may be newer.
func (s *State) beginRebuild(snapshot string, saved *State) {
	clear(s.backupJobs) // an earlier restore, whose tables were dropped, must not count as a step
	maps.Copy(s.roles, saved.roles)
	for name, u := range saved.users {
		if old := s.users[name]; old != nil && len(old.NativeHash) > 0 {
			u.NativeHash = old.NativeHash
			u.SHA2Hash = old.SHA2Hash
		}
		if name != "root" { // its saved locks and limits might stop the rebuild
			u.PasswordIndex = s.index
			u.Held = true
			s.users[name] = u
		}
	}
	for name, value := range saved.vars {
		s.vars = with(s.vars, name, value)
	}
	for key, value := range saved.config {
		if key != ConfigLogTime && key != ConfigHoldLevel {
			s.config = with(s.config, key, value)
		}
	}
	s.config = with(s.config, configRebuild, snapshot)
	s.readLimits()
	// These commands refuse what exists.
	for _, r := range saved.Repositories() {
		_, _ = (&CreateRepository{*r}).apply(s)
	}
	for _, r := range saved.Resources() {
		_, _ = (&PutResource{Resource: *r}).apply(s)
	}
	for _, p := range saved.StoragePolicies() {
		p.ID = 0
		_, _ = (&PutStoragePolicy{Policy: *p}).apply(s)
	}
	for _, d := range saved.Databases() {
		_, _ = (&CreateDatabase{Name: d.Name}).apply(s)
		_, _ = (&AlterDatabase{Name: d.Name, TTL: d.TTL}).apply(s)
		_, _ = (&SetDatabasePolicy{Name: d.Name, Policy: d.StoragePolicy}).apply(s)
	}
}

// endRebuild lets the clients in. Quotas come only now, since one that a database had exceeded would refuse its restore.
func (s *State) endRebuild(saved *State, wallMs int64) {
	s.config = with(s.config, configRebuild, "")
	for _, u := range s.Users() {
		_, _ = s.changeUser(u.Name, func(u *User) { u.Held = false })
	}
	if root := saved.users["root"]; root != nil {
		_, _ = s.changeUser(root.Name, func(u *User) { u.Account = root.Account })
	}
	for _, d := range saved.Databases() { // it may have been dropped meanwhile
		_, _ = (&SetQuota{Name: d.Name, Limit: d.DataQuota}).apply(s)
		_, _ = (&SetQuota{Name: d.Name, Limit: d.ReplicaQuota, Replicas: true}).apply(s)
	}
	for _, was := range saved.RoutineLoads() {
		// Its snapshot is of another moment, and other brokers must not get the secrets.
		if j := s.RoutineLoadByName(was.EndedDB, was.Name); j != nil && len(j.Secrets) == 0 && maps.Equal(j.Source, was.Source) {
			j = new(*j)
			j.Secrets = was.Secrets
			s.setRoutineState(j, was.State, was.Reason, wallMs)
		}
	}
}
