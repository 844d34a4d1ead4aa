package ingest

import (
	"math"
	"net/textproto"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/load/csv"
	"dorisgo/load/json"
	"dorisgo/meta"
	"dorisgo/meta/txn"
	"dorisgo/sql/httpstream"
	"dorisgo/value"
)

// spec is what a load's headers ask for, checked as far as that needs no table.
type spec struct {
	label   string
	mode    string // group_commit, lower case; empty without the header
	comment string
	timeout time.Duration

	token       string
	tokenNumber int64 // 0 without the header
	// headerSum is the start of the checksum of a load with a token.
	headerSum uint32

	json    bool
	parquet bool
	arrow   bool
	columns []string
	derived []load.Derived
	where   string
	// statement is that of an HTTP stream, and defines its mapping.
	statement *httpstream.Statement
	compress  string
	csv       csv.Options
	// namesLines are the lines of names and types at the start.
	namesLines int
	jsonForm   json.Options
	byLineSet  bool
	stripSet   bool

	ratio       float64
	ratioSet    bool
	strict      bool
	strictSet   bool
	location    *time.Location
	partitions  []string
	temporary   bool // partitions are temporary ones
	sequenceCol string
	twoPhase    bool

	// What only tables of other kinds take (tablekind.go): merge and update are
	// in upper case, empty for the default.
	merge, deleteOn, update, newKeyBehavior string
	negative                                bool
	hiddenColumns                           string
	fuzzy                                   bool
	// starRocksPartial is the header partial_update, which counts only for UNIQUE KEY tables.
	starRocksPartial bool

	// warnings are about headers that have no effect.
	warnings []string
	// onOmission is load.MappingOptions.OnOmission.
	onOmission error
}

// headerUse is a set of facts about a header.
type headerUse uint8

const (
	// inStream: an HTTP stream takes the header too, since it says nothing about format or mapping.
	inStream headerUse = 1 << iota
	// asProperty: an HTTP stream takes it as a property of http_stream(…) instead.
	asProperty
	// unsummed: the repeat of a load with a token may change it. This is stored in tokens'
	// checksums, so it must never change for a header that exists.
	unsummed
	// perLoad: it differs from load to load, and sets nothing but its own field of a spec. A
	// Cache stays valid when it changes.
	perLoad

	// identifies is the use of the headers that name a load.
	identifies = inStream | unsummed | perLoad
)

// headerRule checks one header that is there with a value.
type headerRule struct {
	name string
	use  headerUse
	// does is the header's line in docs/http.md. Headers without one change nothing, or
	// are another way to say the same.
	does  string
	check func(h *spec, name, v string, l Limits) error
}

