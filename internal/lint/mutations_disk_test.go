package lint

// diskMutations break the rules for disks that fail.
var diskMutations = []mutation{
	{"failed-disk: a read error is not corruption", "storage/disk/unreadable.go", `if r.lossAccepted() || r.damage`, `if true || r.damage`, "storage", "TestPassingDiskErrorsCostNoRows"},
	{"failed-disk: Pebble does not hear of a failed write", "storage/disk/fencefs.go", `if err == nil || isTable(name) &&`, `if true || isTable(name) &&`, "storage", "TestPassingDiskErrorsCostNoRows"},
	{"failed-disk: a start writes the raft log again", "raftfsm/store.go", `fsutil.Rewrite(s.fs, s.path, int64(s.end))`, `s.file.SyncData()`, "raftfsm", "TestAFailedFsyncIsNotBelievedAfterARestart"},
	{"failed-disk: a bad sector is reported", "storage/disk/damage.go", `r.NoteReadError(path)`, `_ = path`, "storage", "TestBadSectorInATable"},
	{"failed-disk: an only replica waits for its root", "storage/lostroot.go", `time.Since(a.since) < after || !free(a)`, `time.Since(a.since) < after || !free(a) && false`, "storage", "TestPassingDiskErrorsCostNoRows"},
	{"failed-disk: an only replica is not given up", "storage/disk/unreadable.go", ` || !replaceable()`, ``, "storage", "TestBadSectorInATable"},
}
