package streamload

import (
	"path"
	"slices"
	"strings"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/csv"
	"dorisgo/load/json"
	"dorisgo/meta"
	"dorisgo/sql/httpstream"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// Settings hold what a client asks of a load: the pipeline's options, the format and the mapping. Each setting has
// the name of its header in Stream Load. LOAD DATA and Routine Load give their clauses under those names too.
type Settings struct {
	ingest.Options
	// minTimeout and maxTimeout bound Timeout.
	minTimeout, maxTimeout time.Duration

	token       string
	tokenNumber int64 // 0 if it is not given
	// settingsSum is the start of the checksum of a load with a token.
	settingsSum uint32

	JSON, parquet, arrow bool
	CSV                  csv.Options
	JSONForm             json.Options
	compress             string
	// namesLines counts the lines of names and types at the start of a CSV.
	namesLines int

	columns                           []string
	derived                           []load.Derived
	where, sequenceCol, hiddenColumns string
	strict, strictSet                 bool
	// statement defines the mapping of an HTTP stream, and is nil for any other load.
	statement *httpstream.Statement
	// onOmission is load.MappingOptions.OnOmission.
	onOmission error

	// merge and newKeyBehavior are in upper case, or empty for the default.
	merge, deleteOn, newKeyBehavior string
	negative, flexible, fuzzy       bool
	// starRocksPartial holds the header partial_update, which counts only for tables whose rows replace each other.
	starRocksPartial bool
}

func invalid(format string, args ...any) error {
	return doriserr.New(doriserr.BadProperty, format, args...)
}

func unsupported(format string, args ...any) error {
	return doriserr.New(doriserr.Unsupported, format, args...)
}

// newKeys returns what a partial update does with new keys. Without partial_update_new_key_behavior, strict_mode
// decides, as it did in Doris 2.
func (s *Settings) newKeys() load.NewKeys {
	switch {
	case s.newKeyBehavior == "ERROR":
		return load.RefuseNewKeys
	case s.newKeyBehavior == "" && s.strict:
		return load.FilterNewKeys
	}
	return load.AppendNewKeys
}

// checkMerge checks the settings of merges and partial updates against each other.
func (s *Settings) checkMerge() error {
	switch {
	case s.merge == "MERGE" && s.deleteOn == "":
		return invalid("Excepted DELETE ON clause when merge type is MERGE.")
	case s.merge != "MERGE" && s.deleteOn != "":
		return invalid("Not support DELETE ON clause when merge type is not MERGE.")
	case s.negative && s.merge != "":
		return doriserr.New(doriserr.Analysis, "Negative is only used when merge type is APPEND.")
	case s.flexible:
		return s.checkFlexible()
	}
	return nil
}

// checkFlexible refuses the settings that map fields, since the rows of a flexible update name their own columns.
func (s *Settings) checkFlexible() error {
	if !s.JSON {
		return invalid("flexible partial update only support json format as input file currently")
	}
	if s.fuzzy {
		return invalid("Don't support flexible partial update when 'fuzzy_parse' is enabled")
	}
	for _, x := range []struct {
		name  string
		given bool
	}{
		{"columns", s.columns != nil || s.derived != nil}, {"jsonpaths", s.JSONForm.Paths != nil}, {"hidden_columns", s.hiddenColumns != ""},
		{"function_column.sequence_col", s.sequenceCol != ""}, {"merge_type", s.merge != ""}, {"where", s.where != ""},
	} {
		if x.given {
			return invalid("Don't support flexible partial update when '%s' is specified", x.name)
		}
	}
	return nil
}

// CheckTable refuses settings that do not suit the table, and completes the options that depend on the table.
func (s *Settings) CheckTable(t *meta.Table) error {
	unique := t.Keys == meta.UniqueKeys
	if !unique {
		s.hiddenColumns = "" // Flink sends this header to every table
	}
	if s.negative {
		s.Negated = sumColumns(t)
	}
	s.NewKeys = s.newKeys()
	s.Replaces = s.Replaces || s.hiddenColumns != "" || s.JSONForm.Feed != ""
	switch seq := t.Props.SequenceCol; {
	case s.merge != "" && !unique:
		return doriserr.New(doriserr.Analysis, "load by MERGE or DELETE is only supported in unique tables.")
	case s.Partial && !unique:
		return doriserr.New(doriserr.Analysis, "Only unique key merge on write support partial update")
	case s.negative && s.Negated == nil:
		return doriserr.New(doriserr.Analysis, "header negative: true: table %s has no SUM columns, only aggregate tables have", t.Name)
	case s.flexible && s.statement != nil:
		return invalid("Don't support flexible partial update when 'sql' is specified")
	case s.sequenceCol != "" && t.Sequence() == "":
		return doriserr.New(doriserr.Analysis, "There is no sequence column in the table %s", t.Name)
	case s.sequenceCol != "" && seq != "" && !strings.EqualFold(s.sequenceCol, seq):
		return invalid("Invalid function_column.sequence_col: %s: the table's sequence column is %s", s.sequenceCol, seq)
	}
	for _, name := range s.Partitions {
		switch {
		case t.PartitionByName(name) != nil:
		case s.Temporary:
			return t.NoPartition(name)
		default:
			return doriserr.New(doriserr.Analysis, "unknown partition %s in table %s", name, t.Name)
		}
	}
	return s.checkFeed(t)
}

// checkFeed refuses a change feed whose deletes could miss their rows, or hit other rows.
func (s *Settings) checkFeed(t *meta.Table) error {
	form, what := &s.JSONForm, string(s.JSONForm.Feed)
	if form.Feed == "" {
		if form.SourceTable != "" {
			return invalid("source_table needs the format debezium_json, canal_json or maxwell_json: without one, the rows of all tables would be loaded")
		}
		return nil
	}
	_, badPattern := path.Match(form.SourceTable, "")
	switch err := CheckDeletes(t, what); {
	case err != nil:
		return err
	case s.statement != nil:
		return unsupported("format %s is not supported by _http_stream, send it by _stream_load", what)
	case form.Root != nil || form.StripOuterArray || s.merge != "":
		return invalid("format %s finds rows and deletes by itself: leave out json_root, strip_outer_array and the merge type", what)
	case form.Feed == json.Debezium && form.SourceTable == "":
	case badPattern != nil || !strings.Contains(form.SourceTable, "."):
		return invalid("format %s needs source_table as database.table, since one feed may have the changes of many tables. Found %q", what, form.SourceTable)
	}
	return nil
}

// CheckDeletes refuses a table whose rows cannot be deleted by their keys alone. what names the setting that deletes.
func CheckDeletes(t *meta.Table, what string) error {
	switch {
	case t.Keys != meta.UniqueKeys:
		return doriserr.New(doriserr.Analysis, "%s deletes rows by their keys, so table %s must have a UNIQUE KEY", what, t.Name)
	case t.Sequence() != "":
		return doriserr.New(doriserr.Analysis, "%s applies changes in the order of their messages, and a delete may have no sequence value: use a table without a sequence column", what)
	}
	return nil
}

func sumColumns(t *meta.Table) (sums []int) {
	for i := range t.Columns {
		if t.Columns[i].Aggregation == value.Sum {
			sums = append(sums, i)
		}
	}
	return sums
}

// mappingOptions adds the settings to the options that the pipeline gives to every mapping.
func (s *Settings) mappingOptions(t *meta.Table, o load.MappingOptions) load.MappingOptions {
	o.Derived, o.Where, o.Strict, o.Flexible, o.OnOmission = s.derivedColumns(t), s.where, s.strict, s.flexible, s.onOmission
	o.Lossless = o.Lossless && (s.strict || !s.strictSet)
	o.JSONStrings, o.Sparse, o.CheckKeys = s.JSON, s.JSON || s.parquet || s.arrow || s.CSV.AnyWidth, true
	return o
}

// NewMapping maps the fields that the settings name to the columns of t. o comes from ingest.Load.NewMapping.
func (s *Settings) NewMapping(t *meta.Table, o load.MappingOptions) (_ *load.Mapping, err error) {
	if o.Columns, err = s.fields(t); err != nil {
		return nil, err
	}
	return load.NewMapping(t, s.mappingOptions(t, o))
}

// fields returns the names of a row's fields, or nil for the table's visible columns. The names in hidden_columns come
// last.
func (s *Settings) fields(t *meta.Table) ([]string, error) {
	names, paths := slices.Clip(s.columns), len(s.JSONForm.Paths)
	if names == nil && (paths > 0 || s.hiddenColumns != "") {
		for _, c := range t.Visible() {
			names = append(names, c.Name)
		}
	}
	for name := range strings.FieldsFuncSeq(s.hiddenColumns, func(r rune) bool { return r == ',' || r == ' ' }) {
		same := func(other string) bool { return strings.EqualFold(name, other) }
		if !slices.ContainsFunc(t.Columns[len(t.Visible()):], func(c meta.Column) bool { return same(c.Name) }) {
			if same(meta.SequenceColumn) { // Doris skips this name too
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
	case paths > len(names), paths < len(names) && s.hiddenColumns != "":
		return nil, invalid("Invalid jsonpaths: %d paths for the %d columns of the table", paths, len(names))
	}
	return names[:paths], nil
}

// derivedColumns returns the derived columns, and the hidden columns that settings fill.
func (s *Settings) derivedColumns(t *meta.Table) []load.Derived {
	all := slices.Clip(s.derived)
	switch s.merge {
	case "DELETE":
		all = append(all, load.Derived{Column: meta.DeleteSignColumn, Expr: "1"})
	case "MERGE":
		all = append(all, load.Derived{Column: meta.DeleteSignColumn, Expr: s.deleteOn, Condition: true})
	}
	if s.sequenceCol != "" && t.Sequence() == meta.SequenceColumn {
		expr := string(token.AppendName(nil, s.sequenceCol))
		if i := slices.IndexFunc(all, func(d load.Derived) bool { return strings.EqualFold(d.Column, s.sequenceCol) }); i >= 0 {
			expr = all[i].Expr
		}
		all = append(all, load.Derived{Column: meta.SequenceColumn, Expr: expr})
	}
	return all
}