// headerRules are all known headers in the order in which they are checked.
// Unknown headers are ignored, with a warning if they seem misnamed; a bad value of a known one
// is refused with the header's name and the value.
var headerRules = []headerRule{
	{"group_commit", inStream | unsummed, "`async_mode`, `sync_mode` or `off_mode`. Overrides the table's property", setMode},
	{"label", identifies, "a name that you choose for the load, of up to 128 letters, digits and `-_:`. Only one load per database can succeed with a label, so if you do not know a load's outcome, send it again with the same label", setLabel},
	{"format", asProperty, "`csv` (default), `csv_with_names`, `csv_with_names_and_types` (CSV whose header lines are skipped), `json`, `parquet`, `arrow`, or a [change feed](change-feeds.md): `debezium_json`, `canal_json` or `maxwell_json`", setFormat},
	{"timeout", inStream | unsummed, "time limit for the whole load, in seconds", setTimeout},
	{"comment", identifies, "a text that comes back in the reply", text(func(h *spec) *string { return &h.comment })},
	{"columns", 0, "the names of the body's fields in their order, and any columns to compute from them: `a, b, day=to_date(a)`", func(h *spec, _, v string, _ Limits) (err error) {
		h.columns, h.derived, err = load.ParseColumns(v)
		return err
	}},
	{"column_separator", asProperty, "the separator between fields, as text or in hexadecimal: `\\x01`. Default: a tab", func(h *spec, _, v string, _ Limits) (err error) { h.csv.Separator, err = csv.Separator(v); return err }},
	{"line_delimiter", asProperty, "the separator between rows. Default: a line feed", func(h *spec, _, v string, _ Limits) (err error) { h.csv.Delimiter, err = csv.Separator(v); return err }},
	{"enclose", asProperty, "one character, such as `\"`, around fields that contain separators", oneByte(func(h *spec) *byte { return &h.csv.Enclose })},
	{"escape", asProperty, "one character, such as a backslash, that makes the `enclose` character after it part of the field", oneByte(func(h *spec) *byte { return &h.csv.Escape })},
	{"trim_double_quotes", asProperty, "`true` drops the quotes around a field", flag(func(h *spec) *bool { return &h.csv.TrimDoubleQuotes })},
	{"skip_lines", asProperty, "the number of lines to skip at the start", setSkipLines},
	{"empty_field_as_null", asProperty, "`true` stores empty fields as NULL", flag(func(h *spec) *bool { return &h.csv.EmptyFieldAsNull })},
	{"compress_type", asProperty | unsummed, "the compression of the body: `gz`, `lz4`, `zstd` and others", func(h *spec, _, v string, _ Limits) (err error) {
		h.compress, err = load.ParseCompression(v)
		return err
	}},
	{"Content-Encoding", inStream | unsummed, "", setEncoding},
	{"max_filter_ratio", inStream | unsummed, "share of rows, from 0 to 1, that may be bad without failing the load. Default: 0, unless the table [keeps its bad rows](contract.md#bad-rows-are-kept)", setRatio},
	{"strict_mode", inStream, "`true` treats a value that cannot be converted as a bad row. Otherwise the value is stored as NULL, with a warning", setStrict},
	{"timezone", inStream, "the load's time zone, such as `+08:00` or `Europe/Paris`. `now()` uses it, and times that have a zone are converted to it. Default: the global `time_zone`", setZone},
	{"time_zone", inStream, "", setZone},
	{"exec_mem_limit", inStream | unsummed, "", setMemLimit},
	{"read_json_by_line", asProperty, "`true`: one object on each line (default)", setByLine},
	{"strip_outer_array", asProperty, "`true`: the body is one array of objects", setStrip},
	{"jsonpaths", asProperty, "the JSON path of each field: `[\"$.id\", \"$.a.b\"]`. A path that no row has gives a warning", func(h *spec, _, v string, _ Limits) (err error) {
		h.jsonForm.Paths, err = json.ParsePaths(v)
		return err
	}},
	{"json_root", asProperty, "the JSON path of the objects to load: `$.data`", func(h *spec, _, v string, _ Limits) (err error) { h.jsonForm.Root, err = json.ParsePath(v); return err }},
	{"source_table", unsummed, "for a change feed, the `database.table` whose changes are loaded. `*` stands for any text", setSourceTable},
	{"num_as_string", asProperty, "", ignoredFlag}, // numbers are always read digit by digit
	{"fuzzy_parse", asProperty, "", flag(func(h *spec) *bool { return &h.fuzzy })},
	{"load_to_single_tablet", inStream, "", ignoredFlag},
	{"partitions", 0, "the only partitions of the table that the rows may go to", setPartitions},
	{"temporary_partitions", 0, "like `partitions`, for [temporary partitions](partitions.md#replacing-rows)", setTemporary},
	{"function_column.sequence_col", 0, "for a table with the property `function_column.sequence_type`, the field whose value decides [which row of a key wins](table-models.md#which-write-wins)", text(func(h *spec) *string { return &h.sequenceCol })},
	{"two_phase_commit", inStream, "`true`: the rows become visible when [`_stream_load_2pc`](stream-load.md#two-phase-commit) commits them", flag(func(h *spec) *bool { return &h.twoPhase })},
	{tokenHeader, identifies, "an id of up to 128 bytes that is unique among the loads into the table. A [repeat with the same token](contract.md#retry-with-a-token) stores nothing", setToken},
	{"group_commit_token_number", identifies, "the load's number in a series of loads that use one token. A load is a repeat only if both its token and its number are the same. Default: 1", setTokenNumber},
	{"negative", 0, "`true` changes the sign of the `SUM` columns of an [AGGREGATE KEY table](table-models.md#aggregate-key)", flag(func(h *spec) *bool { return &h.negative })},
	{"partial_columns", inStream, "`true`: a [partial update](table-models.md#partial-updates) of the columns that each row gives", setPartial},
	// Earlier releases ignore this one, and a repeat that reaches them must have the same checksum.
	{partialUpdateHeader, inStream | unsummed, "StarRocks' name for `partial_columns`", setStarRocksPartial},
	{"unique_key_update_mode", inStream, "`UPSERT` (default), `UPDATE_FIXED_COLUMNS` (the same as `partial_columns`) or `UPDATE_FLEXIBLE_COLUMNS` (each JSON row updates only the fields that it has)", setUpdateMode},
	{"partial_update_new_key_behavior", inStream, "what a partial update does with a key that is not in the table: `APPEND` (default) inserts it, `ERROR` fails the load", setNewKeyBehavior},
	{"merge_type", 0, "for UNIQUE KEY tables: `APPEND` (default) stores the rows, `DELETE` deletes their keys, `MERGE` deletes the keys of rows that meet the header `delete` and stores the other rows", setMergeType},
	{"delete", 0, "with `merge_type: MERGE`, a condition on the fields. Rows that meet it delete their keys", text(func(h *spec) *string { return &h.deleteOn })},
	{"where", 0, "a condition. Only rows that meet it are loaded", text(func(h *spec) *string { return &h.where })},
	{"hidden_columns", 0, "the names of [hidden columns](table-models.md#unique-key), such as `__DORIS_DELETE_SIGN__`, whose values follow the other fields in each row", text(func(h *spec) *string { return &h.hiddenColumns })},
}

