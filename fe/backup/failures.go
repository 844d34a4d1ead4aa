package backup

import (
	"maps"
	"time"

	"dorisgo/meta"
)

// Cancelled is the error of a job that a user has stopped.
const Cancelled = "user cancelled"

// refusal is a BACKUP that failed before it became a job, as one does while the repository is down.
// The metadata has no trace of a refusal.
type refusal struct {
	atMs int64
	// lastJob is the id of the newest job whose success does not end the refusal.
	lastJob int64
}

// UnknownDatabase is the label for a BACKUP of a database that does not exist. The next backup that finishes clears the refusal.
const UnknownDatabase = "(unknown)"

// NoteRefusal records that a BACKUP has not become a job.
func (j *Jobs) NoteRefusal(db string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.refusals == nil {
		j.refusals = map[string]refusal{}
	}
	j.Node.View(func(st *meta.State) {
		r := refusal{atMs: time.Now().UnixMilli()}
		if st.DatabaseByName(db) == nil {
			db = UnknownDatabase
		}
		for _, job := range st.BackupJobs() {
			if job.Ended && job.DB == db || db == UnknownDatabase {
				r.lastJob = job.ID
			}
		}
		j.refusals[db] = r
		j.forgetDropped(st)
	})
}

// forgetDropped bounds the refusals by the number of databases. The caller holds mu.
func (j *Jobs) forgetDropped(st *meta.State) {
	maps.DeleteFunc(j.refusals, func(db string, _ refusal) bool { return db != UnknownDatabase && st.DatabaseByName(db) == nil })
}

// Failures has the time of the last failed backup of each database in Unix milliseconds, unless a later backup has finished.
func (j *Jobs) Failures() map[string]int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	failures := map[string]int64{}
	j.Node.View(func(st *meta.State) {
		j.forgetDropped(st)
		for _, job := range st.BackupJobs() {
			switch {
			case job.Restore || !job.Ended || job.Error == Cancelled:
			case job.Error != "":
				failures[job.DB] = job.EndedMs
			default:
				delete(failures, job.DB)
				for _, db := range []string{job.DB, UnknownDatabase} {
					if job.ID > j.refusals[db].lastJob {
						delete(j.refusals, db)
					}
				}
			}
		}
	})
	for db, r := range j.refusals {
		failures[db] = max(failures[db], r.atMs)
	}
	return failures
}
