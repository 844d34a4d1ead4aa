package show

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/fe/access"
	"dorisgo/fe/cluster"
	"dorisgo/fe/reports"
	"dorisgo/fe/result"
	"dorisgo/internal/orphan"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
	"dorisgo/sql/ddl"
)

// The kinds of problems, as SHOW PROC and the label of the metric have them.
const (
	problemUpgrade        = "upgrade"
	problemInvisible      = "invisible"
	problemLag            = "lag"
	problemPublish        = "publish"
	problemFlush          = "flush"
	problemCompaction     = "compaction"
	problemReplay         = "replay"
	problemWALQuarantined = "wal_set_aside"
	problemDamaged        = "damaged_tablet"
	problemUnreconciled   = "unsettled"
	problemErased         = "erased"
	problemHistory        = "history"
	problemOrphans        = "orphans"
	problemDiskFull       = "disk_full"
	problemOpenFiles      = "open_files"
	problemRoutineLoad    = "routine_load"
	problemRetention      = "retention"
	problemExpiredEarly   = "expired_early"
	problemPartitionLimit = "partition_limit"
	problemMetadataLimit  = "metadata_limit"
	problemQuota          = "quota"
	problemCooling        = "cooling"
	problemObjectLost     = "object_lost"
	problemFolderOwner    = "folder_owner"
	problemLink           = "link"
	problemDisk           = "disk"
	problemRefusedWrites  = "refused_writes"
	problemRebuild        = "rebuild"
)

// ProblemKinds are all values of Problem.Kind.
var ProblemKinds = []string{
	problemUpgrade, problemInvisible, problemLag, problemPublish, problemFlush, problemCompaction, problemReplay, problemWALQuarantined, problemDamaged, problemUnreconciled, problemErased, problemOrphans, problemHistory,
	problemDiskFull, problemOpenFiles, problemRoutineLoad, problemRetention, problemExpiredEarly, problemPartitionLimit, problemMetadataLimit, problemQuota,
	problemCooling, problemObjectLost, problemFolderOwner, problemLink, problemDisk, problemRefusedWrites, problemRebuild,
}

// Problem is something that needs an operator, and that no client may hear of.
type Problem struct {
	Kind string
	// BackendID is 0 if it is not one backend's, On empty if the table is not known.
	BackendID  int64
	On         meta.Scope
	What, Cure string
	// Intended says that a setting asks for this state, so the cluster still counts as healthy.
	Intended bool
}

// invisibleAfter is how long a commit may take to become visible before it is a problem.
const invisibleAfter = time.Minute

// Problems are those of this moment: nothing is remembered, so what is cured is gone. Only the
// leader knows what backends have found. Some notices are among them, for the sake of alerts.
func (s *Server) Problems() []Problem {
	_, unclaimed := s.doubtedFolders()
	_, slow := s.nodeFaults()
	return slices.Concat(s.problems(nil), s.reachedLimits(), s.senderNotices(nil), unclaimed, slow)
}

// problems quotes only messages that the user may see, and none if that is nil.
func (s *Server) problems(user *access.User) (list []Problem) {
	beats := s.Cluster.Reports.Beats()
	st := meta.CopyOf(s.Catalog)
	list = slices.Concat(damagedTablets(st), invisibleCommits(st, time.Now()), unreconciledTables(st), forgottenRows(st, beats), s.lateHistories(st, time.Now()))
	s.Catalog.View(func(st *meta.State) {
		for _, b := range st.Backends() {
			list = append(list, backendFailures(st, b, beats[b.ID].Findings.GetFailures())...)
		}
		if st.Rebuilding() {
			list = append(list, Problem{Kind: problemRebuild, What: "the rebuild of this cluster has not ended, so only root can log in", Cure: "unless `dorisgo backup rebuild` is still running, run it again"})
		}
	})
	retention, _ := s.reportRetention(time.Now())
	folders, _ := s.doubtedFolders()
	faults, _ := s.nodeFaults()
	list = slices.Concat(faults, list, retention, folders, s.stalledCooling(), s.stalledRoutineLoads(user), s.delayedStops())
	if err := s.Cluster.LowOnSpace(); err != nil {
		list = append(list, Problem{Kind: problemDiskFull, What: fmt.Sprintf("frontend %s refuses loads and changes: %s", s.Cluster.Host, err), Cure: "free space on that disk"})
	}
	return list
}

func showProblems(_ context.Context, s *request, _ *ddl.Show) (*Result, error) {
	r := &Result{Columns: []string{"Kind", "BackendId", "DbName", "TableName", "Problem", "Cure", "Intended"}}
	for _, p := range s.problems(s.user) {
		backend := result.Null
		if p.BackendID != 0 {
			backend = itoa(p.BackendID)
		}
		r.Rows = append(r.Rows, []string{p.Kind, backend, cmp.Or(p.On.DB, result.Null), cmp.Or(p.On.Table, result.Null), p.What, p.Cure, strconv.FormatBool(p.Intended)})
	}
	return r, nil
}

