package txn

import (
	"encoding/binary"
	"encoding/hex"
	"iter"
	"slices"
	"strings"
)

// Several loads may share one commit and its versions, and still each be a transaction to its client
// (docs/internals/protocol/commit.md#members). The Book keeps one record for all members, under the first one's id.

const (
	// MaxMembers is how many loads may share a commit.
	MaxMembers = 1024
	// MaxMemberBytes bounds the rows of a load that shares a commit, in memory. A larger one would hold up the others.
	MaxMemberBytes = 1 << 20
)

// Member is what a load does not have in common with the others of its commit.
type Member struct {
	// RequestID is zero once CLEAN LABEL has named the member.
	RequestID                [16]byte
	LoadedRows, FilteredRows uint32
	TimeoutMs                int64
	Source                   Source
}

// Label is the one that a server makes for the member's request.
func (m Member) Label() string {
	if m.Source == BackendStreaming {
		return StreamLabel(m.RequestID)
	}
	return InsertLabel(m.RequestID)
}

// Traits are what keeps a load outside groups from being a member.
type Traits struct {
	// A Large load would hold up the others, and a Temporary one is not for the table's own partitions.
	Large, Temporary bool
	// ChangesRows marks a delete or an overwrite. As with a Token,
	// the time of the load's begin decides what the load reads, replaces or repeats.
	ChangesRows, Token bool
	// OwnCommit marks a commit that has two phases, ends a table lease, or records a job's progress.
	OwnCommit bool
}

// MayShare reports whether a load may share its commit. It may not if it has any of the traits, or if its client has
// chosen the label, and may look that up while the load runs.
func (t Traits) MayShare(label string, request [16]byte, source Source) bool {
	return t == Traits{} && label == Member{RequestID: request, Source: source}.Label()
}

// Members is a list of members in the form that commits and snapshots store. The members have consecutive transaction ids.
type Members []byte

const memberSize = 33

// Append adds a member.
func (l Members) Append(m Member) Members {
	l = append(l, m.RequestID[:]...)
	l = binary.LittleEndian.AppendUint32(l, m.LoadedRows)
	l = binary.LittleEndian.AppendUint32(l, m.FilteredRows)
	l = binary.LittleEndian.AppendUint64(l, uint64(m.TimeoutMs))
	return append(l, byte(m.Source))
}

// Len is the number of members.
func (l Members) Len() int { return len(l) / memberSize }

func (l Members) at(i int) Member {
	b := l[i*memberSize:]
	return Member{
		RequestID: [16]byte(b), LoadedRows: binary.LittleEndian.Uint32(b[16:]), FilteredRows: binary.LittleEndian.Uint32(b[20:]),
		TimeoutMs: int64(binary.LittleEndian.Uint64(b[24:])), Source: Source(b[32]),
	}
}

// known yields the members that CLEAN LABEL has left, with their places in the list.
func (l Members) known() iter.Seq2[int, Member] {
	return func(yield func(int, Member) bool) {
		for i := range l.Len() {
			if m := l.at(i); m.RequestID != [16]byte{} && !yield(i, m) {
				return
			}
		}
	}
}

// Loads yields the transactions that clients see in a record: its members, or else t itself.
func (t *Txn) Loads() iter.Seq[*Txn] {
	return func(yield func(*Txn) bool) {
		if len(t.Members) == 0 {
			yield(t)
		}
		for i := range t.Members.known() {
			if !yield(t.member(i)) {
				return
			}
		}
	}
}

// member describes a member as a transaction of its own, or returns nil if there is none at place i.
// The result must not be put into the Book.
func (t *Txn) member(i int) *Txn {
	if i >= t.Members.Len() || t.Members.at(i).RequestID == [16]byte{} {
		return nil
	}
	own, m := *t, t.Members.at(i)
	own.ID, own.RequestID, own.Label, own.Members = t.ID+int64(i), m.RequestID, m.Label(), nil
	own.LoadedRows, own.FilteredRows = int64(m.LoadedRows), int64(m.FilteredRows)
	own.Source, own.TimeoutMs, own.DeadlineFSM = m.Source, m.TimeoutMs, t.BeginFSM()+m.TimeoutMs
	return &own
}

// recordOf returns the only record that can have a member with this id, or nil. A short search
// spares an index with an entry for each member.
func (b *BookReader) recordOf(id int64) *Txn {
	if len(b.drafts)+b.archive.drafts == 0 || id >= b.nextID {
		return nil
	}
	least := max(id-MaxMembers, 0) + 1
	archived := b.archive.lastID(least, id)
	for first := id; first >= max(least, archived); first-- {
		if t := b.txns[first]; t != nil {
			return t
		}
	}
	return b.archive.get(archived)
}

// memberByLabel finds a member by the request id that its label spells.
func (b *Book) memberByLabel(dbID int64, label string) *Txn {
	id, ok := requestSpelledBy(label)
	if !ok {
		return nil
	}
	if t := b.TxnByRequest(id); t != nil && t.DBID == dbID && t.Label == label && t.DraftID != 0 && t.Group == nil {
		return t
	}
	return nil
}

// requestSpelledBy reads the request id in a label, if a server may have made that.
func requestSpelledBy(label string) (id [16]byte, ok bool) {
	digits := labelSeparators.Replace(strings.TrimPrefix(strings.TrimPrefix(label, insertLabelPrefix), GroupLabelPrefix))
	if len(digits) != hex.EncodedLen(len(id)) {
		return id, false
	}
	_, err := hex.Decode(id[:], []byte(digits))
	return id, err == nil
}

var labelSeparators = strings.NewReplacer("_", "", "-", "")

// cleanMember forgets a finished member, and keeps the others of its commit.
func (b *Book) cleanMember(member *Txn, lim *Limits) {
	t := b.recordOf(member.ID)
	next := *t
	next.Members = slices.Clone(t.Members)
	clear(next.Members[int(member.ID-t.ID)*memberSize:][:len(member.RequestID)])
	b.replace(t, &next)
	delete(b.requests, member.RequestID)
	b.noteForgotten(t, lim)
}
