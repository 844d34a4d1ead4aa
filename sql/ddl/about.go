package ddl

import "dorisgo/meta"

// About is the name of a statement's kind, by which package priv knows who may send
// it, and the objects that it is about. The database is empty if the session's is
// meant.
func About(s Statement) (kind string, on TableName) {
	switch s := s.(type) {
	case *CreateDatabase:
		return "CREATE DATABASE", TableName{DB: s.Name}
	case *SetViewTTL:
		return "ALTER VIEW", s.Name
	case *AlterDatabase:
		return "ALTER DATABASE", TableName{DB: s.Name}
	case *DropDatabase:
		return "DROP DATABASE", TableName{DB: s.Name}
	case *CreateTable:
		return "CREATE TABLE", s.Name
	case *DropTable:
		return "DROP TABLE", s.Name
	case *CreateTableLike:
		return "CREATE TABLE", s.Name
	case *CreateTableAs:
		return "CREATE TABLE", s.Table.Name
	case *LoadData:
		return "INSERT", s.Name
	case *PutView:
		if s.Mode == meta.AlterView {
			return "ALTER VIEW", s.Name
		}
		return "CREATE VIEW", s.Name
	case *RefreshView:
		return "DESCRIBE", s.Name
	case *DropView:
		return "DROP VIEW", s.Name
	case *TruncateTable:
		return "TRUNCATE TABLE", s.Name
	case *AddPartitions:
		return "ALTER TABLE", s.Name
	case *DropPartitions:
		return "ALTER TABLE", s.Name
	case *ReplacePartitions:
		return "ALTER TABLE", s.Name
	case *ReplaceTable:
		return "ALTER TABLE", s.Name
	case *Recover:
		if s.Name.Table == "" {
			return "RECOVER DATABASE", s.Name
		}
		return "RECOVER TABLE", s.Name
	case *SetPartitionPolicy:
		return "ALTER TABLE", s.Name
	case *AlterTableSet:
		return "ALTER TABLE", s.Name
	case *RenameTables:
		return "ALTER TABLE", s.From[0]
	case *BuildIndex:
		return "ALTER TABLE", s.Name
	case *CancelBuildIndex:
		return "ALTER TABLE", s.Name
	case *CancelAlter:
		return "ALTER TABLE", s.Name
	case *AlterTable:
		return "ALTER TABLE", s.Name
	case *Tuning:
		return s.kind, s.Name
	case *AlterTableKeys:
		return "ALTER TABLE", s.Name
	case *CleanLabel:
		return "CLEAN LABEL", TableName{DB: s.DB}
	case *CancelLoad:
		return "CANCEL LOAD", TableName{DB: s.DB}
	case *Backup:
		return backupKind(s.Job.Restore), TableName{DB: s.Job.DB}
	case *GlobalBackup:
		return backupKind(s.Restore) + " GLOBAL", TableName{}
	case *CancelBackup:
		return backupKind(s.Restore), TableName{DB: s.DB}
	case *PutRoutineLoad:
		if s.Table == "" {
			return "CHANGE ROUTINE LOAD", TableName{DB: s.DB}
		}
		return "CREATE ROUTINE LOAD", TableName{s.DB, s.Table}
	case *SetRoutineState:
		return "CHANGE ROUTINE LOAD", TableName{DB: s.DB}
	case *Use:
		return "USE", TableName{DB: s.Database}
	case *DescribeFunction:
		return "DESCRIBE FUNCTION", TableName{}
	case *Describe:
		return "DESCRIBE", s.Name
	case *Show:
		return aboutShow(s)
	case *Grant:
		switch {
		case s.On.DB == "":
			return "GRANT ON CLUSTER", s.On
		case s.On.Table == "":
			return "GRANT ON DATABASE", s.On
		}
		return "GRANT ON TABLE", s.On
	}
	return others(s), TableName{}
}

func backupKind(restore bool) string {
	if restore {
		return "RESTORE"
	}
	return "BACKUP"
}

func aboutShow(s *Show) (kind string, on TableName) {
	switch {
	case (s.Kind == ShowGrants || s.Kind == ShowProperty) && s.User != nil:
		return "SHOW " + string(s.Kind) + " FOR", TableName{}
	case s.Kind == ShowCreateDatabase:
		on.DB = s.Name
	case s.Table.Table != "":
		on = s.Table
	default:
		on.DB = s.DB
	}
	return "SHOW " + string(s.Kind), on
}

// others names the statements that are about no database.
func others(s Statement) string {
	switch s := s.(type) {
	case *EraseRecycled:
		return "DROP CATALOG RECYCLE BIN"
	case *SetQuota:
		return "SET QUOTA"
	case *Explain:
		return "EXPLAIN"
	case *Set, *Do:
		return "SET"
	case *Begin:
		return "BEGIN"
	case *Commit:
		return "COMMIT"
	case *Rollback:
		return "ROLLBACK"
	case *Savepoint:
		return "SAVEPOINT"
	case *LockTables:
		return "LOCK TABLES"
	case *NoOp, *LeftOut: // which have no effect
		return "SYNC"
	case *Kill:
		return "KILL"
	case *CreateUser:
		return "CREATE USER"
	case *DropUser:
		return "DROP USER"
	case *AlterUser:
		if s.Properties {
			return "SET PROPERTY"
		}
		if s.User == nil && s.OnlyPassword() {
			return "SET PASSWORD"
		}
		return "ALTER USER"
	case *CreateRole:
		return "CREATE ROLE"
	case *DropRole:
		return "DROP ROLE"
	case *GrantRoles:
		return "GRANT ROLE"
	case *ColdStatement:
		return s.Verb + " " + string(s.Object)
	case *CreateRepository:
		return "CREATE REPOSITORY"
	case *DropRepository:
		return "DROP REPOSITORY"
	case *DropSnapshot:
		return "DROP SNAPSHOT"
	case *AlterSystem:
		return "ALTER SYSTEM"
	case *AdminSetConfig:
		return "ADMIN SET CONFIG"
	case *AdminCompactTable:
		return "ADMIN COMPACT TABLE"
	case *AdminCleanTrash:
		return "ADMIN CLEAN TRASH"
	case *AdminConfirmClock:
		return "ADMIN CONFIRM CLOCK"
	case *AdminCheckTablets:
		return "ADMIN CHECK TABLET"
	case *AdminRepairTable:
		return "ADMIN REPAIR TABLE"
	case *AdminSalvageTablet:
		return "ADMIN SALVAGE TABLET"
	}
	return ""
}
