package streamload

import (
	"fmt"
	"math"
	"net/textproto"
	"strconv"
	"strings"
	"time"

	"dorisgo/be/ingest"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/csv"
	"dorisgo/load/json"
	"dorisgo/meta/txn"
	"dorisgo/sql/insert"
	"dorisgo/value"
)

// headerUse is a set of facts about a header.
type headerUse uint8

const (
	// inStream marks a header that an HTTP stream takes too, since the header says nothing about format or mapping.
	inStream headerUse = 1 << iota
	// asProperty marks a header that an HTTP stream takes as a property of http_stream(…) instead.
	asProperty
	// unsummed marks a header that may differ in the repeat of a load with a token. Stored checksums depend on
	// this mark, so it must never change for an existing header.
	unsummed
	// perLoad marks a header that sets only its own field of Settings, so that a Cache stays valid when it changes.
	perLoad

	// identifies combines the marks of the headers that name a load.
	identifies = inStream | unsummed | perLoad
)

// headerRule describes one header. Its check is called only with a value that is not empty.
type headerRule struct {
	name string
	use  headerUse
	// does is the header's line in docs/http.md. It is empty for aliases, and for headers without an effect.
	does  string
	check func(s *Settings, name, v string) error
}

// headerRules lists all known headers in the order in which they are checked. An unknown header is ignored,
// unless it seems misnamed. The error for a bad value names the header and the value.
var headerRules = []headerRule{
	{"group_commit", inStream | unsummed, "`async_mode`, `sync_mode` or `off_mode`. Overrides the table's property", setMode},
	{"label", identifies, "a name that you choose for the load, of up to 128 letters, digits and `-_:`. Only one load per database can succeed with a label, so if you do not know a load's outcome, send it again with the same label", setLabel},
	{"format", asProperty, "`csv` (default), `csv_with_names`, `csv_with_names_and_types` (CSV whose first line names the columns), `json`, `parquet`, `arrow`, or a [change feed](change-feeds.md): `debezium_json`, `canal_json` or `maxwell_json`", setFormat},
	{"timeout", inStream | unsummed, "time limit for the whole load, in seconds", setTimeout},
	{"comment", identifies, "a text that comes back in the reply", text(func(s *Settings) *string { return &s.Comment })},
	{"columns", 0, "the names of the body's fields in their order, and any columns to compute from them: `a, b, day=to_date(a)`", func(s *Settings, _, v string) (err error) {
		s.columns, s.derived, err = load.ParseColumns(v)
		return err
	}},
	{"column_separator", asProperty, "the separator between fields, as text or in hexadecimal: `\\x01`. Default: a tab", func(s *Settings, _, v string) (err error) { s.CSV.Separator, err = csv.Separator(v); return err }},
	{"line_delimiter", asProperty, "the separator between rows. Default: a line feed", func(s *Settings, _, v string) (err error) { s.CSV.Delimiter, err = csv.Separator(v); return err }},
	{"enclose", asProperty, "one character, such as `\"`, around fields that contain separators", oneByte(func(s *Settings) *byte { return &s.CSV.Enclose })},
	{"escape", asProperty, "one character, such as a backslash, that makes the `enclose` character after it part of the field", oneByte(func(s *Settings) *byte { return &s.CSV.Escape })},
	{"trim_double_quotes", asProperty, "`true` drops the quotes around a field", flag(func(s *Settings) *bool { return &s.CSV.TrimDoubleQuotes })},
	{"skip_lines", asProperty, "the number of lines to skip at the start", setSkipLines},
	{"empty_field_as_null", asProperty, "`true` stores empty fields as NULL", flag(func(s *Settings) *bool { return &s.CSV.EmptyFieldAsNull })},
	{"compress_type", asProperty | unsummed, "the compression of the body: `gz`, `lz4`, `zstd` and others", func(s *Settings, _, v string) (err error) {
		s.compress, err = load.ParseCompression(v)
		return err
	}},
	{"Content-Encoding", inStream | unsummed, "", setEncoding},
	{"max_filter_ratio", inStream | unsummed, "share of rows, from 0 to 1, that may be bad without failing the load. Default: 0, unless the table [keeps its bad rows](contract.md#bad-rows-are-kept)", setRatio},
	{"strict_mode", inStream, "by default, a value that cannot be converted makes a [bad row](stream-load.md#bad-values-and-bad-rows). `false` stores NULL instead, with a warning. `true` also refuses an empty field for a number or a date, and a new key in a partial update", setStrict},
	{"timezone", inStream, "the load's time zone, such as `+08:00` or `Europe/Paris`. `now()` uses it, and times that have a zone are converted to it. Default: the global `time_zone`", setZone},
	{"time_zone", inStream, "", setZone},
	{"exec_mem_limit", inStream | unsummed, "", setMemLimit},
	{"read_json_by_line", asProperty, "`true`: one object on each line (default)", flag(func(s *Settings) *bool { return &s.JSONForm.ByLine })},
	{"strip_outer_array", asProperty, "`true`: the body is one array of objects. `auto`: it has objects, or arrays of them", setStrip},
	{"jsonpaths", asProperty, "the JSON path of each field: `[\"$.id\", \"$.a.b\"]`. A path that no row has gives a warning", func(s *Settings, _, v string) (err error) {
		s.JSONForm.Paths, err = json.ParsePaths(v)
		return err
	}},
	{"json_root", asProperty, "the JSON path of the objects to load: `$.data`", func(s *Settings, _, v string) (err error) { s.JSONForm.Root, err = json.ParsePath(v); return err }},
	{"source_table", unsummed, "for a change feed, the `database.table` whose changes are loaded. `*` stands for any text", setSourceTable},
	{"num_as_string", asProperty, "", ignoredFlag}, // numbers are always read digit by digit
	{"fuzzy_parse", asProperty, "", flag(func(s *Settings) *bool { return &s.fuzzy })},
	{"load_to_single_tablet", inStream, "", ignoredFlag},
	{"partitions", 0, "the only partitions of the table that the rows may go to", setPartitions},
	{"temporary_partitions", 0, "like `partitions`, for [temporary partitions](partitions.md#replacing-rows)", setTemporary},
	{"function_column.sequence_col", 0, "for a table with the property `function_column.sequence_type`, the field whose value decides [which row of a key wins](table-models.md#which-write-wins)", text(func(s *Settings) *string { return &s.sequenceCol })},
	{"two_phase_commit", inStream, "`true`: the rows become visible when [`_stream_load_2pc`](stream-load.md#two-phase-commit) commits them", flag(func(s *Settings) *bool { return &s.TwoPhase })},
	{tokenHeader, identifies, "an id of up to 128 bytes that is unique among the loads into the table. A [repeat with the same token](contract.md#retry-with-a-token) stores nothing", setToken},
	{"group_commit_token_number", identifies, "the load's number in a series of loads that use one token. A load is a repeat only if both its token and its number are the same. Default: 1", setTokenNumber},
	{"negative", 0, "`true` changes the sign of the `SUM` columns of an [AGGREGATE KEY table](table-models.md#aggregate-key)", flag(func(s *Settings) *bool { return &s.negative })},
	{"partial_columns", inStream, "`true`: a [partial update](table-models.md#partial-updates) of the columns that each row gives", flag(func(s *Settings) *bool { return &s.Partial })},
	// Earlier releases ignore this header, and a repeat that reaches them must have the same checksum.
	{partialUpdateHeader, inStream | unsummed, "StarRocks' name for `partial_columns`", setStarRocksPartial},
	{"unique_key_update_mode", inStream, "`UPSERT` (default), `UPDATE_FIXED_COLUMNS` (the same as `partial_columns`) or `UPDATE_FLEXIBLE_COLUMNS` (each JSON row updates only the fields that it has)", setUpdateMode},
	{"partial_update_new_key_behavior", inStream, "what a partial update does with a key that is not in the table: `APPEND` (default) inserts it, `ERROR` fails the load", setNewKeyBehavior},
	{"merge_type", 0, "for UNIQUE KEY tables: `APPEND` (default) stores the rows, and if it is given replaces those of a [PRIMARY KEY](changes.md#insert-of-a-key-that-exists) too. `DELETE` deletes their keys. `MERGE` deletes the keys of rows that meet the header `delete` and stores the other rows", setMergeType},
	{"delete", 0, "with `merge_type: MERGE`, a condition on the fields. Rows that meet it delete their keys", text(func(s *Settings) *string { return &s.deleteOn })},
	{"where", 0, "a condition. Only rows that meet it are loaded", text(func(s *Settings) *string { return &s.where })},
	{"hidden_columns", 0, "the names of [hidden columns](table-models.md#unique-key), such as `__DORIS_DELETE_SIGN__`, whose values follow the other fields in each row", text(func(s *Settings) *string { return &s.hiddenColumns })},
}

