package ingest

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/sql/insert"
	"dorisgo/value"
)

// Update modes of unique_key_update_mode.
const (
	updateFixed    = "UPDATE_FIXED_COLUMNS"
	updateFlexible = "UPDATE_FLEXIBLE_COLUMNS"
)

// setPartial: partial_columns is the older word for UPDATE_FIXED_COLUMNS.
func setPartial(h *spec, name, v string, _ Limits) error {
	on, err := parseFlag(name, v)
	if on {
		h.update = updateFixed
	}
	return err
}

// partialUpdateHeader is StarRocks' name for partial_columns. To ignore it, as Doris does,
// would erase the columns that its sender means to keep.
const partialUpdateHeader = "partial_update"

func setStarRocksPartial(h *spec, _, v string, _ Limits) error {
	h.starRocksPartial = !insert.DeclinesPartial(v)
	return nil
}

func setUpdateMode(h *spec, _, v string, _ Limits) error {
	switch mode := strings.ToUpper(v); mode {
	case "UPSERT":
		if h.update != "" { // of the two readings, only this one erases nothing
			h.warnings = append(h.warnings, "The update mode UPSERT was ignored, because partial_columns is true.")
		}
		return nil
	case updateFixed, updateFlexible:
		h.update = mode
		return nil
	}
	return invalid("Invalid unique_key_partial_mode %s, must be one of 'UPSERT', 'UPDATE_FIXED_COLUMNS' or 'UPDATE_FLEXIBLE_COLUMNS'", v)
}

func setNewKeyBehavior(h *spec, name, v string, _ Limits) error {
	if h.newKeyBehavior = strings.ToUpper(v); h.newKeyBehavior != "APPEND" && h.newKeyBehavior != "ERROR" {
		return invalid("Invalid %s: %s, must be one of APPEND, ERROR", name, v)
	}
	return nil
}

// newKeys: without the newer header strict_mode decides, as it did in Doris 2.
func (h *spec) newKeys() load.NewKeys {
	switch {
	case h.newKeyBehavior == "ERROR":
		return load.RefuseNewKeys
	case h.newKeyBehavior == "" && h.strict:
		return load.FilterNewKeys
	}
	return load.AppendNewKeys
}

func setMergeType(h *spec, _, v string, _ Limits) error {
	switch t := strings.ToUpper(v); t {
	case "APPEND":
		return nil
	case "DELETE", "MERGE":
		h.merge = t
		return nil
	}
	return invalid("Invalid merge type %s", v)
}

// checkMerge checks the headers of merges and partial updates against each
// other.
func (h *spec) checkMerge() error {
	switch {
	case h.merge == "MERGE" && h.deleteOn == "":
		return invalid("Excepted DELETE ON clause when merge type is MERGE.")
	case h.merge != "MERGE" && h.deleteOn != "":
		return invalid("Not support DELETE ON clause when merge type is not MERGE.")
	case h.negative && h.merge != "":
		return doriserr.New(doriserr.Analysis, "Negative is only used when merge type is APPEND.")
	case h.update == updateFlexible:
		return h.checkFlexible()
	}
	return nil
}

// checkFlexible: rows of a flexible update name their own columns.
func (h *spec) checkFlexible() error {
	if !h.json {
		return invalid("flexible partial update only support json format as input file currently")
	}
	if h.fuzzy {
		return invalid("Don't support flexible partial update when 'fuzzy_parse' is enabled")
	}
	for _, x := range []struct {
		name  string
		given bool
	}{
		{"columns", h.columns != nil || h.derived != nil}, {"jsonpaths", h.jsonForm.Paths != nil}, {"hidden_columns", h.hiddenColumns != ""},
		{"function_column.sequence_col", h.sequenceCol != ""}, {"merge_type", h.merge != ""}, {"where", h.where != ""},
	} {
		if x.given {
			return invalid("Don't support flexible partial update when '%s' is specified", x.name)
		}
	}
	return nil
}

// checkTable refuses what the table does not take, and resolves what depends on its key type.
func (h *spec) checkTable(t *meta.Table) error {
	unique := t.Keys == meta.UniqueKeys
	if unique && h.starRocksPartial && h.update == "" {
		h.update = updateFixed
	}
	if !unique {
		h.hiddenColumns = "" // Flink sends it to every table
	}
	if unique && h.ignoresOp(t) {
		h.warnings = append(h.warnings, "The field __op was ignored and deletes no row: use the headers `merge_type:MERGE` and `delete:__op=1`, or in a job WITH MERGE and DELETE ON __op=1.")
	}
	switch seq := t.Props.SequenceCol; {
	case h.merge != "" && !unique:
		return doriserr.New(doriserr.Analysis, "load by MERGE or DELETE is only supported in unique tables.")
	case h.update != "" && !unique:
		return doriserr.New(doriserr.Analysis, "Only unique key merge on write support partial update")
	case h.negative && sumColumns(t) == nil:
		return doriserr.New(doriserr.Analysis, "header negative: true: table %s has no SUM columns, only aggregate tables have", t.Name)
	case h.update == updateFlexible && h.statement != nil:
		return invalid("Don't support flexible partial update when 'sql' is specified")
	case h.sequenceCol != "" && t.Sequence() == "":
		return doriserr.New(doriserr.Analysis, "There is no sequence column in the table %s", t.Name)
	case h.sequenceCol != "" && seq != "" && !strings.EqualFold(h.sequenceCol, seq):
		return invalid("Invalid function_column.sequence_col: %s: the table's sequence column is %s", h.sequenceCol, seq)
	}
	for _, name := range h.partitions {
		switch {
		case t.PartitionByName(name) != nil:
		case h.temporary:
			return t.NoPartition(name)
		default:
			return doriserr.New(doriserr.Analysis, "unknown partition %s in table %s", name, t.Name)
		}
	}
	return nil
}

// ignoresOp reports whether the load has the field by which StarRocks deletes rows, and no use for it.
func (h *spec) ignoresOp(t *meta.Table) bool {
	const op = "__op"
	return slices.Contains(h.columns, op) && !strings.Contains(h.deleteOn+h.where, op) &&
		!slices.ContainsFunc(h.derived, func(d load.Derived) bool { return strings.Contains(d.Expr, op) }) &&
		!slices.ContainsFunc(t.Columns, func(c meta.Column) bool { return c.Name == op })
}

func sumColumns(t *meta.Table) (sums []int) {
	for i := range t.Columns {
		if t.Columns[i].Aggregation == value.Sum {
			sums = append(sums, i)
		}
	}
	return sums
}
