package streamload

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/textproto"
	"slices"
	"strconv"
	"strings"

	"dorisgo/be/ingest"
	"dorisgo/be/write"
	"dorisgo/doriserr"
	"dorisgo/load"
	"dorisgo/meta"
	"dorisgo/sql/httpstream"
	"dorisgo/sql/insert"
	"dorisgo/sql/token"
)

// streamProperties lists the properties of http_stream. Each property means the same as the header of its name.
var streamProperties = func() (names []string) {
	for _, r := range headerRules {
		if r.use&asProperty != 0 {
			names = append(names, r.name)
		}
	}
	return names
}()

// parseStatement fills s for an HTTP stream, whose table and mapping are given by the INSERT statement in header sql.
func (s *Settings) parseStatement(header textproto.MIMEHeader, l ingest.Limits) error {
	sql := header.Get("sql")
	if strings.TrimSpace(sql) == "" {
		return invalid("http_stream needs the statement in header sql")
	}
	text, _, _ := token.Normalize([]byte(sql), false)
	st, err := httpstream.Parse(string(text))
	if err != nil {
		return err
	}
	given, merged := settingsOf(header), map[string]string{}
	for _, rule := range headerRules {
		v, ok := given[rule.name]
		switch {
		case v == "" && rule.name == tokenHeader && ok:
			return errEmptyToken
		case v == "":
		case rule.use&inStream != 0:
			merged[rule.name] = v
		default:
			return invalid("header %s has no meaning for _http_stream, the statement says it: %s", rule.name, v)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(st.Properties)) {
		if !slices.Contains(streamProperties, name) {
			return invalid("unknown property %q of http_stream, must be one of %s", name, strings.Join(streamProperties, ", "))
		}
		merged[name] = st.Properties[name]
	}
	if st.Label != "" {
		if v := merged["label"]; v != "" && v != st.Label {
			return invalid("header label: %s: the statement has label %s", v, st.Label)
		}
		merged["label"] = st.Label
	}
	if merged["strict_mode"] == "" {
		// An HTTP stream is an INSERT, and enable_insert_strict is on by default.
		merged["strict_mode"] = "true"
	}
	err = s.Parse(merged, l)
	if err == nil && (s.parquet || s.arrow) {
		err = unsupported("format %s is not supported by _http_stream, send it by _stream_load", strings.ToLower(merged["format"]))
	}
	s.addToSum("sql", sql)
	s.statement, s.Partitions, s.Temporary = st, st.Partitions, st.Temporary
	s.CSV.AnyWidth = !st.Star && s.namesLines == 0
	return cmp.Or(err, s.applyHints(string(text)))
}

// statementHints returns all hints of an HTTP stream. The size of a header bounds their number.
func statementHints(sql string) []token.Hint { return token.Hints([]byte(sql), false, len(sql)) }

// applyHints takes the time zone from a hint unless a header gives it, and warns of the hints
// that only a session obeys.
func (s *Settings) applyHints(sql string) error {
	var zone string
	var ignored []string
	for _, hint := range statementHints(sql) {
		switch name := strings.ToLower(hint.Name); name {
		case "time_zone":
			zone = hint.Value
		case insert.PartialVariable, write.NewKeysVariable: // they depend on the table: see applyVariables
		default:
			ignored = append(ignored, name)
		}
	}
	if ignored != nil {
		s.Warnings = append(s.Warnings, fmt.Sprintf("These hints were ignored: %.1000s. Use headers such as `strict_mode` and `group_commit`.", strings.Join(ignored, ", ")))
	}
	if zone != "" && s.Location == nil {
		return setZone(s, "time_zone", zone)
	}
	return nil
}

// statementMapping maps each expression of the statement to its column.
func (s *Settings) statementMapping(ctx context.Context, t *meta.Table, o load.MappingOptions, b *body) (*load.Mapping, error) {
	st := s.statement
	columns := st.Columns
	if columns == nil {
		for i := range t.Visible() {
			columns = append(columns, t.Columns[i].Name)
		}
	}
	for _, name := range columns {
		if t.ColumnByName(name) < 0 {
			return nil, doriserr.New(doriserr.UnknownColumn, "Unknown column '%s' in table %s", name, t.Name)
		}
	}
	o.Origin, o.Filter = "Header sql", st.Where
	if st.Star {
		o.Columns = columns
		return load.NewMapping(t, o)
	}
	if len(columns) != len(st.Items) {
		return nil, doriserr.New(doriserr.Analysis, "insert into cols should be corresponding to the query output: %d columns, %d expressions", len(columns), len(st.Items))
	}
	var err error
	if o.Columns, err = s.statementSources(ctx, b); err != nil {
		return nil, err
	}
	o.Explicit = true
	for i, name := range columns {
		o.Derived = append(o.Derived, load.Derived{Column: name, Expr: st.Items[i]})
	}
	return load.NewMapping(t, o)
}

// statementSources returns the names that the statement may use for fields: c1, c2, … for CSV, the names in the file's
// first line, the last keys of jsonpaths, or the keys of JSON objects.
func (s *Settings) statementSources(ctx context.Context, b *body) ([]string, error) {
	switch {
	case s.namesLines > 0:
		names, err := b.peekNames(ctx, s)
		return names, cmp.Or(err, checkDistinct(names))
	case !s.JSON:
		n := 1
		for _, name := range s.statement.Names {
			if digits, ok := strings.CutPrefix(strings.ToLower(name), "c"); ok {
				if i, err := strconv.Atoi(digits); err == nil && i <= maxSources {
					n = max(n, i)
				}
			}
		}
		names := make([]string, n)
		for i := range names {
			names[i] = fmt.Sprintf("c%d", i+1)
		}
		return names, nil
	case s.JSONForm.Paths != nil:
		return pathNames(s.statement.Properties["jsonpaths"])
	case len(s.statement.Names) == 0:
		return []string{"c1"}, nil // constants alone: no key is used
	}
	return s.statement.Names, nil
}

// maxSources is how many fields a row may have.
const maxSources = 10_000

// pathNames returns the last key of each path in a list that has been checked.
func pathNames(list string) ([]string, error) {
	var names []string
	for p := range strings.SplitSeq(strings.Trim(strings.TrimSpace(list), "[]"), ",") {
		p = strings.Trim(strings.TrimSpace(p), `"`)
		name := p[strings.LastIndexByte(p, '.')+1:]
		if name == "" || strings.ContainsAny(name, "$[]\"'\\") {
			return nil, unsupported("a path of jsonpaths that does not end with a plain key is not supported by _http_stream: %s", p)
		}
		names = append(names, name)
	}
	return names, nil
}

// applyVariables gives the statement of an HTTP stream the variables of any INSERT. Headers override the statement's
// hints, and hints override the global variables.
func (s *Settings) applyVariables(header textproto.MIMEHeader, plan *write.Plan) error {
	partial, newKeys := plan.PartialInserts, plan.NewKeys
	hints := statementHints(header.Get("sql"))
	for _, hint := range hints {
		switch strings.ToLower(hint.Name) {
		case insert.PartialVariable:
			partial = hint.Value
		case write.NewKeysVariable:
			newKeys = hint.Value
		}
	}
	stated := cmp.Or(header.Get("partial_columns"), header.Get("unique_key_update_mode")) != ""
	switch {
	case stated, s.Partial, s.statement.Columns == nil:
	case !insert.DeclinesPartial(partial):
		s.Partial = true
	default:
		s.onOmission = insert.RefuseMisnamedPartial(hints)
	}
	if header.Get("strict_mode") == "" { // an INSERT is strict about values, not about new keys
		newKeys = cmp.Or(newKeys, "APPEND")
	}
	if s.newKeyBehavior == "" && newKeys != "" {
		return setNewKeyBehavior(s, write.NewKeysVariable, newKeys)
	}
	return nil
}
