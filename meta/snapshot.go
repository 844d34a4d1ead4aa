package meta

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"slices"

	"dorisgo/meta/txn"
	"dorisgo/rpc/metapb"
)

// The snapshot format (docs/internals/format/snapshot.md): a magic, a version, then
// framed records, the last of which counts them.
const (
	snapshotMagic   = "DGOMETA"
	SnapshotVersion = 1
	maxRecord       = 256 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Snapshot is a State at one moment. Taking it copies maps of pointers, not
// objects; writing it may continue beside further calls of Apply.
type Snapshot struct {
	head      *metapb.SnapshotHead
	databases []*Database
	tables    []*Table
	views     []*Table
	recycled  []*RecycledTable
	backends  []*Backend
	frontends []*Frontend
	users     []*User
	roles     []*Role
	vars      map[string]string
	config    map[string]string
	answers   []identified
	requests  []frontendRequests
	txns      *txn.Image

	recycledDBs  []*RecycledDatabase
	repositories []*Repository
	backupJobs   []*BackupJob
	routineLoads []*RoutineLoad
	locks        NamedLocks
	resources    []*Resource
	folders      []*Resource // of dropped resources
	policies     []*StoragePolicy
	chunks       []*txn.Txn
}

type frontendRequests struct {
	id string
	requests
}

// Snapshot is the State now. The State must not be changed during the call.
func (s *State) Snapshot() *Snapshot {
	img := s.book.Image()
	var asked []frontendRequests
	for id, r := range s.requests {
		asked = append(asked, frontendRequests{id, requests{r.done, maps.Clone(r.answers)}})
	}
	var chunks []*txn.Txn
	for _, table := range slices.Sorted(maps.Keys(s.chunks)) {
		chunks = append(chunks, s.chunks[table].records...)
	}
	return &Snapshot{
		head: &metapb.SnapshotHead{
			Index: s.index, CatalogIndex: s.catalogIndex, ClusterId: s.clusterID, MetaEpoch: s.metaEpoch,
			FeatureLevel: s.featureLevel, NextId: s.nextID, NextTxnId: img.NextID,
			Clock: img.Clock, Term: img.Term, TermMs: img.TermMs,
			Leaps: each(s.leaps, func(l leap) *metapb.Leap {
				return &metapb.Leap{Id: l.id, NextId: l.nextID, NextTxnId: l.nextTxn}
			}),
			Found: each(slices.Sorted(maps.Keys(s.found)), func(table int64) *metapb.FoundGroups {
				return &metapb.FoundGroups{TableId: table, Groups: slices.Clip(s.found[table])}
			}),
		},
		recycledDBs: s.RecycledDatabases(),
		databases:   slices.Collect(maps.Values(s.dbs)), tables: slices.Collect(maps.Values(s.tables)),
		recycled: slices.Collect(maps.Values(s.recycled)), backends: slices.Collect(maps.Values(s.backends)),
		frontends: slices.Collect(maps.Values(s.frontends)), users: slices.Collect(maps.Values(s.users)),
		roles: slices.Collect(maps.Values(s.roles)), views: slices.Collect(maps.Values(s.views)),
		vars: s.vars, config: s.config, answers: s.answers.list(), requests: asked, txns: img,
		repositories: s.Repositories(), backupJobs: s.BackupJobs(), routineLoads: s.RoutineLoads(), locks: s.locks,
		resources: s.Resources(), folders: s.rememberedFolders(), policies: s.StoragePolicies(), chunks: chunks,
	}
}

// Index is the raft index of the last command in the snapshot.
func (s *Snapshot) Index() uint64 { return s.head.GetIndex() }

// Write writes the snapshot. Equal States give equal bytes.
func (s *Snapshot) Write(out io.Writer) error {
	w := &recordWriter{w: bufio.NewWriterSize(out, 1<<16)}
	w.raw(append([]byte(snapshotMagic), SnapshotVersion))
	w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Head{Head: s.head}})
	s.writeCatalog(w)
	s.writeTxns(w)
	w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_End{End: &metapb.SnapshotEnd{Records: w.records}}})
	if w.err == nil {
		w.err = w.w.Flush()
	}
	if w.err != nil {
		return fmt.Errorf("cannot write snapshot: %w", w.err)
	}
	return nil
}

func (s *Snapshot) writeCatalog(w *recordWriter) {
	for _, d := range sortedBy(slices.Values(s.databases), func(d *Database) int64 { return d.ID }) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Database{Database: databaseToPB(d)}})
	}
	for _, t := range sortedBy(slices.Values(s.tables), func(t *Table) int64 { return t.ID }) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Table{Table: tableToPB(t)}})
	}
	for _, v := range sortedBy(slices.Values(s.views), func(v *Table) int64 { return v.ID }) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_View{View: tableToPB(v)}})
	}
	for _, r := range sortedBy(slices.Values(s.recycled), func(r *RecycledTable) int64 { return r.Table.ID }) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Recycled{Recycled: recycledToPB(r)}})
	}
	for _, d := range s.recycledDBs {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_RecycledDatabase{RecycledDatabase: recycledDatabaseToPB(d)}})
	}
	for _, b := range sortedBy(slices.Values(s.backends), func(b *Backend) int64 { return b.ID }) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Backend{Backend: backendToPB(b)}})
	}
	for _, f := range sortedBy(slices.Values(s.frontends), func(f *Frontend) string { return f.ID }) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Frontend{Frontend: frontendToPB(f)}})
	}
	for _, u := range sortedBy(slices.Values(s.users), func(u *User) string { return u.Name }) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_User{User: userToPB(u)}})
	}
	for _, r := range sortedBy(slices.Values(s.roles), func(r *Role) string { return r.Name }) {
		if !systemRole(r.Name) { // each State has those
			w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Role{Role: roleToPB(r)}})
		}
	}
	for _, k := range slices.Sorted(maps.Keys(s.vars)) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_GlobalVar{GlobalVar: &metapb.Setting{Name: k, Value: s.vars[k]}}})
	}
	for _, k := range slices.Sorted(maps.Keys(s.config)) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Config{Config: &metapb.Setting{Name: k, Value: s.config[k]}}})
	}
	for _, r := range s.repositories {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Repository{Repository: repositoryToPB(r)}})
	}
	for _, j := range s.backupJobs {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_BackupJob{BackupJob: backupJobToPB(j)}})
	}
	for _, j := range s.routineLoads {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_RoutineLoad{RoutineLoad: routineLoadToPB(j)}})
	}
	if len(s.locks.Leases) > 0 {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_NamedLocks{NamedLocks: namedLocksToPB(&s.locks)}})
	}
	for _, r := range s.folders {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_DroppedResource{DroppedResource: resourceToPB(r)}})
	}
	for _, r := range s.resources {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Resource{Resource: resourceToPB(r)}})
	}
	for _, p := range s.policies {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_StoragePolicy{StoragePolicy: policyToPB(p)}})
	}
	for _, a := range s.answers {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Answer{Answer: a.toPB()}})
	}
	for _, r := range sortedBy(slices.Values(s.requests), func(r frontendRequests) string { return r.id }) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Requests{Requests: r.toPB()}})
	}
}