// headerKeys are the names of headerRules in canonical form.
var headerKeys = func() (keys []string) {
	for _, r := range headerRules {
		keys = append(keys, textproto.CanonicalMIMEHeaderKey(r.name))
	}
	return keys
}()

// headerPlaces has each key's place in headerKeys.
var headerPlaces = func() map[string]int {
	places := map[string]int{}
	for i, key := range headerKeys {
		places[key] = i
	}
	return places
}()

// first is the value that counts of a header.
func first(values []string) string {
	if len(values) == 0 {
		return ""
	}
	return values[0]
}

// Headers yields the name of each header that a load reads, and what docs/http.md says of it,
// which may be nothing.
func Headers(yield func(name, does string) bool) {
	for _, r := range headerRules {
		if !yield(r.name, r.does) {
			return
		}
	}
}

// parseSpec checks the headers. Headers with an empty value count as missing:
// an HTTP server drops blanks and tabs round values, so that a raw tab as a
// separator arrives empty. An empty label or token is refused: whoever sends one
// counts on it for a safe retry.
func parseSpec(header textproto.MIMEHeader, l Limits) (*spec, error) {
	h := &spec{timeout: l.Timeout, warnings: misnamed(header)}
	hasToken := header.Get(tokenHeader) != ""
	for i, r := range headerRules {
		values := header[headerKeys[i]]
		v := first(values)
		if v == "" {
			if r.name == "label" && len(values) > 0 {
				return h, errEmptyLabel
			}
			if r.name == tokenHeader && len(values) > 0 {
				return h, errEmptyToken
			}
			continue
		}
		if hasToken && r.use&unsummed == 0 {
			h.addToSum(r.name, v)
		}
		if err := r.check(h, r.name, v, l); err != nil {
			return h, err
		}
	}
	if h.jsonForm.Paths != nil && h.columns != nil && len(h.columns) != len(h.jsonForm.Paths) {
		return h, invalid("Invalid jsonpaths: %d paths for the %d names of header columns", len(h.jsonForm.Paths), len(h.columns))
	}
	if h.parquet && h.compress != "" {
		return h, invalid("Invalid compress_type: %s: a Parquet file is compressed inside", h.compress)
	}
	if err := h.checkMerge(); err != nil {
		return h, err
	}
	if h.namesLines > 0 {
		h.csv.SkipLines, h.csv.NameRows = h.namesLines, true
	}
	if h.json && !h.byLineSet && !h.stripSet {
		h.jsonForm.ByLine = true
	}
	return h, nil
}

func setMode(h *spec, _, v string, _ Limits) error {
	if _, ok := meta.ParseCommitMode(v); ok {
		h.mode = v
		return nil
	}
	return invalid("group_commit can only be [async_mode, sync_mode, off_mode], found: %s", v)
}

var errEmptyLabel = doriserr.New(doriserr.LabelFormat, "Label format error. regex: %s, label is empty: leave the header out for a label of the server's choice", txn.LabelRegex)

func setLabel(h *spec, _, v string, _ Limits) error {
	if err := txn.CheckLabel(v); err != nil {
		return err
	}
	if strings.HasPrefix(v, txn.GroupLabelPrefix) {
		return doriserr.New(doriserr.LabelFormat, "Invalid label: %s: labels that start with %s are reserved", v, txn.GroupLabelPrefix)
	}
	h.label = v
	return nil
}

func setFormat(h *spec, _, v string, _ Limits) error {
	switch strings.ToLower(v) {
	case "csv":
	case "csv_with_names":
		h.namesLines = 1
	case "csv_with_names_and_types":
		h.namesLines = 2
	case "json":
		h.json = true
	case string(json.Debezium), string(json.Canal), string(json.Maxwell):
		h.json, h.jsonForm.Feed = true, json.Feed(strings.ToLower(v))
	case "parquet":
		h.parquet = true
	case "arrow":
		h.arrow = true
	case "orc", "hive_text", "wal":
		return unsupported("format %s is not supported yet", v)
	default:
		return &codedError{"DATA_FILE_TYPE_ERROR", "unknown data format, format=" + v}
	}
	return nil
}

