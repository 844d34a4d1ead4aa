package streamload

import (
	"net/textproto"
	"net/url"
	"slices"
	"strings"

	"dorisgo/sql/insert"
)

// otherNames maps the names that StarRocks and common tools use to the names of Stream Load's headers.
var otherNames = map[string]string{
	"row_delimiter": "line_delimiter", "skip_header": "skip_lines", "compression": "compress_type", "merge_condition": "function_column.sequence_col",
	"separator": "column_separator", "delimiter": "column_separator", "field_delimiter": "column_separator", "column_delimiter": "column_separator",
	"quote": "enclose", "header": "format", "strict": "strict_mode",
	"update_mode": "unique_key_update_mode", "unique_key_partial_mode": "unique_key_update_mode",
}

// usualHeaders are the headers that most clients send, by their canonical names.
var usualHeaders = []string{"Accept", "Accept-Encoding", "Authorization", "Connection", "Content-Length", "Content-Type", "Expect", "User-Agent"}

// checkNames refuses a setting that the load would ignore because it is misspelled, repeated or in the URL.
// Other unknown headers pass, since most have nothing to do with a load.
func checkNames(header textproto.MIMEHeader, query url.Values) error {
	for key, values := range header {
		if r := rulesByKey[key]; r != nil && slices.ContainsFunc(values, func(v string) bool { return v != values[0] }) {
			return invalid("header %s is given twice, with different values: send only one", r.name)
		}
		if meant := meantBy(header, key); meant != "" && !(insert.SuggestsPartial(meant) && insert.DeclinesPartial(header.Get(key))) {
			return invalid("header %s is unknown, and would have no effect: use %s, or leave it out", strings.ToLower(key), meant)
		}
	}
	for name := range query {
		if r := rulesByKey[textproto.CanonicalMIMEHeaderKey(name)]; r != nil && header.Get(r.name) == "" {
			return invalid("the parameter %s of the URL would have no effect: send it as a header", r.name)
		}
	}
	return nil
}

// meantBy returns the known header that the sender of an unknown header seems to mean and has not sent, or "".
func meantBy(header textproto.MIMEHeader, key string) string {
	if slices.Contains(usualHeaders, key) || rulesByKey[key] != nil {
		return ""
	}
	if meant := meantHeader(strings.ReplaceAll(strings.ToLower(key), "-", "_")); header.Get(meant) == "" {
		return meant
	}
	return ""
}

func meantHeader(name string) string {
	for _, r := range headerRules {
		if oneTypoApart(name, r.name) {
			return r.name
		}
	}
	if otherNames[name] == "" && insert.SuggestsPartial(name) {
		return "partial_columns"
	}
	return otherNames[name]
}

// oneTypoApart reports whether two names are equal but for one letter that is missing, wrong,
// or exchanged with the next.
func oneTypoApart(a, b string) bool {
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return max(len(a), len(b)) <= 1 || len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
}
