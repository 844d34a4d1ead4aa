package txn

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"dorisgo/doriserr"
)

// witnessed begins a group whose origin is the desk's first backend.
func (d *desk) witnessed(witness int64) *Txn {
	d.Helper()
	return d.begin(GroupLabel([16]byte{d.n + 1}), &GroupRecord{Async: true, LifeMs: 500, Copies: []Copy{{BackendID: d.place.backends[0]}, {BackendID: witness}}})
}

// step has a backend do something about a group: "take 2" is a take-over by backend 2.
func (d *desk) step(id int64, step string) (err error) {
	verb, who, _ := strings.Cut(step, " ")
	be, _ := strconv.ParseInt(who, 10, 64)
	owner := Owner{BackendID: be, OwnerEpoch: d.Txn(id).Owner.OwnerEpoch}
	switch verb {
	case "take", "spoiled":
		_, err = d.TakeOver(&TakeOver{TxnID: id, BackendID: be, BootEpoch: 1, Attempt: true, Spoiled: verb == "spoiled", WallMs: be})
	case "commit":
		_, err = d.Commit(&Commit{TxnID: id, Owner: owner}, d.place)
	case "abort":
		_, err = d.Abort(&Abort{TxnID: id, Owner: owner})
	case "release":
		d.Release(be, []int64{id})
	case "has", "older":
		d.ReportWALs(be, FoundWALs{TxnIDs: []int64{id}, Had: true, Older: verb == "older"}, be)
	case "lacks":
		d.ReportWALs(be, FoundWALs{Had: true}, be)
	case "drop":
		d.DropOwner(be, be, func(t *Txn) bool { return !t.Spares(be) })
	case "erase":
		d.ReleaseDropped(7, 0, func(id int64) bool { return id == be })
	case "clean":
		_, err = d.ReleaseLost(id, 0)
	case "published":
		d.Decided([]int64{id}, 0)
	default:
		d.Fatalf("no step %s", step)
	}
	return err
}

// describe is a group's state, owner and copies, and the backends that list it.
func (d *desk) describe(id int64) string {
	t := d.Txn(id)
	words := []string{t.State.String(), fmt.Sprintf("of %d/%d", t.Owner.BackendID, t.Owner.OwnerEpoch)}
	for _, c := range t.Group.Copies {
		words = append(words, c.State.String())
	}
	for word, is := range map[string]bool{"lost": t.Group.Lost, "sealed": t.Sealed(), "~released": !t.HasWAL()} {
		if is {
			words = append(words, word)
		}
	}
	slices.Sort(words[2+len(t.Group.Copies):])
	for be := range int64(4) {
		if slices.Contains(d.Groups(be), t) {
			words = append(words, fmt.Sprint("@", be))
		}
	}
	return strings.ReplaceAll(strings.Join(words, " "), "~", "")
}