// rulesByKey finds the rule of a header by the header's canonical name.
var rulesByKey = func() map[string]*headerRule {
	rules := map[string]*headerRule{}
	for i := range headerRules {
		rules[textproto.CanonicalMIMEHeaderKey(headerRules[i].name)] = &headerRules[i]
	}
	return rules
}()

// settingsOf returns the first value of each known header, by the name of its rule.
func settingsOf(header textproto.MIMEHeader) map[string]string {
	given := map[string]string{}
	for key, values := range header {
		if r := rulesByKey[key]; r != nil && len(values) > 0 {
			given[r.name] = values[0]
		}
	}
	return given
}

// Headers yields the name of each header that a load reads, and its description in docs/http.md, which may be empty.
func Headers(yield func(name, does string) bool) {
	for _, r := range headerRules {
		if !yield(r.name, r.does) {
			return
		}
	}
}

// Parse fills s from settings that are given by name, and checks them as far as that needs no table. It ignores
// unknown names. An empty value counts as missing, because an HTTP server trims values, so that a raw tab as a
// separator arrives empty. But an empty label or token is refused, since its sender counts on it for a safe retry.
func (s *Settings) Parse(given map[string]string, l ingest.Limits) error {
	s.Timeout, s.minTimeout, s.maxTimeout = l.Timeout, l.MinTimeout, l.MaxTimeout
	for _, r := range headerRules {
		v, ok := given[r.name]
		switch {
		case v == "" && ok && r.name == "label":
			return errEmptyLabel
		case v == "" && ok && r.name == tokenHeader:
			return errEmptyToken
		case v == "":
			continue
		case given[tokenHeader] != "" && r.use&unsummed == 0:
			s.addToSum(r.name, v)
		}
		if err := r.check(s, r.name, v); err != nil {
			return err
		}
	}
	if s.JSONForm.Paths != nil && s.columns != nil && len(s.columns) != len(s.JSONForm.Paths) {
		return invalid("Invalid jsonpaths: %d paths for the %d names of header columns", len(s.JSONForm.Paths), len(s.columns))
	}
	if s.parquet && s.compress != "" {
		return invalid("Invalid compress_type: %s: a Parquet file is compressed inside", s.compress)
	}
	if err := s.checkMerge(); err != nil {
		return err
	}
	if s.namesLines > 0 {
		s.CSV.SkipLines, s.CSV.NameRows = s.namesLines, true
	}
	if s.JSON && given["read_json_by_line"] == "" && given["strip_outer_array"] == "" {
		s.JSONForm.ByLine = true
	}
	return nil
}