// delayedStops has a problem for each pod whose upgrade waits for other pods.
func (s *Server) delayedStops() (list []Problem) {
	pod := func(host string) string { return strings.Split(host, ".")[0] }
	for _, stop := range s.Cluster.DelayedStops() {
		var pods []string
		for _, host := range stop.Awaited {
			pods = append(pods, pod(host))
		}
		list = append(list, Problem{
			Kind: problemUpgrade,
			What: fmt.Sprintf("the upgrade waits for %s to be up and caught up, since a majority needs %s until then. That pod stops anyway in %s, and writes fail until it is back",
				strings.Join(pods, " and "), pod(stop.Host), max(0, time.Until(stop.Until)).Round(time.Second)),
			Cure: fmt.Sprintf("repair what is down, or upgrade it first: kubectl delete pod %s. To accept the outage now: kubectl delete pod %s --now", strings.Join(pods, " "), pod(stop.Host)),
		})
	}
	return list
}

// namedTable is a table's name, also as a message has it. The scope of a dropped one is empty.
func namedTable(st *meta.State, id int64) (on meta.Scope, text string) {
	t := st.Table(id)
	if t == nil {
		return on, "table " + itoa(id)
	}
	on = meta.Scope{DB: st.Database(t.DBID).Name, Table: t.Name}
	return on, "table " + on.DB + "." + on.Table
}

// invisibleCommits has a problem for each table whose commits wait too long, whatever the reason.
func invisibleCommits(st *meta.State, now time.Time) (list []Problem) {
	seen := map[int64]bool{}
	for _, t := range st.CommittedTxns() {
		age := now.Sub(time.UnixMilli(t.CommitMs))
		on, table := namedTable(st, t.TableID)
		if age < invisibleAfter || seen[t.TableID] || on.Table == "" {
			continue
		}
		seen[t.TableID] = true
		cure := "start the backends that are down, and cure those that cannot publish. The rows are safe: do not load them again"
		if damagedIn(st, st.Table(t.TableID)) != nil {
			cure = "repair the table's damaged tablets. These rows become visible then, so do not load them again, unless you restore or truncate the table"
		}
		list = append(list, Problem{
			Kind: problemInvisible, On: on,
			What: fmt.Sprintf("rows of %s were committed %s ago and are not visible, nor are later ones of their partitions: transaction %d", table, age.Truncate(time.Second), t.ID),
			Cure: cure,
		})
	}
	return list
}

// historyAfter is how long an expired partition may wait for its copy before that is a problem.
const historyAfter = 5 * time.Minute

// lateHistories has a problem for each materialized view whose history has long lacked an expired partition.
func (s *Server) lateHistories(st *meta.State, now time.Time) (list []Problem) {
	for _, t := range st.Tables(0) {
		for v, h := range t.Histories {
			for _, d := range t.PendingFor(h.TableID) {
				if now.Sub(time.UnixMilli(d.DroppedMs)).Abs() < historyAfter { // the clock may have gone back
					continue
				}
				f := s.Histories.Failure(meta.HistoryCopy{TableID: h.TableID, PartitionID: d.ID})
				reason, cure := "the copy is slow, or waits for its turn", "see SHOW BACKGROUND JOBS, and wait, or drop the views that take too long"
				if f.Err != nil {
					reason, cure = f.Err.Error(), "remove the reason, mostly a backend that is down"
				}
				on, table := namedTable(st, t.ID)
				list = append(list, Problem{
					Kind: problemHistory, On: on,
					What: fmt.Sprintf("partition %s of %s has expired, and stays in the recycle bin until it is copied into the history of view %s: %s", d.Name, table, v.Name, reason),
					Cure: cure + ". To correct the rows, RECOVER the partition; to give them up, then drop it with FORCE",
				})
				break
			}
		}
	}
	return list
}

// damagedTablets has a problem for each table with tablets that no backend's return would repair.
func damagedTablets(st *meta.State) (list []Problem) {
	for _, t := range st.Tables(0) {
		ids := damagedIn(st, t)
		if len(ids) == 0 {
			continue
		}
		on, table := namedTable(st, t.ID)
		list = append(list, Problem{
			Kind: problemDamaged, On: on,
			What: fmt.Sprintf("every replica of %d tablets of %s is damaged or lost, or has lost writes, first of tablet %d: queries and loads that need them fail", len(ids), table, ids[0]),
			Cure: fmt.Sprintf("dorisgo tablet salvage %d names the damaged files and missing versions. Put copies of the files back and run it again, "+
				"or give up only those rows: dorisgo tablet salvage %[1]d --accept-loss. A lost key index is rebuilt by itself. If more is lost, restore the table from a backup", ids[0]),
		})
	}
	return list
}

