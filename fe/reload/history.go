package reload

import (
	"fmt"
	"slices"

	"dorisgo/meta"
	"dorisgo/meta/txn"
)

// History is what a table has of files.
type History struct {
	// Era changes when the table is emptied or created again. Labels have to change with it, since the old ones stay in use.
	Era string
	// Ordered says that the later of two rows wins, and Replaces that a row which is loaded again does no harm.
	Ordered, Replaces bool
	// ForgottenMs is the wall clock before which there were chunks that are not listed, or 0.
	ForgottenMs int64
	// Chunks are in the order of their first loads.
	Chunks []Chunk
}

// Chunk is a part of a file that was loaded. Kept says that no partition with its rows was truncated or dropped, Gone that all were.
type Chunk struct {
	Label string
	Kept  bool `json:",omitempty"`
	Gone  bool `json:",omitempty"`
}

// Recall picks the chunks that a table has got since it was last emptied.
func Recall(l meta.Loads) *History {
	t := l.Table
	// The server fills such a column, and a row would get another key the second time.
	madeKey := func(c meta.Column) bool {
		return c.Key && (c.AutoIncrement || c.Default != nil && c.Default.Kind >= meta.DefaultCurrentTimestamp)
	}
	h := &History{
		Era:         fmt.Sprint(t.ID, ".", t.Emptied),
		Ordered:     t.Keys == meta.UniqueKeys || t.Replaces(),
		Replaces:    t.Keys == meta.UniqueKeys && !t.EnforcesKey() && !slices.ContainsFunc(t.Columns, madeKey),
		ForgottenMs: l.ForgottenMs,
	}
	loads := map[string][]*txn.Txn{}
	for _, x := range l.Txns {
		label, _ := meta.ChunkLabel(x.Label)
		if label == "" || x.TableID != t.ID || x.State != txn.Committed && x.State != txn.Visible || x.TableEpoch < t.Emptied || x.LoadedRows == 0 {
			continue
		}
		if loads[label] == nil {
			h.Chunks = append(h.Chunks, Chunk{Label: label})
		}
		loads[label] = append(loads[label], x)
	}
	for i, c := range h.Chunks {
		a, err := Advise(t, c.Label, loads[c.Label])
		h.Chunks[i].Kept, h.Chunks[i].Gone = a.State == "FINISHED", err == nil && a.State == "" && a.Where == ""
	}
	return h
}