func TestCopies(t *testing.T) {
	for _, tt := range []struct {
		name string
		// restored groups begin with one holder. A step that ends in ! is refused as stale.
		restored    bool
		steps, want string
	}{
		{name: "both have it", want: "PREPARE of 1/1 sound sound @1 @2"},
		{name: "the witness takes over", steps: "take 2, commit 1!", want: "PREPARE of 2/2 sound sound @1 @2"},
		{name: "the origin takes it back", steps: "take 2, take 1, commit 2!", want: "PREPARE of 1/3 sound sound sealed @1 @2"},
		{name: "nobody else does", steps: "take 3!, lacks 3, drop 3", want: "PREPARE of 1/1 sound sound @1 @2"},
		{name: "a restart keeps a copy", steps: "has 1, has 2", want: "PREPARE of 1/1 sound sound @1 @2"},
		{name: "a decision is final", steps: "commit 1, take 2, take 3", want: "VISIBLE of 1/1 sound sound @1 @2"},

		{name: "no release before the decision", steps: "release 1, release 2", want: "PREPARE of 1/1 sound sound @1 @2"},
		{name: "each releases its own", steps: "commit 1, release 1, release 1, release 3", want: "VISIBLE of 1/1 gone sound @2"},
		{name: "the last copy goes", steps: "take 2, abort 2, release 2, lacks 1", want: "ABORTED of 2/2 gone gone released"},

		{name: "a spoiled copy yields", steps: "spoiled 1, take 1, commit 1!, abort 1!, has 1", want: "PREPARE of 1/1 spoiled sound @1 @2"},
		{name: "and is kept", steps: "spoiled 1, take 2, commit 2, release 2", want: "VISIBLE of 2/2 spoiled gone @1"},
		{name: "so does an older one", steps: "older 2, take 2", want: "PREPARE of 1/1 sound spoiled @1 @2"},
		{name: "and a salvaged one", steps: "lacks 2, take 2", want: "PREPARE of 1/1 sound spoiled @1 @2"},
		{name: "one lost disk", steps: "lacks 1, take 2, commit 2, release 2", want: "VISIBLE of 2/2 gone gone released"},
		{name: "two spoiled copies", steps: "spoiled 1, spoiled 2, commit 2, release 1, release 2", want: "VISIBLE of 2/2 gone gone lost @2"},
		{name: "stay so", steps: "spoiled 1, spoiled 2, has 1", want: "PREPARE of 2/2 spoiled spoiled lost @1 @2"},
		{name: "two lost disks", steps: "lacks 2, lacks 1", want: "PREPARE of 1/1 gone gone lost @1"},
		{name: "are given up", steps: "lacks 2, lacks 1, clean", want: "ABORTED of 1/1 gone gone lost released"},
		{name: "unless one turns up", steps: "lacks 2, spoiled 1, has 2, commit 1!", want: "PREPARE of 1/2 spoiled sound sealed @1 @2"},
		{name: "or replicas had published it", steps: "lacks 2, lacks 1, published", want: "VISIBLE of 1/1 gone gone released"},

		{name: "a dropped origin", steps: "drop 1", want: "PREPARE of 1/1 gone sound @2"},
		{name: "beside a spoiled copy", steps: "spoiled 2, drop 1", want: "PREPARE of 1/1 gone spoiled lost @1 @2"},
		{name: "whose table is erased", steps: "spoiled 2, drop 1, erase 1", want: "ABORTED of 1/1 gone spoiled lost released"},
		{name: "but not with a living owner", steps: "spoiled 2, spoiled 1, erase 2", want: "PREPARE of 1/2 spoiled spoiled lost sealed @1 @2"},
		{name: "the last copy is dropped", steps: "drop 1, drop 2", want: "ABORTED of 1/1 gone gone lost @1"},
		{name: "after the decision", steps: "commit 1, drop 1, drop 2", want: "VISIBLE of 1/1 gone gone released"},

		{name: "a restored group", restored: true, steps: "take 1, commit 1, release 1", want: "VISIBLE of 1/2 gone sealed released"},
		{name: "admits its other holder", restored: true, steps: "take 3, take 2!", want: "PREPARE of 3/2 sound sound @1 @3"},
		{name: "whose copy may save it", restored: true, steps: "spoiled 1, take 3", want: "PREPARE of 3/3 spoiled sound sealed @1 @3"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := newDesk(t, 1)
			var id int64
			if tt.restored {
				id = d.begin("group_commit_1", &GroupRecord{Async: true, Restored: true, Copies: []Copy{{BackendID: 1}}}).ID
			} else {
				id = d.witnessed(2).ID
			}
			for step := range strings.FieldsFuncSeq(tt.steps, func(r rune) bool { return r == ',' }) {
				step, stale := strings.CutSuffix(strings.TrimSpace(step), "!")
				if err := d.step(id, step); stale && !doriserr.Is(err, doriserr.StaleEpoch) || !stale && err != nil {
					t.Fatalf("%s: %v", step, err)
				}
			}
			if got := d.describe(id); got != tt.want {
				t.Errorf("%s, want %s", got, tt.want)
			}
			d.Book = restored(t, d.Book)
			if got, forgotten := d.describe(id), d.CleanLabel(1, "", &d.lim) > 0; got != tt.want || forgotten != strings.Contains(tt.want, "released") {
				t.Errorf("after a snapshot: %s, and CLEAN LABEL forgets it: %v", got, forgotten)
			}
		})
	}
}

func TestBury(t *testing.T) {
	d := newDesk(t, 1)
	by := Owner{BackendID: 2, BootEpoch: 1}
	_, err := d.Bury(1, 7, "mine", by, 0)
	d.wantError(err, doriserr.LabelFormat, "not the label of a group")
	g := d.witnessed(2)
	if got, err := d.Bury(1, 7, g.Label, by, 0); got != g || err != nil {
		t.Errorf("a group that has begun: %+v, %v", got, err)
	}
	late := &Begin{RequestID: [16]byte{9}, DBID: 1, TableID: 7, Label: GroupLabel([16]byte{9}), Owner: g.Owner, Group: g.Group}
	buried, err := d.Bury(1, 7, late.Label, by, 0)
	if err != nil {
		t.Fatal(err)
	}
	d.Book = restored(t, d.Book)
	_, err = d.Begin(late, &d.lim)
	d.wantError(err, doriserr.TxnState, "was closed")
	if d.tick(d.lim.LabelKeepMs); d.Txn(buried.ID) != nil {
		t.Error("a buried label stays for ever")
	}
}
