package translate

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"vitess.io/vitess/go/vt/sqlparser"

	"dorisgo/doriserr"
	"dorisgo/meta"
	"dorisgo/sql/token"
)

// FileCall is a call of the table function local() or s3().
type FileCall struct {
	// Function and the keys of Properties are in lower case. The values include secrets.
	Function   string
	Properties map[string]string
	// Limit is how many rows are enough for the statement, 0 if it needs all.
	Limit int64

	// Env.Files sets the rest: the columns, the backend that has the files (0 for any), and
	// the time zone in which they are read.
	Table    *meta.Table
	Backend  int64
	TimeZone string
}

const (
	// fileMark starts the name that stands for a call, so the parser never sees its secrets.
	fileMark = "__files_"
	maxCalls = 64
)

// fileCalls takes the table functions out of a statement.
func (t *translator) fileCalls(sql string, toks []tok) (string, []tok, error) {
	r, src := &rewriter{}, []byte(nil)
	for i, done := 1, 0; i+3 < len(toks); i++ {
		k := toks[i]
		if toks[i+1].text != "(" || k.start < done || !k.is("S3") && !k.is("LOCAL") && !k.is(numbersFunction) {
			continue
		}
		if !toks[i-1].is("FROM") && !toks[i-1].is("JOIN") && toks[i+3].text != "=" {
			continue // as in WITH s3 (a, b)
		}
		if len(t.calls) == maxCalls {
			return "", nil, doriserr.New(doriserr.Analysis, "the query has more than %d table functions: use a pattern for many files", maxCalls)
		}
		if src == nil {
			src = []byte(sql)
		}
		l := &token.Lexer{Src: src, Pos: k.end}
		props, err := properties(l)
		if err != nil {
			return "", nil, err
		}
		r.replace(k.start, l.Pos, fileMark+strconv.Itoa(len(t.calls))+" ")
		t.calls, done = append(t.calls, &FileCall{Function: strings.ToLower(k.text), Properties: props}), l.Pos
	}
	if r.edits == nil {
		return sql, toks, nil
	}
	sql = r.apply(sql)
	return sql, lex(sql), nil
}

// fileCall is the call that a table's name stands for, or nil.
func (t *translator) fileCall(n sqlparser.TableName) *FileCall {
	digits, ok := strings.CutPrefix(n.Name.String(), fileMark)
	if i, err := strconv.Atoi(digits); ok && err == nil && i >= 0 && i < len(t.calls) && n.Qualifier.IsEmpty() {
		return t.calls[i]
	}
	return nil
}

// files adds the relation of a table function. It is never spread over backends.
func (t *translator) files(call *FileCall, a *sqlparser.AliasedTableExpr, sc *scope) (string, error) {
	switch {
	case a.Partitions != nil:
		return "", unsupported("PARTITION after %s()", call.Function)
	case call.Function == numbersFunction:
		return t.numbers(call, a, sc)
	case t.env.Files == nil:
		return "", unsupported("%s() in this statement", call.Function)
	case call.Table == nil:
		if err := t.env.Files(call); err != nil {
			return "", err
		}
	}
	ref := &tableRef{TableRef: TableRef{Name: "__t" + strconv.Itoa(len(t.tables)), Table: call.Table, Files: call}, used: map[int]bool{}}
	t.tables = append(t.tables, ref)
	src := &source{alias: a.As.String(), sql: quoteName(ref.Name)}
	if src.alias == "" {
		src.alias = call.Function
	}
	for i, c := range call.Table.Columns {
		src.cols = append(src.cols, &sourceColumn{name: c.Name, sql: quoteName(c.Name), typ: c.Type, ref: ref, index: i})
	}
	return src.sql, sc.add(src)
}