func setTimeout(h *spec, name, v string, l Limits) error {
	n, err := strconv.ParseInt(v, 10, 64)
	if err != nil {
		return invalid("Invalid format of '%s': '%s', stoi", name, v)
	}
	if most := int64(l.MaxTimeout / time.Second); n > most {
		return doriserr.New(doriserr.Analysis, "Invalid timeout: %d. Timeout should be lower than Config.max_stream_load_timeout_second: %d", n, most)
	}
	if least := int64(max(l.MinTimeout, time.Second) / time.Second); n < least {
		return doriserr.New(doriserr.Analysis, "Invalid timeout: %d. Timeout should be higher than Config.min_load_timeout_second: %d", n, least)
	}
	h.timeout = time.Duration(n) * time.Second
	return nil
}

func setSkipLines(h *spec, name, v string, _ Limits) error {
	n, err := strconv.ParseInt(v, 10, 32)
	if err != nil {
		return invalid("Invalid format of '%s': '%s', stoi", name, v)
	}
	if n < 0 {
		return invalid("Invalid '%s': %d", name, n)
	}
	h.csv.SkipLines = int(n)
	return nil
}

// setEncoding takes HTTP's name for a compressed body. Clients that also send
// compress_type have compressed once, so both must name the same format.
func setEncoding(h *spec, name, v string, _ Limits) error {
	packed, err := load.EncodingCompression(v)
	if err != nil || packed == "" {
		return err
	}
	if h.compress != "" && h.compress != packed {
		return invalid("Invalid %s: %s, since header compress_type says %s", name, v, h.compress)
	}
	h.compress = packed
	return nil
}

func setRatio(h *spec, name, v string, _ Limits) error {
	r, err := strconv.ParseFloat(v, 64)
	if err != nil || math.IsNaN(r) || r < 0 || r > 1 {
		return invalid("Invalid %s: %s, must be a number from 0 to 1", name, v)
	}
	h.ratio, h.ratioSet = r, true
	return nil
}

func text(field func(*spec) *string) func(*spec, string, string, Limits) error {
	return func(h *spec, _, v string, _ Limits) error {
		*field(h) = v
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

func flag(field func(*spec) *bool) func(*spec, string, string, Limits) error {
	return func(h *spec, name, v string, _ Limits) (err error) {
		*field(h), err = parseFlag(name, v)
		return err
	}
}

func ignoredFlag(_ *spec, name, v string, _ Limits) error {
	_, err := parseFlag(name, v)
	return err
}

func setStrict(h *spec, name, v string, _ Limits) (err error) {
	if h.strict, err = parseFlag(name, v); err != nil {
		return invalid("Invalid strict mode format. Must be bool type, found %s: %s", name, v)
	}
	h.strictSet = true
	return nil
}

func setByLine(h *spec, name, v string, l Limits) error {
	h.byLineSet = true
	return flag(func(h *spec) *bool { return &h.jsonForm.ByLine })(h, name, v, l)
}

func setStrip(h *spec, name, v string, l Limits) error {
	h.stripSet = true
	return flag(func(h *spec) *bool { return &h.jsonForm.StripOuterArray })(h, name, v, l)
}

func oneByte(field func(*spec) *byte) func(*spec, string, string, Limits) error {
	return func(h *spec, name, v string, _ Limits) error {
		if len(v) != 1 {
			return invalid("%s must be single-char, actually is %s", name, v)
		}
		*field(h) = v[0]
		return nil
	}
}

func setZone(h *spec, _, v string, _ Limits) (err error) {
	if h.location, err = value.ParseZone(v); err != nil {
		return invalid("Invalid timezone: %s: %v", v, err)
	}
	return nil
}

func setMemLimit(_ *spec, _, v string, _ Limits) error {
	if n, err := strconv.ParseInt(v, 10, 64); err != nil || n < 0 {
		return invalid("Invalid mem limit format, exec_mem_limit: %s", v)
	}
	return nil
}

func setPartitions(h *spec, name, v string, _ Limits) error {
	for p := range strings.SplitSeq(v, ",") {
		if p = strings.Trim(strings.TrimSpace(p), "`"); p == "" {
			return invalid("Invalid %s: %s, must be names separated by commas", name, v)
		}
		h.partitions = append(h.partitions, p)
	}
	return nil
}

func setTemporary(h *spec, name, v string, l Limits) error {
	if h.partitions != nil {
		return invalid("Can not specify both partitions and temporary partitions")
	}
	h.temporary = true
	return setPartitions(h, name, v, l)
}
