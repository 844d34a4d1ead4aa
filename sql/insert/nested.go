package insert

import (
	"strings"

	"dorisgo/block"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// nested reads a value that is not a plain literal for an ARRAY, MAP or STRUCT column.
// Brackets, braces and the functions that make such values count as literals if they hold
// nothing else, so that their statement can join a group.
func (d *Decoder) nested(c *block.Column) error {
	r := nestedReader{d: d, lex: token.Lexer{Src: d.src, Pos: d.pos, NoBackslash: d.NoBackslashEscapes}, out: d.scratch[:0]}
	start := d.place()
	ok := r.value(0) && (r.out[0] == '[' || r.out[0] == '{') && d.ends(r.lex.Pos)
	if d.scratch = r.out; ok {
		d.pos = r.lex.Pos
		return d.typed(c, r.out)
	}
	d.back(start)
	return d.evaluate(c)
}

// typed appends the text of a nested value of SQL, whose fields may have other names than
// the column's.
func (d *Decoder) typed(c *block.Column, text []byte) error {
	opts := d.target.opts
	opts.ByPosition = true
	return d.appendText(c, text, &opts)
}

// nestedReader turns SQL into a text that package value reads.
type nestedReader struct {
	d   *Decoder
	lex token.Lexer
	out []byte
}

// constructor is a way to write a nested value.
type constructor struct {
	// brackets enclose its text; end ends its SQL.
	brackets string
	end      byte
	// paired says that every second comma stands between a key and its value.
	paired bool
}

var constructors = map[string]constructor{
	"[": {"[]", ']', false}, "{": {"{}", '}', false},
	"ARRAY": {"[]", ')', false}, "STRUCT": {"{}", ')', false}, "MAP": {"{}", ')', true}, "NAMED_STRUCT": {"{}", ')', true},
}

// value reports false for anything but literals, parameters and constructors of them.
func (r *nestedReader) value(depth int) bool {
	src, t := r.lex.Src, r.lex.Next()
	text := src[t.Pos:t.End]
	switch {
	case t.Kind == token.String:
		r.out = value.AppendQuoted(r.out, token.Unquote(nil, text, r.lex.NoBackslash))
	case t.IsNumber():
		r.out = appendPlain(r.out, text, false)
	case t.Is(src, '-') && r.lex.Peek().IsNumber():
		t = r.lex.Next()
		r.out = appendPlain(r.out, src[t.Pos:t.End], true)
	case t.IsWord(src, "NULL"):
		r.out = append(r.out, "null"...)
	case t.IsWord(src, "TRUE"):
		r.out = append(r.out, '1')
	case t.IsWord(src, "FALSE"):
		r.out = append(r.out, '0')
	case t.Kind == token.Param && r.d.params != nil:
		typ, b, ok := r.d.params.Next()
		switch {
		case !ok:
			return false
		case typ.Type == typeNull:
			r.out = append(r.out, "null"...)
		case typ.Type == typeFloat, typ.Type == typeDouble:
			r.out = AppendParam(r.out, typ, b)
		default:
			r.out = value.AppendQuoted(r.out, AppendParam(nil, typ, b))
		}
	default:
		c, ok := constructors[strings.ToUpper(string(text))]
		return ok && depth < value.MaxNesting && (c.end != ')' || r.lex.Next().Is(src, '(')) && r.members(c, depth+1)
	}
	return true
}

// members reads what follows the start of a constructor.
func (r *nestedReader) members(c constructor, depth int) bool {
	src := r.lex.Src
	r.out = append(r.out, c.brackets[0])
	if r.lex.Peek().Is(src, c.end) {
		r.lex.Next()
		r.out = append(r.out, c.brackets[1])
		return true
	}
	for key := true; r.value(depth); {
		switch t := r.lex.Next(); {
		case key && c.paired && t.Is(src, ','), key && c.end == '}' && t.Is(src, ':'):
			r.out, key = append(r.out, ':'), false
		case t.Is(src, ','):
			r.out, key = append(r.out, ','), true
		default:
			r.out = append(r.out, c.brackets[1])
			return t.Is(src, c.end) && !(key && c.paired)
		}
	}
	return false
}