const cureFull = "remove other programs' files, drop tables with FORCE, empty the recycle bin (SHOW CATALOG RECYCLE BIN), or add a disk or a backend. Loads resume by themselves"

const cureOpenFiles = "raise its limit on open files (LimitNOFILE in systemd) or that of its machine (fs.file-max), or free memory there. Nothing is lost, and it resumes by itself"

const cureLag = "end any long transaction on the table, start the nodes that are down, or give the backends more CPU time or faster disks. The rows are safe: do not load them again"

// damagedIn are the tablets of a table of which every replica lacks a version.
func damagedIn(st *meta.State, t *meta.Table) (ids []int64) {
	for _, p := range t.Partitions {
		for _, tablet := range p.Tablets {
			if isDamaged(st, p.ID, tablet) {
				ids = append(ids, tablet.ID)
			}
		}
	}
	return ids
}

func isDamaged(st *meta.State, partitionID int64, tablet *meta.Tablet) bool {
	return len(tablet.Replicas) > 0 && !slices.ContainsFunc(tablet.Replicas, func(r meta.Replica) bool {
		return !r.Cloning && st.FirstMissing(partitionID, tablet.ID, r.BackendID) == 0
	})
}

const cureWork = "remove the reason, mostly a full disk or too low a mem_limit; the backend tries again by itself"

// failedWork has the words for work that keeps failing.
var failedWork = map[fepb.Failure_Kind]struct{ kind, verb, cure string }{
	fepb.Failure_PUBLISH:     {problemPublish, "publish committed rows of", cureWork},
	fepb.Failure_FLUSH:       {problemFlush, "flush the small loads of", cureWork},
	fepb.Failure_COMPACTION:  {problemCompaction, "compact the files of", cureWork + " within five minutes"},
	fepb.Failure_CONVERSION:  {problemCompaction, "read or convert the old files of", "remove the reason, mostly a full disk, and restart the backend"},
	fepb.Failure_COOLING:     {problemCooling, "use S3 for the old partitions of", "check S3 and the keys of the resource; no rows are lost, and cooling continues by itself"},
	fepb.Failure_OBJECT_LOST: {problemObjectLost, "read all cold rows of", "put the object back from the bucket's versions, or drop the partition and RESTORE it from a backup"},
	fepb.Failure_ERASED:      {problemErased, "read or write all of", "truncate or drop that table or partition again, before you load its orphans"},
	fepb.Failure_REPLAY:      {problemReplay, "commit the acknowledged rows in its WAL to", "remove the reason, mostly backends that are down or a full disk; the backend tries again by itself"},
}

// backendFailures has a problem for each file that a backend has quarantined, and one for each
// table and kind of work that fails there.
func backendFailures(st *meta.State, b *meta.Backend, failures []*fepb.Failure) (list []Problem) {
	backend := "backend " + cluster.HostPort(b.Host, b.HeartbeatPort)
	starved := slices.ContainsFunc(failures, func(f *fepb.Failure) bool { return f.Kind == fepb.Failure_STARVED })
	for _, f := range failures {
		tableID := f.TableId
		if t := st.PartitionTable(f.PartitionId); t != nil && slices.Contains(t.AllPartitions(), st.Partition(f.PartitionId)) {
			tableID = t.ID
		}
		on, table := namedTable(st, tableID)
		work, known := failedWork[f.Kind]
		if starved && work.kind != problemErased {
			work.cure = cureOpenFiles
		}
		add := func(kind, what, cure string) {
			list = append(list, Problem{Kind: kind, BackendID: b.ID, On: on, What: what, Cure: cure})
		}
		switch {
		case f.Kind == fepb.Failure_WAL_ASIDE && f.Reason == "doubtful":
			add(problemWALQuarantined, fmt.Sprintf("%s keeps rows of %s whose commit is in doubt since the metadata went back: %s", backend, table, f.Path),
				"copy this table's files from all backends to one place, pass them all to one dorisgo wal export, load the rows that are missing, then remove the files")
		case f.Kind == fepb.Failure_WAL_ASIDE:
			what := fmt.Sprintf("%s has quarantined a WAL file of %s as %s, and its rows may be nowhere else: %s", backend, table, f.Reason, f.Path)
			add(problemWALQuarantined, what, cureQuarantined(f))
		case f.Kind == fepb.Failure_DISK_FULL:
			add(problemDiskFull, fmt.Sprintf("%s refuses loads for lack of space in %s: %s", backend, f.Path, f.Reason), cureFull)
		case f.Kind == fepb.Failure_ROOT_FAILED:
			add(problemDisk, fmt.Sprintf("%s continues without a disk: %s", backend, f.Reason),
				"restart the backend once that disk works again, or remove the disk from storage_root_path")
		case f.Kind == fepb.Failure_UNREADABLE:
			add(problemDisk, fmt.Sprintf("%s has a read error on the disk of %s: %s", backend, f.Path, f.Reason), cureDisk)
		case f.Kind == fepb.Failure_WAL_DISK:
			add(problemDisk, fmt.Sprintf("%s cannot write to its WAL directory %s, so async loads wait for their commits: %s", backend, f.Path, f.Reason),
				"repair that disk, or make room on it. The backend uses it again by itself")
		case f.Kind == fepb.Failure_STARVED:
			add(problemOpenFiles, fmt.Sprintf("%s cannot open or write files: %s", backend, f.Reason), cureOpenFiles)
		case f.Kind == fepb.Failure_LAG && on.Table != "":
			add(problemLag, fmt.Sprintf("%s has rows of %s that were acknowledged %s ago and are not visible yet", backend, table, f.Reason), cureLag)
		case !known || on.Table == "": // of a newer build, or of rows that were given up
		case !slices.ContainsFunc(list, func(p Problem) bool { return p.Kind == work.kind && p.On == on }):
			add(work.kind, fmt.Sprintf("%s cannot %s %s: %s", backend, work.verb, table, f.Reason), work.cure)
		}
	}
	return list
}

