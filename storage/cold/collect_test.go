package cold

import (
	"strings"
	"testing"
	"time"

	"dorisgo/internal/filestore"
)

// TestCollect begins with the objects a and b, and a file of somebody else. A letter stands for an id.
func TestCollect(t *testing.T) {
	type census struct {
		hour       time.Duration
		live, held string
	}
	ids := func(letters string) (all []string) {
		for _, letter := range letters {
			all = append(all, strings.Repeat(string(letter), 32))
		}
		return all
	}
	for _, tc := range []struct {
		name  string
		steps []census
		// left has the first letter of each name.
		left           string
		waits, refused bool
	}{
		{name: "an unused object stays for a day", steps: []census{{0, "a", ""}, {23, "a", ""}}, left: "aabbbn", waits: true},
		{name: "and then goes", steps: []census{{0, "a", "b"}, {24, "aa", ""}}, left: "aan"},
		{name: "unless it is held", steps: []census{{0, "a", ""}, {99, "a", "b"}}, left: "aabbbn", waits: true},
		{name: "use starts the day again", steps: []census{{0, "a", ""}, {1, "ab", ""}, {30, "a", ""}}, left: "aabbbn", waits: true},
		{name: "a delayed request deletes nothing", steps: []census{{50, "a", ""}, {0, "a", ""}}, left: "aabbbn", waits: true},
		{name: "a missing object keeps all others", steps: []census{{0, "a", ""}, {24, "ac", ""}}, left: "aabbbn", refused: true},
	} {
		store, err := filestore.OpenDirectory(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		b, id := NewBucket(store, ""), ids("ab")
		if err := store.MakeFolder("7"); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{id[0] + ".parquet", id[0] + ".stub", id[1] + ".parquet", id[1] + ".stub", "notes.parquet"} {
			if err := b.putEmpty(t.Context(), "7/"+name); err != nil {
				t.Fatal(err)
			}
		}
		var next time.Time
		for _, s := range tc.steps {
			next, err = b.Collect(t.Context(), 7, Census{time.Unix(1e9, 0).Add(s.hour * time.Hour), ids(s.live), ids(s.held)})
		}
		names, _ := filestore.List(t.Context(), store, "7")
		var left []byte
		for _, name := range names {
			left = append(left, name[0])
		}
		if string(left) != tc.left || next.IsZero() == tc.waits || (err != nil) != tc.refused {
			t.Errorf("%s: %v are left, the next is due at %v: %v", tc.name, names, next, err)
		}
		for live, want := range map[string]bool{"": true, "ab": tc.left != "aan"} {
			if got, err := b.HasUnused(t.Context(), 7, ids(live)); got != want || err != nil {
				t.Errorf("%s: HasUnused(%q) = %t, %v", tc.name, live, got, err)
			}
		}
		store.Close()
	}
}
