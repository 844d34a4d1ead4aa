package translate

import (
	"cmp"
	"strconv"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
	"dorisgo/sql/logical"
	"dorisgo/sql/syntax"
)

// maxCalls bounds the table functions of a statement.
const maxCalls = 64

// fileCall is the call of a table function. A statement that is translated twice looks at its files once.
func (b *binder) fileCall(f *syntax.TableFunc) *logical.FileCall {
	if b.calls == nil {
		b.calls = map[*syntax.TableFunc]*logical.FileCall{}
	}
	if b.calls[f] == nil {
		b.calls[f] = &logical.FileCall{Function: f.Name, Properties: f.Properties}
	}
	if len(b.calls) > maxCalls {
		panic(refusal(doriserr.Analysis, "the query has more than %d table functions: use a pattern for many files", maxCalls))
	}
	return b.calls[f]
}

// files adds the relation of a table function. It is never spread over backends.
func (b *binder) files(f *syntax.TableFunc, sc *scope) *expr.Node {
	call := b.fileCall(f)
	switch {
	case f.Name == numbersFunction:
		return b.numbers(f, sc)
	case f.Name != "s3" && f.Name != "local":
		panic(unsupported("table function %s()", f.Name))
	case b.env.Files == nil:
		panic(unsupported("%s() in this statement", f.Name))
	case call.Table == nil:
		check(b.env.Files(call))
	}
	src, from := b.tree.Scan(&logical.TableRef{Table: call.Table, Files: call})
	src.Alias = cmp.Or(f.Alias, f.Name)
	return must(from, sc.Add(src))
}

// numbersFunction is the table function that reads no files: the engine makes its rows.
const numbersFunction = "numbers"

// numbers adds numbers("number" = "n"): the column number counts n rows from 0, or has the
// value of const_value in each.
func (b *binder) numbers(call *syntax.TableFunc, sc *scope) *expr.Node {
	rows, column := int64(-1), expr.Raw("range")
	for key, text := range call.Properties {
		n, err := strconv.ParseInt(text, 10, 64)
		switch {
		case key != "number" && key != "const_value":
			panic(refusal(doriserr.BadProperty, "numbers() takes the properties number and const_value, not %q", key))
		case err != nil:
			panic(refusal(doriserr.BadProperty, "the %s of numbers() must be a BIGINT, not %q", key, text))
		case key == "number":
			rows = n
		default:
			column = expr.SQL("CAST($1 AS BIGINT)", expr.Quote(strconv.FormatInt(n, 10)))
		}
	}
	if rows < 0 {
		panic(refusal(doriserr.BadProperty, `numbers() needs a number of rows, 0 or more: numbers("number" = "10")`))
	}
	src := &logical.Source{Alias: cmp.Or(call.Alias, call.Name), Ident: expr.Ident(b.tree.NewName("__d")), Columns: []*logical.Column{{Name: "number", Ident: expr.Ident("c0"), Type: function.BigType}}}
	return must(expr.SQL("(SELECT $1 AS c0 FROM range($2)) AS $3", column, rows, src.Ident), sc.Add(src))
}
