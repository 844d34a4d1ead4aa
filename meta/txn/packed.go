package txn

import (
	"encoding/binary"
	"slices"
	"unique"
)

// The packed form of a transaction exists only in memory, so it may change in any release.

// The flags of a packed transaction. Most say which of its rarer fields follow.
const (
	labelOfGroup = 1 << iota
	labelOfInsert
	labelOfStream
	hasRequest
	hasDraft
	hasMembers
	hasGroup
	// Those of a usual commit end here, and take one byte.
	hasRest
)

// origin is what the transactions of a segment have nearly in common, and store only their distance from.
type origin struct{ dbID, tableID, wallMs, clock int64 }

// packer writes a transaction, or reads it. One list of fields serves both, so that they cannot disagree.
type packer struct {
	reading bool
	data    []byte
	origin
	// texts are the coordinators' names, of which a cluster has few.
	texts []unique.Handle[string]
}

func number[T ~int | ~int32 | ~int64 | ~uint8 | ~uint64](p *packer, v *T, base T) {
	if !p.reading {
		p.data = binary.AppendVarint(p.data, int64(*v-base))
		return
	}
	d, n := binary.Varint(p.data)
	*v, p.data = base+T(d), p.data[n:]
}

func (p *packer) fixed(b []byte) {
	if p.reading {
		p.data = p.data[copy(b, p.data):]
	} else {
		p.data = append(p.data, b...)
	}
}

// bytes reads without a copy: packed data never change.
func (p *packer) bytes(b *[]byte) {
	n := len(*b)
	number(p, &n, 0)
	if !p.reading {
		p.data = append(p.data, *b...)
	} else if n > 0 {
		*b, p.data = p.data[:n:n], p.data[n:]
	}
}

func (p *packer) text(s *string) {
	b := []byte(*s)
	p.bytes(&b)
	if p.reading {
		*s = string(b)
	}
}

// bits packs up to eight booleans.
func (p *packer) bits(all ...*bool) {
	var b [1]byte
	for i, set := range all {
		if *set {
			b[0] |= 1 << i
		}
	}
	p.fixed(b[:])
	for i := 0; p.reading && i < len(all); i++ {
		*all[i] = b[0]&(1<<i) != 0
	}
}

// list packs the length of a list. The caller packs the elements of the result.
func list[T any](p *packer, l *[]T) []T {
	n := len(*l)
	number(p, &n, 0)
	if p.reading && n > 0 {
		*l = make([]T, n)
	}
	return *l
}

func flagsOf(t *Txn) (flags byte) {
	set := func(flag byte, is bool) {
		if is {
			flags |= flag
		}
	}
	if t.RequestID != [16]byte{} {
		flags = hasRequest
		set(labelOfGroup, t.Group != nil && t.Label == GroupLabel(t.RequestID))
		set(labelOfInsert, t.Group == nil && t.Label == InsertLabel(t.RequestID))
		set(labelOfStream, t.Group == nil && len(t.Label) == streamLabelLength && t.Label == StreamLabel(t.RequestID))
	}
	set(hasDraft, t.DraftID != 0)
	set(hasMembers, len(t.Members) > 0)
	set(hasGroup, t.Group != nil)
	set(hasRest, t.PrecommitMs|t.FilteredRows|t.DroppedRows|t.Repeats|t.Reused != 0 || len(t.Reason)+len(t.Uses)+len(t.Awaits) > 0)
	if g := t.Group; g != nil {
		set(hasRest, g.IntervalMs|g.LostMs != 0 || len(g.LostRows)+len(g.Passed) > 0)
	}
	return flags
}

const streamLabelLength = 36

// head packs the fields by which searches choose. t.ID must be set.
func (p *packer) head(t *Txn) (flags byte) {
	if p.reading {
		flags, p.data = p.data[0], p.data[1:]
	} else {
		flags = flagsOf(t)
		p.data = append(p.data, flags)
	}
	number(p, &t.DBID, p.dbID)
	number(p, &t.TableID, p.tableID)
	return flags
}

