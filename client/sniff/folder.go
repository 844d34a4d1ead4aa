package sniff

import (
	"context"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"dorisgo/client/streamload"
	"dorisgo/load"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// folder is a part of a path such as day=2025-10-01. Spark, Hive and pandas keep the columns by which they split rows only there.
type folder struct{ name, text string }

func (x folder) isNull() bool { return x.text == "" || x.text == "__HIVE_DEFAULT_PARTITION__" }

// foldersOf are those of a file's path. Of two with one name the inner one counts.
func foldersOf(path string) (folders []folder) {
	unescaped := func(s string) string {
		if text, err := url.PathUnescape(s); err == nil {
			return text
		}
		return s
	}
	for part := range strings.SplitSeq(filepath.Dir(path), string(filepath.Separator)) {
		if name, text, ok := strings.Cut(part, "="); ok && name != "" {
			x := folder{unescaped(name), unescaped(text)}
			folders = append(slices.DeleteFunc(folders, func(outer folder) bool { return strings.EqualFold(outer.name, x.name) }), x)
		}
	}
	return folders
}

// typeName is the type for a new column, "" for NULL.
func (x folder) typeName() string {
	n, err := strconv.ParseInt(x.text, 10, 64)
	switch {
	case x.isNull():
		return ""
	case err == nil && strconv.FormatInt(n, 10) == x.text:
		return "BIGINT"
	case !isISO(x.text) || !mayBeDate(x.text) || !moment.takes(x.text):
		return "STRING"
	case value.NamesZone([]byte(x.text)):
		return dateTime + withLocalZone
	case strings.ContainsAny(x.text, " T"):
		return dateTime
	}
	return "DATE"
}

// lineEnds are escaped, since a header cannot have them.
var lineEnds = strings.NewReplacer("\n", `\n`, "\r", `\r`)

// literal is the value in SQL.
func (x folder) literal() string {
	if x.isNull() {
		return "NULL"
	}
	return lineEnds.Replace(string(token.AppendString(nil, []byte(x.text), false)))
}

// without is the table of a file that lacks the fields of some folders.
func (t *table) without(folders []folder) *table {
	rest := *t
	rest.sources = slices.DeleteFunc(slices.Clone(t.sources), func(c column) bool {
		return slices.ContainsFunc(folders, func(x folder) bool { return strings.EqualFold(x.name, c.name) })
	})
	return &rest
}

// layInFolders is lay for a file that may have no header, and fields for all columns but those of its folders.
func (f *File) layInFolders(ctx context.Context, t *table) (text, error) {
	laid, err := f.lay(ctx, t)
	rest := t.without(t.folders)
	if t.named || len(rest.sources) == len(t.sources) || len(rest.sources) == 0 || err == nil && laid.plan().flaw == "" {
		return laid, err
	}
	narrow, narrowErr := f.lay(ctx, rest)
	if s, ok := narrow.(*sheet); narrowErr != nil || ok && s.width != len(rest.sources) {
		return laid, err
	}
	if p := narrow.plan(); !p.byKeys && p.headers["columns"] == f.o.Headers["columns"] {
		for _, c := range slices.Backward(rest.sources) {
			p.headers["columns"] = strings.TrimSuffix(Quoted(c.name)+","+p.headers["columns"], ",")
		}
	}
	return narrow, nil
}

// addFolders makes constants of the folders, unless the file has such a field or the header columns such an entry. fields are
// the file's own names.
func (p *Plan) addFolders(columns []streamload.Column, fields []string) {
	given := p.Headers["columns"]
	_, derived, _ := load.ParseColumns(given) // the load reports a wrong one
	for _, x := range foldersOf(p.file.source.Name) {
		same := func(name string) bool { return strings.EqualFold(name, x.name) }
		switch i := indexOf(columns, x.name); {
		case slices.ContainsFunc(fields, same), slices.ContainsFunc(derived, func(d load.Derived) bool { return same(d.Column) }):
		case i < 0 || p.Headers["jsonpaths"] != "" && given == "":
			p.Warnings = append(p.Warnings, "the folders "+x.name+"=… go to no column, so their values are left out")
		case !x.isNull() && !kindOf(columns[i].Type).takes(x.text):
			p.Warnings = append(p.Warnings, "column "+x.name+" cannot hold the value of the folder "+x.name+"="+x.text+", which is left out")
		default:
			p.Constants += "," + Quoted(x.name) + "=" + x.literal()
			p.Found += ", column " + x.name + " from its folder"
		}
	}
	if p.Constants != "" {
		p.Headers["columns"] = strings.TrimPrefix(given+p.Constants, ",")
	}
}
