package syntax

import (
	"strconv"
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/token"
	"dorisgo/value"
)

// cast reads what follows CAST or TRY_CAST.
func (p *parser) cast(start int, try bool) Expr {
	p.expect("(")
	c := &Cast{X: p.expr(), Try: try}
	p.expect("AS")
	if c.Type = p.castType(c, false); p.is("ARRAY") {
		p.unsupported("CAST to an array")
	}
	p.expect(")")
	c.Span = p.span(start)
	return c
}

// convert reads what follows CONVERT.
func (p *parser) convert(start int) Expr {
	p.expect("(")
	x := p.expr()
	if p.accept("USING") {
		at := p.tok.Pos
		name := p.charset()
		charset := &Literal{p.span(at), String, name}
		p.expect(")")
		return &Call{Span: p.span(start), Name: "convert", Args: []Expr{x, charset}}
	}
	p.expect(",")
	c := &Cast{X: x}
	c.Type = p.castType(c, true)
	p.expect(")")
	c.Span = p.span(start)
	return c
}

// dorisTypes are the types of a CAST that package value knows by their names.
var dorisTypes = setOf(`BOOLEAN BOOL TINYINT SMALLINT INT INTEGER BIGINT LARGEINT FLOAT DOUBLE DECIMAL DECIMALV3
	STRING TEXT VARCHAR DATE DATEV2 DATETIME DATETIMEV2 TIMESTAMPTZ TIME TIMEV2 JSON JSONB VARIANT BITMAP HLL`)

// InstantOf casts an expression to TIMESTAMPTZ(6).
func InstantOf(e Expr) Expr {
	return &Cast{Span: *e.Source(), X: e, Type: value.Type{Kind: value.DateTime, Precision: value.WithZone, Scale: value.MaxDateTimeScale}}
}

// documentArrays are types that only a CAST has, and no column. The elements of all are VARIANTs.
var documentArrays = setOf(`ARRAY<VARIANT> ARRAY<JSON> ARRAY<JSONB>`)

// castType reads the type of a CAST, or of MySQL's CONVERT.
func (p *parser) castType(c *Cast, convert bool) value.Type {
	switch {
	case p.isAny("ARRAY", "MAP", "STRUCT") && p.peek().Is(p.lex.Src, '<'):
		text := p.nestedType()
		if lookup(documentArrays, strings.ReplaceAll(text, " ", "")) {
			return value.Type{Kind: value.Array, Of: value.Type{Kind: value.Variant}.String()}
		}
		return p.checked(value.ParseNestedType(text))
	case p.accept("SIGNED"):
		p.accept("INTEGER")
		return value.Type{Kind: value.BigInt}
	case p.accept("UNSIGNED"):
		p.accept("INTEGER")
		return value.Type{Kind: value.LargeInt}
	case p.accept("REAL"):
		return value.Type{Kind: value.Double}
	case p.accept("BINARY"):
		if p.is("(") {
			p.unsupported("CAST to BINARY")
		}
		return value.Type{Kind: value.String}
	case p.acceptAny("CHAR", "NCHAR"):
		return p.charType(c)
	case !lookup(dorisTypes, p.word()):
		p.refuseMissingType()
		p.wrong("a type")
	}
	name := strings.ToLower(p.next())
	var params []int
	for more := p.accept("("); more && !p.accept(")"); {
		if !p.accept(",") { // stored views may have too many commas, or too few
			params = append(params, p.typeParam())
		}
	}
	if convert && name == "decimal" && params == nil {
		params = []int{10}
	} else if convert && name == "float" {
		params = nil
	}
	return p.checked(value.ParseType(name, params...))
}

func (p *parser) checked(typ value.Type, err error) value.Type {
	if err != nil {
		p.fail(doriserr.Analysis, "%s", err.Error())
	}
	return typ
}

func (p *parser) typeParam() int {
	n, err := strconv.Atoi(p.word())
	if err != nil {
		p.wrong("integer")
	}
	p.next()
	return n
}

// charType reads what follows CHAR.
func (p *parser) charType(c *Cast) value.Type {
	typ := value.Type{Kind: value.String}
	if p.accept("(") {
		typ = value.Type{Kind: value.VarChar, Length: uint32(p.typeParam())}
		p.expect(")")
	}
	if p.accept("CHARSET") || p.accept("CHARACTER", "SET") {
		c.Charset = p.charset()
	}
	for p.acceptAny("ASCII", "UNICODE", "BINARY") {
	}
	return typ
}

// charset reads the name of a character set or a collation.
func (p *parser) charset() string {
	if p.is("BINARY") {
		return p.next()
	}
	return p.nameOrString()
}

// nestedType returns the text of a type with angle brackets, without comments.
func (p *parser) nestedType() string {
	words := []string{p.next()}
	for depth := 0; p.tok.Kind != token.EOF && (depth > 0 || len(words) == 1); {
		if p.tok.Kind == token.Punct {
			depth += strings.Count(p.word(), "<") - strings.Count(p.word(), ">")
		}
		words = append(words, p.next())
	}
	return strings.Join(words, " ")
}
