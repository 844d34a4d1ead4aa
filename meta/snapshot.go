package meta

import (
	"bufio"
	"crypto/sha256"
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
	// catalog is from copyCatalog, and also has the answers to requests.
	catalog *State
	txns    *txn.Image
	chunks  []*txn.Txn
}

// Snapshot is the State now. The State must not be changed during the call.
func (s *State) Snapshot() *Snapshot {
	c := s.copyCatalog()
	c.answers = answers{maps.Clone(s.answers.byID), slices.Clone(s.answers.order)}
	c.requests = map[string]*requests{}
	for id, r := range s.requests {
		c.requests[id] = &requests{r.done, maps.Clone(r.answers)}
	}
	var chunks []*txn.Txn
	for _, table := range slices.Sorted(maps.Keys(s.chunks)) {
		chunks = append(chunks, s.chunks[table].records...)
	}
	return &Snapshot{c, s.book.Image(), chunks}
}

// Index is the raft index of the last command in the snapshot.
func (s *Snapshot) Index() uint64 { return s.catalog.index }

// Write writes the snapshot. Equal States give equal bytes.
func (s *Snapshot) Write(out io.Writer) error { return s.write(out, answerToPB) }

// Hash is the same for States that decide alike: the wording of errors, which the State
// remembers for repeats, is not part of it.
func (s *Snapshot) Hash() ([sha256.Size]byte, error) {
	h := sha256.New()
	err := s.write(h, func(a *answer) *metapb.Answer {
		p := answerToPB(a)
		p.Msg = ""
		return p
	})
	return [sha256.Size]byte(h.Sum(nil)), err
}

func (s *Snapshot) write(out io.Writer, toPB func(*answer) *metapb.Answer) error {
	w := &recordWriter{w: bufio.NewWriterSize(out, 1<<16)}
	_, w.err = w.w.Write(append([]byte(snapshotMagic), SnapshotVersion))
	w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Head{Head: s.head()}})
	s.catalog.writeCatalog(w)
	s.catalog.writeAnswers(w, toPB)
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

func (s *Snapshot) head() *metapb.SnapshotHead {
	c, img := s.catalog, s.txns
	return &metapb.SnapshotHead{
		Index: c.index, CatalogIndex: c.catalogIndex, ClusterId: c.clusterID, MetaEpoch: c.metaEpoch,
		FeatureLevel: c.featureLevel, NextId: c.nextID, NextTxnId: img.NextID,
		Clock: img.Clock, Term: img.Term, TermMs: img.TermMs,
		Leaps: each(c.leaps, func(l leap) *metapb.Leap {
			return &metapb.Leap{Id: l.id, NextId: l.nextID, NextTxnId: l.nextTxn}
		}),
		Found: each(slices.Sorted(maps.Keys(c.found)), func(table int64) *metapb.FoundGroups {
			return &metapb.FoundGroups{TableId: table, Groups: c.found[table]}
		}),
	}
}

func (s *State) writeCatalog(w *recordWriter) {
	for _, d := range sortedBy(maps.Values(s.dbs), func(d *Database) int64 { return d.ID }) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Database{Database: databaseToPB(d)}})
	}
	for _, t := range sortedBy(maps.Values(s.tables), func(t *Table) int64 { return t.ID }) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Table{Table: tableToPB(t)}})
	}
	for _, v := range sortedBy(maps.Values(s.views), func(v *Table) int64 { return v.ID }) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_View{View: tableToPB(v)}})
	}
	for _, r := range s.RecycledTables() {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Recycled{Recycled: recycledToPB(r)}})
	}
	for _, d := range s.recycledDBs {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_RecycledDatabase{RecycledDatabase: recycledDatabaseToPB(d)}})
	}
	for _, b := range s.Backends() {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Backend{Backend: backendToPB(b)}})
	}
	for _, f := range sortedBy(maps.Values(s.frontends), func(f *Frontend) string { return f.ID }) {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Frontend{Frontend: frontendToPB(f)}})
	}
	for _, u := range s.Users() {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_User{User: userToPB(u)}})
	}
	for _, r := range s.Roles() {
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
	for _, r := range s.Repositories() {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Repository{Repository: repositoryToPB(r)}})
	}
	for _, j := range s.BackupJobs() {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_BackupJob{BackupJob: backupJobToPB(j)}})
	}
	for _, j := range s.RoutineLoads() {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_RoutineLoad{RoutineLoad: routineLoadToPB(j)}})
	}
	if len(s.locks.Leases) > 0 {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_NamedLocks{NamedLocks: namedLocksToPB(&s.locks)}})
	}
	for _, r := range s.rememberedFolders() {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_DroppedResource{DroppedResource: resourceToPB(r)}})
	}
	for _, r := range s.Resources() {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Resource{Resource: resourceToPB(r)}})
	}
	for _, p := range s.StoragePolicies() {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_StoragePolicy{StoragePolicy: policyToPB(p)}})
	}
}

func (s *State) writeAnswers(w *recordWriter, toPB func(*answer) *metapb.Answer) {
	for _, id := range s.answers.order {
		a := toPB(s.answers.byID[id])
		a.RequestId = idToPB(id)
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Answer{Answer: a}})
	}
	for _, frontend := range slices.Sorted(maps.Keys(s.requests)) {
		r := s.requests[frontend]
		p := &metapb.Requests{Frontend: frontend, Done: r.done}
		for _, seq := range slices.Sorted(maps.Keys(r.answers)) {
			a := toPB(r.answers[seq])
			a.Seq = seq
			p.Answers = append(p.Answers, a)
		}
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Requests{Requests: p}})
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
	for _, p := range s.txns.Partitions {
		w.record(&metapb.SnapshotRecord{Body: &metapb.SnapshotRecord_Partition{Partition: p}})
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
	_, _ = w.w.Write(frame) // the next Write repeats an error
	_, w.err = w.w.Write(payload)
	w.records++
}

func answerToPB(a *answer) *metapb.Answer {
	p := &metapb.Answer{Result: resultToPB(a.result)}
	if a.err != nil {
		p.Failed, p.Kind, p.Msg = true, uint32(a.err.Kind), a.err.Msg
	}
	return p
}