// names packs the fields by which the archive finds a transaction. A label that spells the request id is left out.
func (p *packer) names(t *Txn, flags byte) {
	if flags&hasRequest != 0 {
		p.fixed(t.RequestID[:])
	}
	if flags&(labelOfGroup|labelOfInsert|labelOfStream) == 0 {
		p.text(&t.Label)
	}
	if flags&hasDraft != 0 {
		var id [8]byte
		binary.LittleEndian.PutUint64(id[:], uint64(t.DraftID))
		p.fixed(id[:])
		if p.reading {
			t.DraftID = int64(binary.LittleEndian.Uint64(id[:]))
		}
	}
	if flags&hasMembers != 0 {
		p.bytes((*[]byte)(&t.Members))
	}
}

func (t *Txn) spellLabel(flags byte) {
	switch {
	case flags&labelOfGroup != 0:
		t.Label = GroupLabel(t.RequestID)
	case flags&labelOfInsert != 0:
		t.Label = InsertLabel(t.RequestID)
	case flags&labelOfStream != 0:
		t.Label = StreamLabel(t.RequestID)
	}
}

// txn packs all fields that a settled transaction can have.
func (p *packer) txn(t *Txn) {
	flags := p.head(t)
	p.names(t, flags)
	if p.reading {
		t.State = Visible
		t.spellLabel(flags)
	}
	number(p, &t.Source, 0)
	number(p, &t.Owner.BackendID, 0)
	number(p, &t.Owner.BootEpoch, 0)
	number(p, &t.Owner.OwnerEpoch, 0)
	number(p, &t.TableEpoch, 0)
	number(p, &t.SchemaVersion, 0)
	number(p, &t.FinishMs, p.wallMs)
	number(p, &t.CommitMs, t.FinishMs)
	number(p, &t.PrepareMs, t.CommitMs)
	number(p, &t.FinishFSM, p.clock)
	number(p, &t.TimeoutMs, 0)
	number(p, &t.DeadlineFSM, t.FinishFSM+t.TimeoutMs)
	number(p, &t.LoadedRows, 0)
	number(p, &t.Barrier, 0)
	p.coordinator(&t.CoordinatorText)
	for i := range list(p, &t.Versions) {
		number(p, &t.Versions[i].PartitionID, t.TableID)
		number(p, &t.Versions[i].Version, 0)
	}
	if flags&hasGroup != 0 {
		if p.reading {
			t.Group = &GroupRecord{}
		}
		p.group(t.Group, t.Owner.BackendID)
	}
	if flags&hasRest != 0 {
		p.rest(t)
	}
}

func (p *packer) coordinator(text *string) {
	at := -1
	if !p.reading {
		at = slices.IndexFunc(p.texts, func(h unique.Handle[string]) bool { return h.Value() == *text })
		if at < 0 {
			at, p.texts = len(p.texts), append(p.texts, unique.Make(*text))
		}
	}
	number(p, &at, 0)
	if p.reading {
		*text = p.texts[at].Value()
	}
}

func (p *packer) group(g *GroupRecord, owner int64) {
	p.bits(&g.Async, &g.Released, &g.Lost, &g.Restored, &g.Reclaimed)
	number(p, &g.LifeMs, 0)
	for i := range list(p, &g.Copies) {
		number(p, &g.Copies[i].BackendID, owner)
		number(p, &g.Copies[i].State, 0)
	}
}

func (p *packer) rest(t *Txn) {
	for _, n := range []*int64{&t.PrecommitMs, &t.FilteredRows, &t.DroppedRows, &t.Repeats, &t.Reused} {
		number(p, n, 0)
	}
	p.text(&t.Reason)
	for i := range list(p, &t.Uses) {
		number(p, &t.Uses[i].TableID, t.TableID)
		number(p, &t.Uses[i].SchemaVersion, 0)
		p.bits(&t.Uses[i].Read)
	}
	for i := range list(p, &t.Awaits) {
		number(p, &t.Awaits[i], t.ID)
	}
	if g := t.Group; g != nil {
		number(p, &g.IntervalMs, 0)
		number(p, &g.LostMs, 0)
		p.text(&g.LostRows)
		for i := range list(p, &g.Passed) {
			number(p, &g.Passed[i].PartitionID, t.TableID)
			number(p, &g.Passed[i].Version, 0)
		}
	}
}
