package txn

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

// fill gives every field below v a random value, or leaves it zero.
func fill(v reflect.Value, rng *rand.Rand, zeros int) {
	if v.Kind() != reflect.Struct && rng.IntN(100) < zeros {
		return
	}
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int32, reflect.Int64:
		v.SetInt(int64(rng.Uint64()) >> rng.IntN(64))
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		v.SetUint(rng.Uint64() >> rng.IntN(64))
	case reflect.String:
		v.SetString(fmt.Sprint("text", rng.IntN(1000)))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), rng, zeros)
	case reflect.Slice:
		v.Grow(3)
		v.SetLen(1 + rng.IntN(3))
		fallthrough
	case reflect.Array:
		for i := range v.Len() {
			fill(v.Index(i), rng, zeros)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i), rng, zeros)
		}
	default:
		panic(fmt.Sprint("cannot fill a ", v.Type()))
	}
}

// anySettled has all the fields that a Txn has, so a new one that is not packed fails the tests.
func anySettled(id int64, rng *rand.Rand) *Txn {
	t := &Txn{}
	fill(reflect.ValueOf(t).Elem(), rng, []int{0, 50, 90}[rng.IntN(3)])
	t.ID, t.DBID, t.State, t.Forgotten = id, 1+rng.Int64N(2), Visible, false
	t.Partitions, t.Published, t.Members = nil, nil, nil
	if rng.IntN(8) > 0 {
		fill(reflect.ValueOf(&t.RequestID).Elem(), rng, 0)
	}
	t.RequestID[0], t.RequestID[1] = t.RequestID[0]|1, 0
	copy(t.RequestID[8:], fmt.Sprintf("%08d", id%1e8))
	t.Label = []string{GroupLabel(t.RequestID), InsertLabel(t.RequestID), StreamLabel(t.RequestID), fmt.Sprint("chosen", id)}[rng.IntN(4)]
	if t.DraftID != 0 {
		t.DraftID = firstDraftID + id
		t.Members = t.Members.Append(Member{RequestID: [16]byte{0, 1, byte(id), byte(id >> 8), byte(id >> 16), byte(id >> 32)}})
	}
	if t.Group != nil {
		t.Group.Released, t.Group.Lost = true, false
	}
	return t
}

func TestTheArchiveAnswersAsAMapWould(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	a, model, ids := newArchive(), map[int64]*Txn{}, []int64(nil)
	var then []segment
	var wantThen []*Txn
	inOrderOf := func(model map[int64]*Txn) (all []*Txn) {
		for _, t := range model {
			all = append(all, t)
		}
		slices.SortFunc(all, byID)
		return all
	}
	for step := range 20_000 {
		id := 1 + int64(step/40+rng.IntN(600)) + int64(rng.IntN(2))<<32 // ids leap when metadata go back
		if old := model[id]; old != nil {
			a.remove(a.get(id))
			delete(model, id)
			if a.byRequest(old.RequestID) == id || len(a.byLabel(old.DBID, old.Label)) > 0 && a.byLabel(old.DBID, old.Label)[0].ID == id || a.get(id) != nil {
				t.Fatalf("%+v is found after its removal", old)
			}
		} else {
			model[id], ids = anySettled(id, rng), append(ids, id)
			a.add(model[id])
		}
		if step == 10_000 {
			then, wantThen = a.copySegments(), inOrderOf(model)
		}
		want := model[ids[rng.IntN(len(ids))]]
		if want == nil {
			continue
		}
		if got := a.get(want.ID); !want.settled() || !reflect.DeepEqual(got, want) {
			t.Fatalf("got %+v, want %+v", got, want)
		}
		if got := a.byLabel(want.DBID, want.Label); !slices.ContainsFunc(got, func(t *Txn) bool { return t.ID == want.ID }) || len(a.byLabel(3, want.Label)) > 0 {
			t.Fatalf("the label of %+v finds %v", want, got)
		}
		if want.DraftID != 0 && (a.byDraft(want.DraftID).ID != want.ID || a.byRequest(want.Members.at(0).RequestID) != want.ID) {
			t.Fatalf("the draft %+v is not found", want)
		}
		if a.get(a.byRequest(want.RequestID)).RequestID != want.RequestID || a.lastID(want.ID-700, want.ID) != want.ID {
			t.Fatalf("%+v is not found", want)
		}
	}
	if !reflect.DeepEqual(slices.Collect(inOrder(nil, then, 0)), wantThen) || !reflect.DeepEqual(slices.Collect(inOrder(nil, a.copySegments(), 0)), inOrderOf(model)) {
		t.Error("a copy of the segments does not have the transactions of its moment")
	}
	for id := range model {
		a.remove(a.get(id))
	}
	if len(a.segments)+len(a.first)+len(a.more)+a.drafts != 0 {
		t.Errorf("an empty archive has %d segments, %d + %d hashes and %d drafts", len(a.segments), len(a.first), len(a.more), a.drafts)
	}
}

