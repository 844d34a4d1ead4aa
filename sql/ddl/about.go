package ddl

import "dorisgo/meta"

// About is the name of a statement's kind, by which package priv knows who may send
// it, and the objects that it is about. The database is empty if the session's is
// meant.
func About(s Statement) (kind string, on TableName) { return s.about() }

// cluster stands for the objects of a statement that is about no database.
var cluster TableName

func (s *CreateDatabase) about() (string, TableName) { return "CREATE DATABASE", TableName{DB: s.Name} }
func (s *AlterDatabase) about() (string, TableName)  { return "ALTER DATABASE", TableName{DB: s.Name} }
func (s *DropDatabase) about() (string, TableName)   { return "DROP DATABASE", TableName{DB: s.Name} }
func (s *CleanLabel) about() (string, TableName)     { return "CLEAN LABEL", TableName{DB: s.DB} }
func (s *CancelLoad) about() (string, TableName)     { return "CANCEL LOAD", TableName{DB: s.DB} }
func (s *Use) about() (string, TableName)            { return "USE", TableName{DB: s.Database} }

func (s *SetViewTTL) about() (string, TableName)      { return "ALTER VIEW", s.Name }
func (c *CreateTable) about() (string, TableName)     { return "CREATE TABLE", c.Name }
func (s *DropTable) about() (string, TableName)       { return "DROP TABLE", s.Name }
func (s *CreateTableLike) about() (string, TableName) { return "CREATE TABLE", s.Name }
func (c *CreateTableAs) about() (string, TableName)   { return "CREATE TABLE", c.Table.Name }
func (s *LoadData) about() (string, TableName)        { return "INSERT", s.Name }
func (s *RefreshView) about() (string, TableName)     { return "DESCRIBE", s.Name }
func (s *DropView) about() (string, TableName)        { return "DROP VIEW", s.Name }
func (s *TruncateTable) about() (string, TableName)   { return "TRUNCATE TABLE", s.Name }
func (s *Tuning) about() (string, TableName)          { return s.kind, s.Name }
func (s *Describe) about() (string, TableName)        { return "DESCRIBE", s.Name }

func (a *AddPartitions) about() (string, TableName)      { return "ALTER TABLE", a.Name }
func (s *DropPartitions) about() (string, TableName)     { return "ALTER TABLE", s.Name }
func (s *ReplacePartitions) about() (string, TableName)  { return "ALTER TABLE", s.Name }
func (s *ReplaceTable) about() (string, TableName)       { return "ALTER TABLE", s.Name }
func (s *SetPartitionPolicy) about() (string, TableName) { return "ALTER TABLE", s.Name }
func (s *AlterTableSet) about() (string, TableName)      { return "ALTER TABLE", s.Name }
func (s *RenameTables) about() (string, TableName)       { return "ALTER TABLE", s.From[0] }
func (s *BuildIndex) about() (string, TableName)         { return "ALTER TABLE", s.Name }
func (s *CancelBuildIndex) about() (string, TableName)   { return "ALTER TABLE", s.Name }
func (s *CancelAlter) about() (string, TableName)        { return "ALTER TABLE", s.Name }
func (a *AlterTable) about() (string, TableName)         { return "ALTER TABLE", a.Name }
func (s *AlterTableKeys) about() (string, TableName)     { return "ALTER TABLE", s.Name }

