package ingest

import (
	"fmt"
	"path"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/json"
	"dorisgo/meta"
	"dorisgo/meta/routine"
)

func setSourceTable(h *spec, name, v string, _ Limits) error {
	// Earlier releases ignore the header, so it counts for a token only with the formats that they refuse.
	if h.jsonForm.SourceTable = v; h.jsonForm.Feed != "" {
		h.addToSum(name, v)
	}
	return nil
}

// checkFeed refuses a change feed, or a job that reads tombstones, whose deletes could miss their rows or hit others.
func (l *Load) checkFeed() error {
	h, form, t := l.spec, &l.spec.jsonForm, l.plan.Table
	tombstones, what := l.d.Messages != nil && l.d.Messages.Tombstones, string(form.Feed)
	if form.Feed == "" {
		if what = routine.DeleteOnTombstone; form.SourceTable != "" {
			h.warnings = append(h.warnings, "source_table was ignored: it needs the format debezium_json, canal_json or maxwell_json.")
		}
		if !tombstones {
			return nil
		}
	}
	_, badPattern := path.Match(form.SourceTable, "")
	switch {
	case t.Keys != meta.UniqueKeys:
		return doriserr.New(doriserr.Analysis, "%s deletes rows by their keys, so table %s must have a UNIQUE KEY", what, t.Name)
	case t.Sequence() != "":
		return doriserr.New(doriserr.Analysis, "%s applies changes in the order of their messages, and a delete may have no sequence value: use a table without a sequence column", what)
	case form.Feed == "":
	case h.statement != nil:
		return unsupported("format %s is not supported by _http_stream, send it by _stream_load", what)
	case form.Root != nil || form.StripOuterArray || h.merge != "":
		return invalid("format %s finds rows and deletes by itself: leave out json_root, strip_outer_array and the merge type", what)
	case form.Feed == json.Debezium && form.SourceTable == "":
	case badPattern != nil || !strings.Contains(form.SourceTable, "."):
		return invalid("format %s needs source_table as database.table, since one feed may have the changes of many tables. Found %q", what, form.SourceTable)
	case tombstones:
		return invalid("%s cannot be combined with source_table, since a tombstone names no table", routine.DeleteOnTombstone)
	}
	return nil
}

// feedWarnings point to a misspelled source_table. Once a task has found its table, it may well get batches about others.
func (l *Load) feedWarnings(c load.Counts) []string {
	form := &l.spec.jsonForm
	if form.Feed == "" || form.SourceTable == "" || c.Total == 0 || c.Unselected-c.Expired < c.Total || l.d.Messages != nil && l.d.Messages.LoadedBefore {
		return nil
	}
	return []string{fmt.Sprintf("No message had a row to load from the source_table %.200s: check the spelling, in which case counts.", form.SourceTable)}
}
