package exec

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dorisgo/doriserr"
	"dorisgo/fe/session"
	"dorisgo/meta"
	"dorisgo/meta/priv"
	"dorisgo/sql/ddl"
	"dorisgo/sql/syntax"
	"dorisgo/sql/token"
)

// checkModes refuses a change that relies on ANSI_QUOTES, which has no effect. Read without it, WHERE "name" <> 'x' would match
// every row. A mode such as ORACLE may be set for its other flags, so there a text stays a string unless it could be a name.
// target is a table that sql need not name, or nil.
func (tl *translator) checkModes(sql []byte, target *meta.Table) error {
	if !tl.vars.HasMode(session.ANSIQuotes) || !bytes.ContainsRune(sql, '"') {
		return nil
	}
	explicit := strings.Contains(tl.vars.Text("sql_mode"), "ANSI")
	names := sync.OnceValue(func() map[string]bool { return tl.columnNames(sql, target) })
	l := token.Lexer{Src: sql, NoBackslash: tl.vars.NoBackslashEscapes()}
	for t := l.Next(); t.Kind != token.EOF; t = l.Next() {
		if sql[t.Pos] != '"' {
			continue
		}
		if explicit || names()[strings.ToLower(strings.Trim(string(sql[t.Pos:t.End]), `"`))] || comparesWithConstant(l) {
			return doriserr.New(doriserr.Unsupported, "sql_mode ANSI_QUOTES is not supported: put names in backticks")
		}
		tl.user.WarnOnce(`sql_mode ANSI_QUOTES has no effect: "x" is a string, so put texts in single quotes`)
	}
	return nil
}

// comparesWithConstant reports whether the next tokens compare what came before with a constant, as in "nmae" <> 'x'.
// Nobody does that with a text, so it is a misspelled name.
func comparesWithConstant(l token.Lexer) bool {
	for k, compares := l.Next(), false; ; k = l.Next() {
		switch {
		case k.IsWord(l.Src, "IS"):
			return true
		case k.IsWord(l.Src, "NOT"), k.IsWord(l.Src, "IN"), k.IsWord(l.Src, "LIKE"), k.IsWord(l.Src, "BETWEEN"),
			k.Kind == token.Punct && strings.IndexByte("<=>!", l.Src[k.Pos]) >= 0:
			compares = true
		case compares && (k.Is(l.Src, '(') || k.Is(l.Src, '-')):
		default:
			return compares && (k.Kind == token.String || k.Kind == token.Integer || k.Kind == token.Number)
		}
	}
}

// columnNames returns, in lower case, the possible aliases of a statement and the columns of the tables that it may name and read.
func (tl *translator) columnNames(sql []byte, target *meta.Table) map[string]bool {
	names, tables := map[string]bool{}, map[*meta.Table]bool{target: true}
	l := token.Lexer{Src: sql, NoBackslash: tl.vars.NoBackslashEscapes()}
	db, before := tl.vars.DB, token.Token{}
	for k := l.Next(); k.Kind != token.EOF; before, k = k, l.Next() {
		if k.Kind == token.String || k.Kind == token.Unterminated || k.Is(sql, '.') {
			continue
		}
		name := token.Name(sql[k.Pos:k.End])
		next := l.Peek()
		endsItem := next.Is(sql, ',') || next.Is(sql, ')') || next.IsWord(sql, "FROM") && !k.IsWord(sql, "DELETE")
		if before.IsWord(sql, "AS") || endsItem && (k.Kind == token.Word || k.Kind == token.Quoted) {
			names[strings.ToLower(name)] = true
		}
		if t, _ := tl.srv.Catalog.Table(db, name); t != nil && tl.user.Rights().Allow(priv.Select, meta.Scope{DB: db, Table: name}) {
			tables[t] = true
		}
		db = tl.vars.DB
		if next.Is(sql, '.') {
			db = name
		}
	}
	delete(tables, nil)
	for t := range tables {
		for _, c := range t.Columns {
			names[strings.ToLower(c.Name)] = true
		}
	}
	return names
}

// warnOfDivision warns a write that relies on ERROR_FOR_DIVISION_BY_ZERO: it has a divisor that may be 0.
func (tl *translator) warnOfDivision(sql []byte) {
	if !tl.vars.HasMode(session.ErrorForDivisionByZero) {
		return
	}
	l := token.Lexer{Src: sql, NoBackslash: tl.vars.NoBackslashEscapes()}
	for t := l.Next(); t.Kind != token.EOF; t = l.Next() {
		if !t.Is(sql, '/') && !t.Is(sql, '%') && !t.IsWord(sql, "DIV") && !t.IsWord(sql, "MOD") {
			continue
		}
		divisor := l.Peek()
		if n, err := strconv.ParseFloat(string(sql[divisor.Pos:divisor.End]), 64); err != nil || n == 0 {
			tl.user.WarnOnce("sql_mode ERROR_FOR_DIVISION_BY_ZERO has no effect: a division by zero gives NULL")
			return
		}
	}
}

// namesKey reports whether a condition mentions a column of a table's key or indexes.
func namesKey(t *meta.Table, where syntax.Expr) bool {
	var keys []string
	for _, i := range t.KeyColumns() {
		keys = append(keys, t.Columns[i].Name)
	}
	for _, x := range t.Indexes {
		keys = append(keys, x.Columns...)
	}
	return syntax.Contains(where, func(c *syntax.Column) bool {
		return slices.ContainsFunc(keys, func(key string) bool { return strings.EqualFold(key, c.Name) })
	})
}

// warnUnobeyed warns if an item of SET has given a variable a value that is not obeyed.
func (s *Session) warnUnobeyed(st *ddl.Set, item ddl.SetItem) {
	v, err := session.Lookup(item.Name)
	if err != nil || item.Scope == ddl.UserScope || s.isAuthorsCharset(st) || isDriversCollation(st, item) {
		return
	}
	get := s.vars.Get
	if v.Scope == session.GlobalOnly {
		get = s.srv.Catalog.Globals().Get
	}
	val, _ := get(v.Name) // it exists
	for _, text := range append(v.Warnings(val), s.vars.AboveLimit(v)...) {
		s.user.WarnOnce(text)
	}
}

// isDriversCollation reports whether an item is the COLLATE of SET NAMES, which drivers send unasked.
// In MySQL too it does not change how columns are compared.
func isDriversCollation(st *ddl.Set, item ddl.SetItem) bool {
	return item.Name == "collation_connection" && slices.ContainsFunc(st.Items, func(it ddl.SetItem) bool { return it.Name == "character_set_client" })
}