func TestNamesWithOneHashStayApart(t *testing.T) {
	seen, twins := map[uint32]string{}, []string(nil)
	for i := 0; twins == nil; i++ { // takes about 80,000 tries
		label := fmt.Sprint("l", i)
		if other, ok := seen[hashOfLabel(1, label)]; ok {
			twins = []string{other, label}
		}
		seen[hashOfLabel(1, label)] = label
	}
	for gone := range twins {
		a := newArchive()
		for i, label := range twins {
			a.add(&Txn{ID: int64(1 + i), DBID: 1, Label: label, State: Visible})
		}
		a.remove(a.byLabel(1, twins[gone])[0])
		if left := a.byLabel(1, twins[1-gone]); len(a.byLabel(1, twins[gone])) != 0 || len(left) != 1 || left[0].ID != int64(2-gone) {
			t.Errorf("without %s, %s finds %v", twins[gone], twins[1-gone], left)
		}
	}
}

// The aborted attempt is not packed, and must not take its label back when a snapshot is read.
func TestALabelStaysWithItsSettledTransaction(t *testing.T) {
	img := &Image{NextID: 3}
	img.AddTxn(&Txn{ID: 1, DBID: 1, Label: "l", State: Aborted})
	img.AddTxn(&Txn{ID: 2, DBID: 1, Label: "l", State: Visible})
	b, err := FromImage(img)
	if err != nil {
		t.Fatal(err)
	}
	if got := b.ByLabel(1, "l"); got == nil || got.ID != 2 || !b.archive.has(2) || len(b.TxnsByLabel(1, "l")) != 2 {
		t.Errorf("the label finds %+v", got)
	}
}

// A late copy of a draft would store its rows again if any of these checks missed the archive.
func TestPackedTransactionsRefuseTheirRepeats(t *testing.T) {
	member := func(n byte) Member { return Member{RequestID: [16]byte{n}, Source: InsertStreaming} }
	draft := func(id int64, m Member) *Draft { return &Draft{ID: firstDraftID + id, Members: Members(nil).Append(m)} }
	b, lim := NewBook(), DefaultLimits()
	b.nextID = 4
	b.insert(&Txn{ID: 1, DBID: 1, State: Visible, DraftID: firstDraftID + 1, Members: Members(nil).Append(member(1)).Append(member(2))})
	b.insert(&Txn{ID: 3, DBID: 1, State: Visible, RequestID: [16]byte{3}, Label: member(4).Label()})
	b.Archive()
	if len(b.txns) > 0 {
		t.Fatalf("%d transactions are not packed", len(b.txns))
	}
	for name, d := range map[string]*Draft{"draft": draft(1, member(9)), "member": draft(2, member(2)), "request": draft(2, member(3)), "label": draft(2, member(4))} {
		if err := b.admitDraft(d, 1, &lim); err == nil {
			t.Errorf("a draft with the same %s is admitted", name)
		}
	}
	if err := b.admitDraft(draft(2, member(9)), 1, &lim); err != nil {
		t.Errorf("a new draft is refused: %v", err)
	}
	if got := b.Txn(2); got == nil || got.RequestID != member(2).RequestID {
		t.Errorf("the second member is %+v", got)
	}
	if b.Gone(1) || b.Gone(3) {
		t.Error("a packed transaction counts as forgotten")
	}
}

// After the metadata went back, an aborted transaction may prove to be visible when a later one has its label.
func TestAnEarlierTransactionDoesNotTakeItsLabelBack(t *testing.T) {
	b, lim := NewBook(), DefaultLimits()
	b.nextID = 3
	later := &Txn{ID: 2, DBID: 1, Label: "l", State: Aborted}
	b.insert(&Txn{ID: 1, DBID: 1, Label: "l", State: Aborted})
	b.insert(later)
	b.Decided([]int64{1}, 1)
	b.Archive()
	if got := b.ByLabel(1, "l"); got != later {
		t.Errorf("the label finds %+v", got)
	}
	b.forget(&queue{}, later, &lim)
	if got := b.ByLabel(1, "l"); got != nil {
		t.Errorf("the forgotten label finds %+v", got)
	}
}