// limitFiles notes the LIMIT of a statement that only looks at the first rows of some files.
func (t *translator) limitFiles(q *query) {
	if len(t.tables) != 1 || t.tables[0].Files == nil || len(q.tables) != 1 || len(q.sources) != 1 || q.children != nil ||
		q.grouped || q.windows != nil || q.distinct || len(q.where)+len(q.order) > 0 || q.having+q.qualify != "" || q.offset != "" {
		return
	}
	if n, err := strconv.ParseInt(q.limit, 10, 64); err == nil {
		t.tables[0].Files.Limit = max(n, 1)
	}
}

// Outfile is the clause INTO OUTFILE. Format and the keys of Properties are in lower case.
type Outfile struct {
	URI, Format string
	Properties  map[string]string
}

// CutOutfile splits a statement into its query and the INTO OUTFILE at its end, which is nil
// if there is none.
func CutOutfile(sql []byte) ([]byte, *Outfile, error) {
	l := &token.Lexer{Src: sql}
	into := l.Next()
	for ; !into.IsWord(sql, "INTO") || !l.Peek().IsWord(sql, "OUTFILE"); into = l.Next() {
		if into.Kind == token.EOF {
			return sql, nil, nil
		}
	}
	if !utf8.Valid(sql) {
		return nil, nil, doriserr.New(doriserr.Parse, "the statement is not valid UTF-8")
	}
	l.Next()
	uri, err := nextText(l, "a path in quotes", token.String)
	if err != nil {
		return nil, nil, err
	}
	out := &Outfile{URI: uri, Format: "csv"}
	if l.Peek().IsWord(sql, "FORMAT") {
		l.Next()
		if k := l.Next(); !k.IsWord(sql, "AS") {
			return nil, nil, mismatch(l, k, "AS")
		}
		if out.Format, err = nextText(l, "a format", token.Word, token.String); err != nil {
			return nil, nil, err
		}
		out.Format = strings.ToLower(out.Format)
	}
	if l.Peek().IsWord(sql, "PROPERTIES") {
		l.Next()
		if out.Properties, err = properties(l); err != nil {
			return nil, nil, err
		}
	}
	if !token.OnlyBlank(sql[l.Pos:]) {
		return nil, nil, mismatch(l, l.Next(), "the end of the statement after INTO OUTFILE 'path' [FORMAT AS format] [PROPERTIES (...)]")
	}
	return sql[:into.Pos], out, nil
}

// properties reads ("key" = "value", ...).
func properties(l *token.Lexer) (map[string]string, error) {
	if k := l.Next(); !k.Is(l.Src, '(') {
		return nil, mismatch(l, k, "'('")
	}
	out := map[string]string{}
	for !l.Peek().Is(l.Src, ')') {
		key, err := nextText(l, "a property", token.String, token.Word)
		if err != nil {
			return nil, err
		}
		if k := l.Next(); !k.Is(l.Src, '=') {
			return nil, mismatch(l, k, "'='")
		}
		key = strings.ToLower(key)
		if _, twice := out[key]; twice {
			return nil, doriserr.New(doriserr.BadProperty, "property %q is given twice", key)
		}
		if out[key], err = nextText(l, "a value", token.String, token.Word, token.Integer); err != nil {
			return nil, err
		}
		if k := l.Peek(); !k.Is(l.Src, ')') && !l.Next().Is(l.Src, ',') {
			return nil, mismatch(l, k, "',' or ')'")
		}
	}
	l.Next()
	return out, nil
}

func nextText(l *token.Lexer, what string, kinds ...token.Kind) (string, error) {
	switch k := l.Next(); {
	case !slices.Contains(kinds, k.Kind):
		return "", mismatch(l, k, what)
	case k.Kind == token.String:
		return string(token.Unquote(nil, l.Src[k.Pos:k.End], false)), nil
	default:
		return string(l.Src[k.Pos:k.End]), nil
	}
}

// mismatch does not quote the token: after a mistake, any token may be a secret.
func mismatch(l *token.Lexer, k token.Token, expecting string) error {
	line, col := token.LineColumn(l.Src, k.Pos)
	return doriserr.New(doriserr.Parse, "mismatched input, expecting %s(line %d, pos %d)", expecting, line, col)
}
