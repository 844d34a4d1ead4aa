package lint

// backupMutations break the rules of backups.
var backupMutations = []mutation{
	{"consistent-backup: the index goes back to the moment", "storage/clone/backup.go", `min(v.Version, v.Last)`, `v.Last`, "storage", "TestBackupIsOfItsVersion"},
	{"consistent-backup: deletes travel", "storage/pk/view.go", `!e.exists()`, `!e.exists() || e.deleted`, "storage", "TestBackupIsOfItsVersion"},
	{"consistent-backup: a manifest follows its objects", "be/backup/repository.go", `objectName(o)); !ok`, `objectName(o)); !ok && false`, "be/backup", "TestDropBesideCommit"},
	{"repository-leases: a commit yields to a drop", "be/backup/lease.go", ` || fields[1] == everything`, ``, "be/backup", "TestDropBesideCommit"},
	{"repository-leases: a drop yields to a commit", "be/backup/lease.go", ` || snapshot == everything`, ``, "be/backup", "TestDropBesideCommit"},
	{"atomic-restore: staged tablets stay", "meta/state.go", ` && !s.staged(partitionID)`, ``, "meta", "TestOnlyTheLastAttemptOfARestoreCounts"},
	{"atomic-restore: only the last attempt commits", "meta/command_backup.go", `j.FirstID != c.FirstID`, `false`, "meta", "TestOnlyTheLastAttemptOfARestoreCounts"},
	{"restore-into-a-table: only the planned table", "meta/restore_partitions.go", `t.ID == saved.ID`, `true`, "meta", "TestRestoreInto"},
	{"atomic-restore: versions continue", "meta/command_backup.go", `c.Versions[p.ID]`, `1`, "meta", "TestOnlyTheLastAttemptOfARestoreCounts"},
}
