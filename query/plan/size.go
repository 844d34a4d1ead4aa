package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/docker/go-units"

	"dorisgo/doriserr"
	"dorisgo/sql/logical"
	"dorisgo/value"
)

// Sizes are guesses from row counts and types. A wrong one costs bytes, never rows.

// textBytes is the guess at a text's length where the type allows more.
const textBytes = 32

func width(t value.Type) float64 {
	if !t.IsVar() {
		return float64(t.Width())
	}
	return 4 + float64(min(cmp.Or(t.Length, textBytes), textBytes))
}

// rows is about how many rows of table i pass its filters, 0 if that is not known.
func (r *reader) rows(i int) float64 { return r.storedRows(i) * r.Statement.Tables[i].Keeps }

// storedRows is about how many rows the tablets have that are read of table i, 0 if that is not known.
func (r *reader) storedRows(i int) float64 {
	if len(r.tables[i]) == 0 || r.Rows == nil {
		return 0
	}
	ref := &r.Statement.Tables[i]
	return float64(r.Rows(ref.Table.ID)) * float64(len(r.tables[i])) / float64(max(TabletCount(ref.Table), 1))
}

// size is about how many bytes those rows take on the wire.
func (r *reader) size(i int) float64 {
	ref, row := &r.Statement.Tables[i], 0.0
	for _, c := range ref.Stored() {
		row += width(c.Type)
	}
	return r.rows(i) * row
}

// away is about how many bytes of table i other backends have to send to one; 0 only if
// that one has all tablets.
func (r *reader) away(i int, at int64) float64 {
	n := 0
	for _, tb := range r.tables[i] {
		if !tb.heldBy(at) {
			n++
		}
	}
	if n == 0 {
		return 0
	}
	size := r.size(i)
	if m := r.keysFor(i); m != nil {
		size *= r.Statement.Tables[m.From].Keeps
	}
	return max(1, size*float64(n)/float64(len(r.tables[i])))
}

// heavyBytes is how much a statement may gather without waiting for other heavy ones.
const heavyBytes = 64 << 20

// gather counts the rows of table i that come to the coordinator.
func (r *reader) gather(i int, share float64) {
	if ref := &r.Statement.Tables[i]; ref.First == "" {
		r.gathers[ref.Table.Name] += share * r.away(i, r.at)
	}
}

// gatherLeaf counts a leaf that returns its rows one by one, less what its joins filter out.
func (r *reader) gatherLeaf(f *logical.Fragment) {
	share := 1.0
	for _, i := range f.Tables {
		if i != f.Distributed[0] {
			share *= r.Statement.Tables[i].Keeps
		}
	}
	r.gather(f.Distributed[0], share)
}

// admit refuses a statement that would gather too much on its coordinator.
func (r *reader) admit() (heavy bool, err error) {
	total, each := 0.0, []string{}
	for _, name := range slices.Sorted(maps.Keys(r.gathers)) {
		total += r.gathers[name]
		each = append(each, name+" "+bytesText(r.gathers[name]))
	}
	if r.GatherLimit > 0 && total > float64(r.GatherLimit) {
		amount := fmt.Sprintf("about %s (%s)", bytesText(total), strings.Join(each, ", "))
		if r.Statement.Hidden {
			amount = "too much"
		}
		return false, doriserr.New(doriserr.ExceededLimit,
			"this query would gather %s on one backend, and query_gather_limit_bytes is %s: filter more, raise the limit, or read the tables from Trino or Spark: see dorisgo connect --help",
			amount, bytesText(float64(r.GatherLimit)))
	}
	return total > heavyBytes, nil
}

func bytesText(n float64) string {
	return strings.Replace(units.CustomSize("%.1f %s", n, 1024, []string{"B", "KB", "MB", "GB", "TB"}), ".0 ", " ", 1)
}
