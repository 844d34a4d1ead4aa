package lint

// backupMutations break the rules of backups (docs/protocol.md, H110 to H114).
var backupMutations = []mutation{
	{"H110: the index goes back to the moment", "storage/backup.go", `min(s.Version, s.last)`, `s.last`, "storage", "TestBackupIsOfItsVersion"},
	{"H110: deletes travel", "storage/pk/backup.go", `!e.exists()`, `!e.exists() || e.deleted`, "storage", "TestBackupIsOfItsVersion"},
	{"H111: a manifest follows its objects", "be/backup/repository.go", `objectName(o)); !ok`, `objectName(o)); !ok && false`, "be/backup", "TestDropBesideCommit"},
	{"H112: a commit yields to a drop", "be/backup/lease.go", ` || fields[1] == everything`, ``, "be/backup", "TestDropBesideCommit"},
	{"H112: a drop yields to a commit", "be/backup/lease.go", ` || snapshot == everything`, ``, "be/backup", "TestDropBesideCommit"},
	{"H113: staged tablets stay", "meta/state.go", ` && !s.staged(partitionID)`, ``, "meta", "TestOnlyTheLastAttemptOfARestoreCounts"},
	{"H113: only the last attempt commits", "meta/backup.go", `j.FirstID != c.FirstID`, `false`, "meta", "TestOnlyTheLastAttemptOfARestoreCounts"},
	{"H114: versions go on", "meta/backup.go", `c.Versions[p.ID]`, `1`, "meta", "TestOnlyTheLastAttemptOfARestoreCounts"},
}