func setMode(s *Settings, _, v string) error {
	s.Mode = v
	return ingest.CheckMode(v)
}

var errEmptyLabel = doriserr.New(doriserr.LabelFormat, "Label format error. regex: %s, label is empty: leave the header out for a label of the server's choice", txn.LabelRegex)

func setLabel(s *Settings, _, v string) error {
	if err := txn.CheckLabel(v); err != nil {
		return err
	}
	if strings.HasPrefix(v, txn.GroupLabelPrefix) {
		return doriserr.New(doriserr.LabelFormat, "Invalid label: %s: labels that start with %s are reserved", v, txn.GroupLabelPrefix)
	}
	s.Label = v
	return nil
}

func setFormat(s *Settings, _, v string) error {
	switch strings.ToLower(v) {
	case "csv":
	case "csv_with_names":
		s.namesLines = 1
	case "csv_with_names_and_types":
		s.namesLines = 2
	case "json":
		s.JSON = true
	case string(json.Debezium), string(json.Canal), string(json.Maxwell):
		s.JSON, s.JSONForm.Feed = true, json.Feed(strings.ToLower(v))
	case "parquet":
		s.parquet = true
	case "arrow":
		s.arrow = true
	case "orc", "hive_text", "wal":
		return unsupported("format %s is not supported yet", v)
	default:
		return &ingest.CodedError{Code: "DATA_FILE_TYPE_ERROR", Text: "unknown data format, format=" + v}
	}
	return nil
}

