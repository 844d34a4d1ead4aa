package meta

import "dorisgo/rpc/metapb"

func repositoryToPB(r *Repository) *metapb.Repository {
	return &metapb.Repository{Id: r.ID, Name: r.Name, Location: r.Location, Properties: r.Properties, ReadOnly: r.ReadOnly, CreatedMs: r.CreatedMs}
}

func repositoryFromPB(p *metapb.Repository) *Repository {
	return &Repository{ID: p.Id, Name: p.Name, Location: p.Location, Properties: p.Properties, ReadOnly: p.ReadOnly, CreatedMs: p.CreatedMs}
}

func backupJobToPB(j *BackupJob) *metapb.BackupJob {
	return &metapb.BackupJob{
		Id: j.ID, Restore: j.Restore, Db: j.DB, Snapshot: j.Snapshot, Repository: j.Repository, Exclude: j.Exclude,
		Timestamp: j.Timestamp, ReplicationNum: j.ReplicationNum, KeepDynamic: j.KeepDynamic, TimeoutS: j.TimeoutS,
		CreatedMs: j.CreatedMs, EndedMs: j.EndedMs, Ended: j.Ended, Error: j.Error, FirstId: j.FirstID, NextId: j.NextID,
		Tables: each(j.Tables, func(t BackupTable) *metapb.BackupTable {
			return &metapb.BackupTable{Name: t.Name, Alias: t.Alias, Partitions: t.Partitions}
		}),
	}
}

func backupJobFromPB(p *metapb.BackupJob) *BackupJob {
	return &BackupJob{
		ID: p.Id, Restore: p.Restore, DB: p.Db, Snapshot: p.Snapshot, Repository: p.Repository, Exclude: p.Exclude,
		Timestamp: p.Timestamp, ReplicationNum: p.ReplicationNum, KeepDynamic: p.KeepDynamic, TimeoutS: p.TimeoutS,
		CreatedMs: p.CreatedMs, EndedMs: p.EndedMs, Ended: p.Ended, Error: p.Error, FirstID: p.FirstId, NextID: p.NextId,
		Tables: each(p.Tables, func(t *metapb.BackupTable) BackupTable { return BackupTable{t.Name, t.Alias, t.Partitions} }),
	}
}
