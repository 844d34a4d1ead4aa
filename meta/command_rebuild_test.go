package meta

import (
	"testing"

	"dorisgo/doriserr"
)

var rebuildSamples = []Command{&RestoreGlobal{Snapshot: "s", Saved: []byte{1}, Hold: true}}

// lostCluster is what a global snapshot has of a cluster with a user, a role, a variable and a quota.
func lostCluster(t *testing.T) []byte {
	w := newCatalogWalk(t, 0)
	w.send(&CreateRole{Name: "reader"})
	w.send(&CreateUser{User: User{Name: "ann", NativeHash: []byte("ann's"), Roles: []string{"reader"}}})
	w.send(&SetPassword{Name: "admin", NativeHash: []byte("old")})
	w.send(&AlterUser{Name: "root", Options: []UserOption{{Kind: SetQueryTimeout, Value: 1}}})
	w.send(&SetGlobalVar{Name: "time_zone", Value: "+08:00"})
	w.send(&SetConfig{Key: ConfigLogTime, Value: "1"})
	w.send(&SetConfig{Key: ConfigLabelMax, Value: "7"})
	w.send(&SetQuota{Name: "d", Limit: 5})
	saved, err := w.s.EncodeGlobal()
	if err != nil {
		t.Fatal(err)
	}
	return saved
}

// walkRebuild has a rebuild begin twice, and end.
func walkRebuild(t *testing.T) [][]byte {
	saved := lostCluster(t)
	w := newCatalogWalk(t, 0)
	w.send(&SetPassword{Name: "admin", NativeHash: []byte("new")})
	w.send(&CreateRepository{Repository{Name: "r"}})
	w.send(&EndBackupJob{JobID: w.send(&BeginBackupJob{BackupJob{Restore: true, DB: "d", Repository: "r"}}).ID})
	w.send(&RestoreGlobal{Snapshot: "s", Saved: saved, Hold: true})
	w.send(&SetPassword{Name: "ann", NativeHash: []byte("changed")})
	w.send(&RestoreGlobal{Snapshot: "s", Saved: saved, Hold: true})
	w.send(&RestoreGlobal{Snapshot: "other", Saved: saved})
	if s := w.s; !s.Rebuilding() || !s.User("ann").Held || s.User("root").QueryTimeout != 0 || s.DatabaseByName("d").DataQuota != 0 || len(s.BackupJobs()) > 0 {
		t.Errorf("the rebuild has begun with %+v, %+v, %+v and %v", s.User("ann"), s.User("root"), s.DatabaseByName("d"), s.BackupJobs())
	}
	w.send(&RestoreGlobal{Snapshot: "s", Saved: saved})
	s := w.s
	for what, holds := range map[string]bool{
		"it has ended":                !s.Rebuilding(),
		"nobody is held":              !s.User("ann").Held && !s.User("admin").Held && !s.User("root").Held,
		"newer passwords stay":        string(s.User("ann").NativeHash) == "changed" && string(s.User("admin").NativeHash) == "new",
		"roles are back":              s.Role("reader") != nil && len(s.User("ann").Roles) == 1,
		"root has its limits":         s.User("root").QueryTimeout == 1,
		"variables and keys are back": s.GlobalVars()["time_zone"] == "+08:00" && s.Limits().LabelMax == 7,
		"the log keeps its own time":  s.Config()[ConfigLogTime] == "",
		"the database has its quota":  s.DatabaseByName("d").DataQuota == 5,
	} {
		if !holds {
			t.Errorf("after the rebuild, it is not true that %s", what)
		}
	}
	return w.log
}

func TestRebuild(t *testing.T) { walkRebuild(t) }

func TestOnlyANewClusterIsRebuilt(t *testing.T) {
	saved := lostCluster(t)
	for text, use := range map[string]func(*room){
		"table or view d.t": func(r *room) { r.do(&CreateTable{DB: "d", Table: r.newTable("t")}) },
		"the user bob":      func(r *room) { r.do(&CreateUser{User: User{Name: "bob"}}) },
		"the role writer":   func(r *room) { r.do(&CreateRole{Name: "writer"}) },
	} {
		r := newRoom(t)
		r.do(&DropTable{DB: "d", Name: "t"})
		use(r)
		r.refused(&RestoreGlobal{Snapshot: "s", Saved: saved}, doriserr.Conflict, text)
		if r.s.User("ann") != nil || r.s.Rebuilding() {
			t.Errorf("a cluster with %s was changed", text)
		}
	}
}
