package behttp

import (
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// mode is the way in which a load is written.
type mode struct {
	group bool
	async bool
	// switched says why a load that asked for async_mode runs as sync.
	switched string
}

// modeOf decides between group commit and a normal load
// (docs/group-commit.md). A load with a label or partitions of its own, in two phases
// or without a body is a normal load, and so is a partial update.
// A body of unknown length runs as sync.
func modeOf(h *head, p *Plan, length int64) mode {
	asked := p.Table.Props.CommitModeOf(h.mode, length == 0 || h.label != "" || h.twoPhase || h.partitions != nil || h.update != "")
	m := mode{group: asked != meta.OffMode, async: asked == meta.AsyncMode}
	if m.async && length < 0 {
		m.async, m.switched = false, "chunked"
	}
	return m
}

// checkTable checks what headers say about the table.
func checkTable(h *head, p *Plan) error {
	t := p.Table
	if err := h.checkKind(t); err != nil {
		return err
	}
	switch seq := t.Props.SequenceCol; {
	case h.sequenceCol != "" && t.Sequence() == "":
		return doriserr.New(doriserr.Analysis, "There is no sequence column in the table %s", t.Name)
	case h.sequenceCol != "" && seq != "" && !strings.EqualFold(h.sequenceCol, seq):
		return invalid("Invalid function_column.sequence_col: %s: the table's sequence column is %s", h.sequenceCol, seq)
	}
	for _, name := range h.partitions {
		if t.PartitionByName(name) == nil {
			return doriserr.New(doriserr.Analysis, "unknown partition %s in table %s", name, t.Name)
		}
	}
	return nil
}
