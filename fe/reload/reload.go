package reload

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/sql/partition"
)

// Advice is how to send a load.
type Advice struct {
	Label string `json:"label"`
	// State is empty if the load is to be sent. Otherwise it is that of the earlier one
	// under Label, as ExistingJobStatus of a Stream Load names it.
	State string `json:"state"`
	// Where, unless it is empty, chooses the rows that the table lacks.
	Where string `json:"where"`
}

// What follows the client's label in those of loads that are made again.
const (
	wholeMark   = "-r"
	partialMark = "-p"
)

// Advise answers for a load into t. txns are those of t's database whose labels begin with
// label, by id. It fails if some rows may be gone and the metadata do not tell which.
func Advise(t *meta.Table, label string, txns []*txn.Txn) (Advice, error) {
	next := label
	// loads are the last whole load into t, and the partial ones after it.
	var loads []*txn.Txn
	for _, x := range txns {
		mark := strings.TrimPrefix(x.Label, label)
		partial := strings.HasPrefix(mark, partialMark)
		switch {
		case x.State == txn.Aborted, mark != "" && !partial && !strings.HasPrefix(mark, wholeMark):
			continue
		case x.State == txn.Prepare:
			return Advice{Label: x.Label, State: "RUNNING"}, nil
		case x.State == txn.Precommitted:
			return Advice{Label: x.Label, State: "PRECOMMITTED"}, nil
		}
		next = label + wholeMark + strconv.FormatInt(x.ID, 36)
		switch {
		case x.TableID != t.ID, x.TableEpoch < t.Emptied:
		case partial:
			loads = append(loads, x)
		default:
			loads = []*txn.Txn{x}
		}
	}
	if len(loads) == 0 {
		return Advice{Label: next}, nil
	}
	kept, gone, sure := fate(t, loads)
	last := loads[len(loads)-1].Label
	mending := fmt.Sprintf("%s%s%08x", label, partialMark, crc32.ChecksumIEEE(fmt.Append(nil, loads[0].ID, gone)))
	switch {
	case !sure, strings.HasPrefix(loads[0].Label, label+partialMark): // the whole load is forgotten
		return Advice{}, unsure(t, last)
	case len(gone) == 0, slices.ContainsFunc(loads, func(x *txn.Txn) bool { return x.Label == mending }):
		return Advice{Label: last, State: "FINISHED"}, nil
	case len(kept) == 0:
		return Advice{Label: next}, nil
	case slices.Contains(t.Partitioning.Columns, t.AutoColumn()): // a row would get another partition now
		return Advice{}, unsure(t, last)
	}
	return Advice{Label: mending, Where: partition.Outside(t, kept)}, nil
}

// AdviseAt is Advise, except that a chunk of a file that is loaded again goes without the rows that have expired since.
func AdviseAt(now time.Time, global *time.Location, t *meta.Table, label string, txns []*txn.Txn) (Advice, error) {
	a, err := Advise(t, label, txns)
	if chunk, _ := meta.ChunkLabel(label); err != nil || chunk == "" || a.State != "" || a.Label == label {
		return a, err
	}
	unexpired, err := partition.WithinTTL(t, now, global)
	if a.Where != "" && unexpired != "" {
		a.Where += " AND "
	}
	a.Where += unexpired
	return a, err
}

// fate finds the partitions of t that still have rows of some loads. gone has an entry for
// each loss of rows.
func fate(t *meta.Table, loads []*txn.Txn) (kept []*meta.Partition, gone []int64, sure bool) {
	live := map[int64]bool{} // true for those that were written to
	for _, p := range t.Partitions {
		live[p.ID] = false
	}
	// A heavy schema change gives all partitions new ids.
	untraced := func(x *txn.Txn) bool {
		return x.LoadedRows > x.DroppedRows && (x.SchemaVersion < t.Rewritten || len(x.Wrote()) == 0)
	}
	for _, x := range loads {
		switch {
		case untraced(x) && x.TableEpoch >= t.TruncatedEpoch():
			return nil, nil, len(loads) == 1 && x.DroppedRows == 0 && (x.TableEpoch == t.Epoch || !t.Partitioned())
		case untraced(x), x.DroppedRows > 0:
			gone = append(gone, -x.ID)
		}
		for _, id := range x.Wrote() {
			if _, ok := live[id]; ok {
				live[id] = true
			} else {
				gone = append(gone, id)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(t.Partitions), func(p *meta.Partition) bool { return !live[p.ID] }), gone, true
}

func unsure(t *meta.Table, label string) error {
	return doriserr.New(doriserr.Conflict, "these rows were loaded under label %s, and partitions of table %s were truncated or dropped since: "+
		"it is not known which of the rows are left. Look at the table, and load what is missing under another label", label, t.Name)
}
