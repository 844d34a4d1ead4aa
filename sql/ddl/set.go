package ddl

import (
	"slices"
	"strings"

	"dorisgo/sql/token"
)

// Set is SET a = 1, @@global.b = 'x', @c = 3, NAMES utf8, ...
type Set struct{ Items []SetItem }

// Do is DO a, b, with the texts of the expressions.
type Do struct{ Exprs []string }

// SetScope says which variable a SetItem sets.
type SetScope uint8

// The scopes.
const (
	// SessionScope is that of a variable without a scope too.
	SessionScope SetScope = iota + 1
	GlobalScope
	// UserScope is a variable of the user: @name.
	UserScope
	// NextScope is that of SET TRANSACTION without a scope: the next transaction.
	NextScope
)

// SetItem is one assignment. NAMES, CHARACTER SET and TRANSACTION come as
// assignments of the system variables that they set.
type SetItem struct {
	Scope SetScope
	// Name is in lower case, except that of a user variable.
	Name  string
	Value Value
}

// ValueKind is the sort of a Value.
type ValueKind uint8

// The sorts of values.
const (
	// DefaultValue is the keyword DEFAULT.
	DefaultValue ValueKind = iota + 1
	NullValue
	StringValue
	// NumberValue has the number with its sign as Text.
	NumberValue
	// WordValue is a bare word such as ON, true or async_mode.
	WordValue
	// VariableValue is @@[scope.]name, its lower-case name in Text;
	// UserVariableValue is @name.
	VariableValue
	UserVariableValue
	// ExpressionValue is anything else, its text in Text.
	ExpressionValue
)

// Value is the right side of an assignment.
type Value struct {
	Kind ValueKind
	Text string
}

// set reads what follows SET.
func (p *parser) set() Statement {
	if p.Accept("PASSWORD") {
		return p.setPassword()
	}
	if word := p.keyword("DEFAULT", "LDAP_ADMIN_PASSWORD", "PROPERTY", "ROLE"); word == "PROPERTY" {
		return p.setProperty()
	} else if word != "" {
		p.unsupported("SET " + word)
	}
	// Dumps tell a server which transactions of their source it has. There are none here.
	return &Set{Items: slices.DeleteFunc(slices.Concat(eachOf(p, p.setItem)...), func(it SetItem) bool {
		return it.Scope == GlobalScope && (it.Name == "gtid_purged" || it.Name == "gtid_slave_pos")
	})}
}

// do reads what follows DO.
func (p *parser) do() Statement {
	d := &Do{}
	for more := true; more; more = p.AcceptSign(',') {
		start := p.Peek().Pos
		p.value()
		d.Exprs = append(d.Exprs, string(p.Src[start:p.Pos]))
	}
	return d
}

// setItem reads one assignment or one of the special forms.
func (p *parser) setItem() []SetItem {
	if p.Accept("TRANSACTION") {
		return p.transactionItems(NextScope)
	}
	scope := SessionScope
	switch p.keyword("GLOBAL", "SESSION", "LOCAL", "PERSIST") {
	case "GLOBAL", "PERSIST":
		scope = GlobalScope
	}
	switch {
	case p.Accept("TRANSACTION"):
		return p.transactionItems(scope)
	case p.keyword("NAMES") != "":
		return p.namesItems()
	case p.Accept("CHARACTER", "SET"), p.keyword("CHARSET") != "":
		p.AcceptSign('=')
		return sessionItems(p.charset(), "character_set_client", "character_set_results")
	}
	item := SetItem{Scope: scope}
	t := p.Next()
	switch t.Kind {
	case token.UserVar:
		item.Scope, item.Name = UserScope, token.Name(p.Text(t)[1:])
	case token.SysVar:
		item.Scope, item.Name = p.systemVariable(t)
	case token.Word, token.Quoted:
		item.Name = strings.ToLower(token.Name(p.Text(t)))
	default:
		p.Wrong(t, "variable")
	}
	p.AcceptSign(':')
	p.ExpectSign('=')
	item.Value = p.value()
	return []SetItem{item}
}

// keyword reads one of the words unless it is itself the variable, and tells which.
func (p *parser) keyword(words ...string) string {
	pos := p.Pos
	word := p.AcceptOne(words...)
	if p.IsSign('=') || p.IsSign(':') {
		p.Pos = pos
		return ""
	}
	return word
}