func (*DescribeFunction) about() (string, TableName)   { return "DESCRIBE FUNCTION", cluster }
func (*EraseRecycled) about() (string, TableName)      { return "DROP CATALOG RECYCLE BIN", cluster }
func (*SetQuota) about() (string, TableName)           { return "SET QUOTA", cluster }
func (*Explain) about() (string, TableName)            { return "EXPLAIN", cluster }
func (*Set) about() (string, TableName)                { return "SET", cluster }
func (*Do) about() (string, TableName)                 { return "SET", cluster }
func (*Begin) about() (string, TableName)              { return "BEGIN", cluster }
func (*Commit) about() (string, TableName)             { return "COMMIT", cluster }
func (*Rollback) about() (string, TableName)           { return "ROLLBACK", cluster }
func (*Savepoint) about() (string, TableName)          { return "SAVEPOINT", cluster }
func (*LockTables) about() (string, TableName)         { return "LOCK TABLES", cluster }
func (*Kill) about() (string, TableName)               { return "KILL", cluster }
func (*CreateUser) about() (string, TableName)         { return "CREATE USER", cluster }
func (*DropUser) about() (string, TableName)           { return "DROP USER", cluster }
func (*CreateRole) about() (string, TableName)         { return "CREATE ROLE", cluster }
func (*DropRole) about() (string, TableName)           { return "DROP ROLE", cluster }
func (*GrantRoles) about() (string, TableName)         { return "GRANT ROLE", cluster }
func (*CreateRepository) about() (string, TableName)   { return "CREATE REPOSITORY", cluster }
func (*DropRepository) about() (string, TableName)     { return "DROP REPOSITORY", cluster }
func (*DropSnapshot) about() (string, TableName)       { return "DROP SNAPSHOT", cluster }
func (*AlterSystem) about() (string, TableName)        { return "ALTER SYSTEM", cluster }
func (*AdminSetConfig) about() (string, TableName)     { return "ADMIN SET CONFIG", cluster }
func (*AdminCompactTable) about() (string, TableName)  { return "ADMIN COMPACT TABLE", cluster }
func (*AdminCleanTrash) about() (string, TableName)    { return "ADMIN CLEAN TRASH", cluster }
func (*AdminConfirmClock) about() (string, TableName)  { return "ADMIN CONFIRM CLOCK", cluster }
func (*AdminCheckTablets) about() (string, TableName)  { return "ADMIN CHECK TABLET", cluster }
func (*AdminRepairTable) about() (string, TableName)   { return "ADMIN REPAIR TABLE", cluster }
func (*AdminSalvageTablet) about() (string, TableName) { return "ADMIN SALVAGE TABLET", cluster }

// Statements without an effect have the rule of SYNC.
func (*NoOp) about() (string, TableName)    { return "SYNC", cluster }
func (*LeftOut) about() (string, TableName) { return "SYNC", cluster }

func (s *Backup) about() (string, TableName) {
	return backupKind(s.Job.Restore), TableName{DB: s.Job.DB}
}

func (s *GlobalBackup) about() (string, TableName) {
	return backupKind(s.Restore) + " GLOBAL", cluster
}

func (s *CancelBackup) about() (string, TableName) {
	return backupKind(s.Restore), TableName{DB: s.DB}
}

func (s *ColdStatement) about() (string, TableName) {
	return s.Verb + " " + string(s.Object), cluster
}

func backupKind(restore bool) string {
	if restore {
		return "RESTORE"
	}
	return "BACKUP"
}

func (s *Show) about() (kind string, on TableName) {
	switch {
	case (s.Kind == ShowGrants || s.Kind == ShowProperty) && s.User != nil:
		return "SHOW " + string(s.Kind) + " FOR", cluster
	case s.Kind == ShowCreateDatabase:
		on.DB = s.Name
	case s.Table.Table != "":
		on = s.Table
	default:
		on.DB = s.DB
	}
	return "SHOW " + string(s.Kind), on
}

func (s *PutView) about() (string, TableName) {
	if s.Mode == meta.AlterView {
		return "ALTER VIEW", s.Name
	}
	return "CREATE VIEW", s.Name
}

func (s *Recover) about() (string, TableName) {
	if s.Name.Table == "" {
		return "RECOVER DATABASE", s.Name
	}
	return "RECOVER TABLE", s.Name
}

func (s *PutRoutineLoad) about() (string, TableName) {
	if s.Table == "" {
		return "CHANGE ROUTINE LOAD", TableName{DB: s.DB}
	}
	return "CREATE ROUTINE LOAD", TableName{s.DB, s.Table}
}

func (s *SetRoutineState) about() (string, TableName) {
	return "CHANGE ROUTINE LOAD", TableName{DB: s.DB}
}

func (s *Grant) about() (string, TableName) {
	switch {
	case s.On.DB == "":
		return "GRANT ON CLUSTER", s.On
	case s.On.Table == "":
		return "GRANT ON DATABASE", s.On
	}
	return "GRANT ON TABLE", s.On
}

func (s *AlterUser) about() (string, TableName) {
	switch {
	case s.Properties:
		return "SET PROPERTY", cluster
	case s.User == nil && s.OnlyPassword():
		return "SET PASSWORD", cluster
	}
	return "ALTER USER", cluster
}
