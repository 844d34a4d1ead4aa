package load

import (
	"fmt"
	"slices"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

// A body may contradict the settings of its load, as a header line does that is read as a row. A Lossless load refuses
// such a body. Since valid data can look the same, any other load reads it as Doris does, with a warning.

// Lossless returns MappingOptions.Lossless.
func (m *Mapping) Lossless() bool { return m.lossless }

// FailOn fails the load for a mistake that shows in one line but affects other rows too. It takes the arguments of Warn.
func (r *Rows) FailOn(text []byte, format string, args ...any) {
	if !r.m.lossless {
		r.Warn(text, format, args...)
	} else if r.err == nil {
		r.err = doriserr.New(doriserr.DataQuality, "%s %s %s", r.nameOf(place{line: r.lineOf(text)}), strings.ToValidUTF8(fmt.Sprintf(format, args...), "?"), r.overrule("load it anyway"))
	}
}

// RejectOn filters a row of a Lossless load for a mistake. It takes the arguments of Warn.
func (r *Rows) RejectOn(line []byte, format string, args ...any) {
	r.Reject("the row "+fmt.Sprintf(format, args...)+" "+r.overrule("load it anyway"), line)
}

func (r *Rows) overrule(to string) string {
	return "To " + to + ", use " + r.Setting("strict_mode", "false")
}

// DeleteMarks are the fields by which senders for Doris, StarRocks and Debezium mark the rows that delete their keys.
var DeleteMarks = []string{meta.DeleteSignColumn, "__op", "__deleted"}

// IgnoresMark reports whether a field that the load does not read may mark deletes. Stored as a row, a delete would
// overwrite its key's values with NULLs.
func (m *Mapping) IgnoresMark(name string) bool {
	return m.lacksSign && strings.HasPrefix(name, "__") && slices.ContainsFunc(DeleteMarks, func(mark string) bool { return strings.EqualFold(name, mark) })
}

// MarksDelete reports whether the value of one of the DeleteMarks asks for a delete.
func MarksDelete(text []byte) bool {
	return slices.Contains([]string{"1", "true", "d", "delete"}, strings.ToLower(strings.Trim(string(text), `" `)))
}

// IgnoredDelete returns the reason to filter a row that an unread field marks as a delete.
func (r *Rows) IgnoredDelete(mark string) string {
	advice := r.Setting("columns", "…,"+mark) + " with " + r.Setting("merge_type", "MERGE") + " and " + r.Setting("delete", mark+"=…")
	if strings.EqualFold(mark, meta.DeleteSignColumn) {
		advice = r.Setting("hidden_columns", meta.DeleteSignColumn)
	}
	return fmt.Sprintf("the field %s marks the row as a delete, but the load has no rule for deletes: use %s", mark, advice)
}

// bindMarks finds the source fields that may mark deletes, and that nothing uses. given are the columns that the load names.
func (m *Mapping) bindMarks(given []bool) {
	m.lacksSign = m.table.Keys == meta.UniqueKeys && m.sign >= 0 && !given[m.sign]
	for f, name := range m.sources {
		if m.fieldColumns[f] == &noColumn && m.IgnoresMark(name) && !slices.ContainsFunc(m.steps, func(s *step) bool { return slices.Contains(s.prog.Sources, f) }) {
			m.marks = append(m.marks, f)
		}
	}
}