func setTimeout(s *Settings, name, v string) error {
	n, err := strconv.ParseInt(v, 10, 64)
	if err != nil {
		return invalid("Invalid format of '%s': '%s', stoi", name, v)
	}
	if most := int64(s.maxTimeout / time.Second); n > most {
		return doriserr.New(doriserr.Analysis, "Invalid timeout: %d. Timeout should be lower than Config.max_stream_load_timeout_second: %d", n, most)
	}
	if least := int64(max(s.minTimeout, time.Second) / time.Second); n < least {
		return doriserr.New(doriserr.Analysis, "Invalid timeout: %d. Timeout should be higher than Config.min_load_timeout_second: %d", n, least)
	}
	s.Timeout = time.Duration(n) * time.Second
	return nil
}

func setSkipLines(s *Settings, name, v string) error {
	n, err := strconv.ParseInt(v, 10, 32)
	if err != nil {
		return invalid("Invalid format of '%s': '%s', stoi", name, v)
	}
	if n < 0 {
		return invalid("Invalid '%s': %d", name, n)
	}
	s.CSV.SkipLines = int(n)
	return nil
}

// setEncoding takes HTTP's name for a compressed body. Clients that also send
// compress_type have compressed once, so both must name the same format.
func setEncoding(s *Settings, name, v string) error {
	packed, err := load.EncodingCompression(v)
	if err != nil || packed == "" {
		return err
	}
	if s.compress != "" && s.compress != packed {
		return invalid("Invalid %s: %s, since header compress_type says %s", name, v, s.compress)
	}
	s.compress = packed
	return nil
}

func setRatio(s *Settings, name, v string) error {
	r, err := strconv.ParseFloat(v, 64)
	if err != nil || math.IsNaN(r) || r < 0 || r > 1 {
		return invalid("Invalid %s: %s, must be a number from 0 to 1", name, v)
	}
	s.Ratio, s.RatioSet = r, true
	return nil
}

func text(field func(*Settings) *string) func(*Settings, string, string) error {
	return func(s *Settings, _, v string) error {
		*field(s) = v
		return nil
	}
}

func parseFlag(name, v string) (on bool, err error) {
	switch strings.ToLower(v) {
	case "true":
		return true, nil
	case "false":
		return false, nil
	}
	return false, invalid("Invalid %s: %s, must be true or false", name, v)
}

// ignoredFlag checks a value, and keeps nothing.
var ignoredFlag = flag(func(*Settings) *bool { return new(bool) })

func flag(field func(*Settings) *bool) func(*Settings, string, string) error {
	return func(s *Settings, name, v string) (err error) {
		*field(s), err = parseFlag(name, v)
		return err
	}
}

func setStrict(s *Settings, name, v string) (err error) {
	if s.strict, err = parseFlag(name, v); err != nil {
		return invalid("Invalid strict mode format. Must be bool type, found %s: %s", name, v)
	}
	s.strictSet = true
	return nil
}

func setStrip(s *Settings, name, v string) (err error) {
	s.JSONForm.OrObjects = v == "auto"
	if s.JSONForm.OrObjects {
		v = "true"
	}
	s.JSONForm.StripOuterArray, err = parseFlag(name, v)
	return err
}

func oneByte(field func(*Settings) *byte) func(*Settings, string, string) error {
	return func(s *Settings, name, v string) error {
		if len(v) != 1 {
			return invalid("%s must be single-char, actually is %s", name, v)
		}
		*field(s) = v[0]
		return nil
	}
}

func setZone(s *Settings, _, v string) (err error) {
	if s.Location, err = value.ParseZone(v); err != nil {
		return invalid("Invalid timezone: %s: %v", v, err)
	}
	return nil
}

