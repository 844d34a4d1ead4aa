package behttp

import (
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// Update modes of unique_key_update_mode.
const (
	updateFixed    = "UPDATE_FIXED_COLUMNS"
	updateFlexible = "UPDATE_FLEXIBLE_COLUMNS"
)

// setPartial: partial_columns is the older word for UPDATE_FIXED_COLUMNS, and
// counts only where the newer one is not there.
func setPartial(h *head, name, v string, _ Limits) error {
	on, ok := parseFlag(v)
	if !ok {
		return invalid("Invalid %s: %s, must be true or false", name, v)
	}
	if on {
		h.update = updateFixed
	}
	return nil
}

// partialUpdateHeader is StarRocks' name for partial_columns. To ignore it, as Doris does,
// would erase the columns that its sender means to keep.
const partialUpdateHeader = "partial_update"

func setStarRocksPartial(h *head, _, v string, _ Limits) error {
	h.starRocksPartial, _ = parseFlag(v)
	return nil
}

func setUpdateMode(h *head, _, v string, _ Limits) error {
	switch mode := strings.ToUpper(v); mode {
	case "UPSERT":
		h.update = ""
		return nil
	case updateFixed, updateFlexible:
		h.update = mode
		return nil
	}
	return invalid("Invalid unique_key_partial_mode %s, must be one of 'UPSERT', 'UPDATE_FIXED_COLUMNS' or 'UPDATE_FLEXIBLE_COLUMNS'", v)
}

func setNewKeyBehavior(h *head, name, v string, l Limits) error {
	h.newKeyBehavior = strings.ToUpper(v)
	return oneOf("APPEND", "ERROR")(h, name, v, l)
}

// newKeys: without the newer header strict_mode decides, as it did in Doris 2.
func (h *head) newKeys() load.NewKeys {
	switch {
	case h.newKeyBehavior == "ERROR":
		return load.RefuseNewKeys
	case h.newKeyBehavior == "" && h.strict:
		return load.FilterNewKeys
	}
	return load.AppendNewKeys
}

func setMergeType(h *head, _, v string, _ Limits) error {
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
func (h *head) checkMerge() error {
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
func (h *head) checkFlexible() error {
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

// checkKind refuses what the table's kind does not take, and settles what depends on it.
func (h *head) checkKind(t *meta.Table) error {
	unique := t.Keys == meta.UniqueKeys
	if unique && h.starRocksPartial && h.update == "" {
		h.update = updateFixed
	}
	if !unique {
		h.hiddenColumns = "" // Flink sends it to every table
	}
	if unique && h.ignoresOp(t) {
		h.warnings = append(h.warnings, "The field __op was ignored and deletes no row: use the headers `merge_type:MERGE` and `delete:__op=1`.")
	}
	switch {
	case h.merge != "" && !unique:
		return doriserr.New(doriserr.Analysis, "load by MERGE or DELETE is only supported in unique tables.")
	case h.update != "" && !unique:
		return doriserr.New(doriserr.Analysis, "Only unique key merge on write support partial update")
	case h.negative && sumColumns(t) == nil:
		return doriserr.New(doriserr.Analysis, "header negative: true: table %s has no SUM columns, only aggregate tables have", t.Name)
	case h.update == updateFlexible && h.statement != nil:
		return invalid("Don't support flexible partial update when 'sql' is specified")
	}
	return nil
}

// ignoresOp reports whether the load has the field by which StarRocks deletes rows, and no use for it.
func (h *head) ignoresOp(t *meta.Table) bool {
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

// fields are the names of a row's fields, nil for the table's visible columns. Those of
// header hidden_columns come last.
func (h *head) fields(t *meta.Table) ([]string, error) {
	names, paths := slices.Clip(h.columns), len(h.jsonForm.Paths)
	if names == nil && (paths > 0 || h.hiddenColumns != "") {
		for _, c := range t.Visible() {
			names = append(names, c.Name)
		}
	}
	for name := range strings.FieldsFuncSeq(h.hiddenColumns, func(r rune) bool { return r == ',' || r == ' ' }) {
		same := func(other string) bool { return strings.EqualFold(name, other) }
		if !slices.ContainsFunc(t.Columns[len(t.Visible()):], func(c meta.Column) bool { return same(c.Name) }) {
			if same(meta.SequenceColumn) { // Doris' name, which it skips too
				continue
			}
			return nil, invalid("Invalid hidden_columns: table %s has no hidden column %s", t.Name, name)
		}
		if !slices.ContainsFunc(names, same) {
			names = append(names, name)
		}
	}
	switch {
	case paths == 0:
		return names, nil
	case paths > len(names), paths < len(names) && h.hiddenColumns != "":
		return nil, invalid("Invalid jsonpaths: %d paths for the %d columns of the table", paths, len(names))
	}
	return names[:paths], nil
}

// computed are the derived columns, with the hidden ones that headers fill.
func (h *head) computed(t *meta.Table) []load.Derived {
	all := slices.Clip(h.derived)
	switch h.merge {
	case "DELETE":
		all = append(all, load.Derived{Column: meta.DeleteSignColumn, Expr: "1"})
	case "MERGE":
		all = append(all, load.Derived{Column: meta.DeleteSignColumn, Expr: h.deleteOn, Condition: true})
	}
	if h.sequenceCol != "" && t.Sequence() == meta.SequenceColumn {
		expr := string(token.AppendName(nil, h.sequenceCol))
		if i := slices.IndexFunc(all, func(d load.Derived) bool { return strings.EqualFold(d.Column, h.sequenceCol) }); i >= 0 {
			expr = all[i].Expr
		}
		all = append(all, load.Derived{Column: meta.SequenceColumn, Expr: expr})
	}
	return all
}