// systemVariable is the scope and name of @@[scope.]name.
func (p *parser) systemVariable(t token.Token) (SetScope, string) {
	name := strings.ToLower(token.Name(p.Text(t)[2:]))
	scope := SessionScope
	switch name {
	case "global", "persist":
		scope = GlobalScope
	case "session", "local":
	default:
		return scope, name
	}
	if !p.AcceptSign('.') {
		return SessionScope, name
	}
	return scope, strings.ToLower(p.Name())
}

// value reads the right side of an assignment.
func (p *parser) value() Value {
	start := p.Peek().Pos
	v := p.simpleValue()
	if v.Kind != ExpressionValue && (p.atEnd() || p.IsSign(',')) {
		return v
	}
	for !p.atEnd() && !p.IsSign(',') {
		if p.IsSign('(') {
			p.skipParens()
			continue
		}
		if t := p.Next(); t.Kind == token.Unterminated {
			p.Wrong(t, "expression")
		}
	}
	return Value{Kind: ExpressionValue, Text: string(p.Src[start:p.Pos])}
}

// simpleValue reads one token as a value, or nothing for an expression.
func (p *parser) simpleValue() Value {
	switch t := p.Peek(); {
	case p.atEnd(), t.Kind == token.Unterminated, p.IsSign(','), p.IsSign(')'):
		p.Wrong(t, "expression")
	case t.Kind == token.String:
		return Value{StringValue, p.Str()}
	case t.Kind == token.UserVar:
		return Value{UserVariableValue, token.Name(p.Text(p.Next())[1:])}
	case t.Kind == token.SysVar:
		_, name := p.systemVariable(p.Next())
		return Value{VariableValue, name}
	case p.Accept("DEFAULT"):
		return Value{Kind: DefaultValue}
	case p.Accept("NULL"):
		return Value{Kind: NullValue}
	case t.Kind == token.Word, t.Kind == token.Quoted:
		return Value{WordValue, p.Name()}
	}
	return p.signedNumber()
}

// signedNumber reads 1, -1 or +1.
func (p *parser) signedNumber() Value {
	start, sign := p.Pos, ""
	if p.AcceptSign('-') {
		sign = "-"
	} else {
		p.AcceptSign('+')
	}
	if t := p.Next(); t.IsNumber() {
		return Value{NumberValue, sign + string(p.Text(t))}
	}
	p.Pos = start
	return Value{Kind: ExpressionValue}
}

// namesItems reads what follows NAMES.
func (p *parser) namesItems() []SetItem {
	items := sessionItems(p.charset(), "character_set_client", "character_set_connection", "character_set_results")
	collate := Value{Kind: DefaultValue}
	if p.Accept("COLLATE") {
		collate = p.charset()
	}
	return append(items, SetItem{SessionScope, "collation_connection", collate})
}

// sessionItems gives several variables of the session one value.
func sessionItems(v Value, names ...string) (items []SetItem) {
	for _, name := range names {
		items = append(items, SetItem{SessionScope, name, v})
	}
	return items
}

func (p *parser) charset() Value {
	if p.Accept("DEFAULT") {
		return Value{Kind: DefaultValue}
	}
	return Value{StringValue, p.nameOrString()}
}

// transactionItems reads what follows TRANSACTION: isolation level and access
// mode, in any order.
func (p *parser) transactionItems(scope SetScope) []SetItem {
	return eachOf(p, func() SetItem { return p.characteristic(scope) })
}

func (p *parser) characteristic(scope SetScope) SetItem {
	switch {
	case p.Accept("ISOLATION", "LEVEL"):
		level := p.expectOne("{'READ', 'REPEATABLE', 'SERIALIZABLE'}", "READ COMMITTED", "READ UNCOMMITTED", "REPEATABLE READ", "SERIALIZABLE")
		return SetItem{scope, "transaction_isolation", Value{StringValue, strings.ReplaceAll(level, " ", "-")}}
	case p.Accept("READ", "ONLY"):
		return SetItem{scope, "transaction_read_only", Value{StringValue, "1"}}
	case p.Accept("READ", "WRITE"):
		return SetItem{scope, "transaction_read_only", Value{StringValue, "0"}}
	case p.Accept("SNAPSHOT"):
		p.unsupported("SET TRANSACTION SNAPSHOT")
	}
	p.Wrong(p.Peek(), "{'ISOLATION', 'READ'}")
	return SetItem{}
}