func setMemLimit(_ *Settings, _, v string) error {
	if n, err := strconv.ParseInt(v, 10, 64); err != nil || n < 0 {
		return invalid("Invalid mem limit format, exec_mem_limit: %s", v)
	}
	return nil
}

func setPartitions(s *Settings, name, v string) error {
	for p := range strings.SplitSeq(v, ",") {
		p = strings.Trim(strings.TrimSpace(p), "`")
		if p == "" {
			return invalid("Invalid %s: %s, must be names separated by commas", name, v)
		}
		s.Partitions = append(s.Partitions, p)
	}
	return nil
}

func setTemporary(s *Settings, name, v string) error {
	if s.Partitions != nil {
		return invalid("Can not specify both partitions and temporary partitions")
	}
	s.Temporary = true
	return setPartitions(s, name, v)
}

// partialUpdateHeader is StarRocks' name for partial_columns. Doris ignores the header, and so erases the columns that
// the sender means to keep.
const partialUpdateHeader = "partial_update"

func setStarRocksPartial(s *Settings, _, v string) error {
	s.starRocksPartial = !insert.DeclinesPartial(v)
	return nil
}

func setUpdateMode(s *Settings, _, v string) error {
	switch mode := strings.ToUpper(v); mode {
	case "UPSERT":
		if s.Partial { // the settings contradict each other, and only a partial update erases nothing
			s.Warnings = append(s.Warnings, "The update mode UPSERT was ignored, because partial_columns is true.")
		}
		return nil
	case "UPDATE_FIXED_COLUMNS", "UPDATE_FLEXIBLE_COLUMNS":
		s.Partial, s.flexible = true, mode == "UPDATE_FLEXIBLE_COLUMNS"
		return nil
	}
	return invalid("Invalid unique_key_partial_mode %s, must be one of 'UPSERT', 'UPDATE_FIXED_COLUMNS' or 'UPDATE_FLEXIBLE_COLUMNS'", v)
}

func setNewKeyBehavior(s *Settings, name, v string) error {
	s.newKeyBehavior = strings.ToUpper(v)
	if s.newKeyBehavior != "APPEND" && s.newKeyBehavior != "ERROR" {
		return invalid("Invalid %s: %s, must be one of APPEND, ERROR", name, v)
	}
	return nil
}

func setMergeType(s *Settings, _, v string) error {
	s.Replaces = true
	switch t := strings.ToUpper(v); t {
	case "APPEND":
		return nil
	case "DELETE", "MERGE":
		s.merge = t
		return nil
	}
	return invalid("Invalid merge type %s", v)
}

// addToSum adds a setting to the checksum by which a repeat of the load is recognized.
func (s *Settings) addToSum(name, v string) {
	s.settingsSum = txn.TokenSum(s.settingsSum, []byte(name+":"+v+"\n"))
}

const tokenHeader = "group_commit_token"

var errEmptyToken = invalid("header %s is empty: give the load a token, or leave the header out", tokenHeader)

func setToken(s *Settings, name, v string) error {
	if len(v) > txn.MaxTokenText {
		return invalid("Invalid %s: it has %d bytes, at most %d are allowed", name, len(v), txn.MaxTokenText)
	}
	if s.TwoPhase {
		return invalid("header %s cannot be combined with two_phase_commit: give the load a label instead", name)
	}
	s.token = v
	return nil
}

func setTokenNumber(s *Settings, name, v string) (err error) {
	if s.tokenNumber, err = strconv.ParseInt(v, 10, 64); err != nil || s.tokenNumber < 1 {
		return invalid("Invalid %s: %s, must be a positive integer", name, v)
	}
	if s.token == "" {
		return invalid("header %s needs header %s", name, tokenHeader)
	}
	return nil
}

func setSourceTable(s *Settings, name, v string) error {
	// Earlier releases ignore the header, so it counts for a token only with the formats that they refuse.
	s.JSONForm.SourceTable = v
	if s.JSONForm.Feed != "" {
		s.addToSum(name, v)
		s.NoRowWarning = fmt.Sprintf("No message had a row to load from the source_table %.200s: check the spelling, in which case counts.", v)
	}
	return nil
}