func (s *Snapshot) writeTxns(w *recordWriter) {
	s.txns.Sort()
	for t := range s.txns.AllTxns() {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Txn{Txn: txnToPB(t)}})
	}
	for _, f := range s.txns.Finished {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Finished{
			Finished: &metapb.FinishedTxn{DbId: f.DBID, TxnId: f.TxnID, Since: f.Since},
		}})
	}
	for i := range s.txns.Partitions {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Partition{Partition: versionsToPB(&s.txns.Partitions[i])}})
	}
	for _, h := range s.txns.Held {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Tokens{Tokens: heldToPB(h)}})
	}
	for _, x := range s.chunks {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Chunk{Chunk: txnToPB(x)}})
	}
	if ms := s.txns.ForgottenBefore; ms != 0 {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_ForgottenBefore{ForgottenBefore: ms}})
	}
}

// recordWriter frames records; after an error it does nothing.
type recordWriter struct {
	w       *bufio.Writer
	records uint64
	err     error
}

func (w *recordWriter) raw(b []byte) {
	if w.err == nil {
		_, w.err = w.w.Write(b)
	}
}

func (w *recordWriter) record(r *metapb.SnapshotRecord) {
	if w.err != nil {
		return
	}
	payload, err := marshal(r)
	if err != nil {
		w.err = err
		return
	}
	frame := binary.AppendUvarint(nil, uint64(len(payload)))
	frame = binary.LittleEndian.AppendUint32(frame, crc32.Checksum(payload, castagnoli))
	w.raw(frame)
	w.raw(payload)
	w.records++
}

func versionsToPB(p *txn.PartitionImage) *metapb.PartitionState {
	return &metapb.PartitionState{
		Id: p.ID, Visible: p.Visible, VisibleMs: p.VisibleMs, Base: p.Base, Log: p.Log, Holders: p.Holders, Settling: p.Reconciling, Settled: p.ReconciledThrough,
		DeletesForgotten: p.Deletes.Forgotten, DeletesNext: p.Deletes.Next, DeletesSince: p.Deletes.Since,
		Durable: each(p.Durable, func(d txn.DurableImage) *metapb.DurableState {
			return &metapb.DurableState{BackendId: d.BackendID, Version: d.Version}
		}),
		Missing: each(p.Missing, func(m txn.MissingImage) *metapb.MissingState {
			return &metapb.MissingState{TabletId: m.TabletID, BackendId: m.BackendID, Versions: m.Versions}
		}),
	}
}

func versionsFromPB(p *metapb.PartitionState) txn.PartitionImage {
	return txn.PartitionImage{
		ID: p.GetId(), Visible: p.GetVisible(), VisibleMs: p.GetVisibleMs(), Base: p.GetBase(), Log: p.GetLog(), Holders: p.GetHolders(), Reconciling: p.GetSettling(), ReconciledThrough: p.GetSettled(),
		Deletes: txn.Deletes{Forgotten: p.GetDeletesForgotten(), Next: p.GetDeletesNext(), Since: p.GetDeletesSince()},
		Durable: each(p.GetDurable(), func(d *metapb.DurableState) txn.DurableImage {
			return txn.DurableImage{BackendID: d.GetBackendId(), Version: d.GetVersion()}
		}),
		Missing: each(p.GetMissing(), func(m *metapb.MissingState) txn.MissingImage {
			return txn.MissingImage{TabletID: m.GetTabletId(), BackendID: m.GetBackendId(), Versions: m.GetVersions()}
		}),
	}
}

func (a identified) toPB() *metapb.Answer {
	p := answerToPB(a.answer)
	p.RequestId = idToPB(a.id)
	return p
}

func (r *frontendRequests) toPB() *metapb.Requests {
	p := &metapb.Requests{Frontend: r.id, Done: r.done}
	for _, seq := range slices.Sorted(maps.Keys(r.answers)) {
		a := answerToPB(r.answers[seq])
		a.Seq = seq
		p.Answers = append(p.Answers, a)
	}
	return p
}

func answerToPB(a *answer) *metapb.Answer {
	p := &metapb.Answer{Result: resultToPB(&a.result)}
	if a.err != nil {
		p.Failed, p.Kind, p.Msg = true, uint32(a.err.Kind), a.err.Msg
	}
	return p
}