func cureQuarantined(f *fepb.Failure) string {
	switch f.Reason {
	case "damaged":
		return "on that backend, see what is sound and commit it: dorisgo wal salvage " + f.Path
	case "salvaged":
		return "wait: the backend takes it back within seconds, or logs why it cannot"
	}
	return "on that backend, save its rows, load those that are missing, then remove the file: dorisgo wal export " + f.Path
}

// unreconciledTables has a problem for each table that waits for its replicas after the metadata went back.
func unreconciledTables(st *meta.State) (list []Problem) {
	seen := map[int64]bool{}
	for _, p := range st.Reconciling() {
		t := st.PartitionTable(p.PartitionID)
		if t == nil || seen[t.ID] || st.Table(t.ID) == nil {
			continue
		}
		seen[t.ID] = true
		on, table := namedTable(st, t.ID)
		list = append(list, Problem{
			Kind: problemUnreconciled, On: on,
			What: fmt.Sprintf("%s takes no rows since the metadata went back: too few replicas have partition %s", table, partitionName(t, p.PartitionID)),
			Cure: "start all backends. If it stays, they have erased the partition after a TRUNCATE, DROP or schema change that the metadata forgot: truncate or drop it again",
		})
	}
	return list
}

func partitionName(t *meta.Table, id int64) string {
	for _, p := range t.KeptPartitions() {
		if p.ID == id {
			return t.PartitionLabel(p)
		}
	}
	return itoa(id)
}

// forgottenRows has a problem for each table of which backends have partitions that the metadata
// forgot, one for those that were in use and one for the others.
func forgottenRows(st *meta.State, beats map[int64]reports.Beat) (list []Problem) {
	reports := map[int64][]*fepb.OrphanPartition{}
	for _, b := range st.Backends() {
		reports[b.ID] = beats[b.ID].Findings.GetOrphans()
	}
	for rest := orphan.Merge(reports); len(rest) > 0; {
		first := rest[0]
		var rows, count int64
		var ids []string
		rest = slices.DeleteFunc(rest, func(p orphan.Partition) bool {
			same := p.TableID == first.TableID && p.Unused == first.Unused
			if same {
				rows, count, ids = rows+p.Rows, count+1, append(ids, itoa(p.ID))
			}
			return same
		})
		on, _ := namedTable(st, first.TableID)
		p := Problem{Kind: problemOrphans, On: on}
		of, arg := "table "+first.Table, first.Table
		if first.Table == "" {
			of = "tables whose names no backend knows"
		}
		if first.Table == "" || first.Unused {
			arg = "PARTITION_ID"
			if len(ids) <= idsInCure {
				arg = strings.Join(ids, " ")
			}
		}
		p.What = fmt.Sprintf("the metadata forgot %d rows in %d partitions of %s: backends keep them, but no query reads them", rows, count, of)
		if first.Unused {
			p.What += ". These had been dropped or replaced, or were copies for a schema change"
		}
		p.Cure = fmt.Sprintf("see dorisgo orphans list, save what you need with dorisgo orphans export %s, then run dorisgo orphans drop %[1]s. Until then their backends do not leave in a decommission", arg)
		list = append(list, p)
	}
	return list
}

// idsInCure is how many partitions a cure names.
const idsInCure = 5
