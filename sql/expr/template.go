package expr

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dorisgo/value"
)

// Template is SQL of the engine in which $1 to $9 stand for arguments. Templates are constants of
// the program, or made of such: nothing from a statement may be converted to one.
type Template string

// Layout is a compiled Template.
type Layout struct {
	Holes []Hole
	// End follows the last hole.
	End string
	// Calls counts the calls and operators around holes. IsCase says that the outermost is a CASE.
	Calls  int
	IsCase bool

	functions     []string
	id            ID
	size, lambdas int
}

// Hole is a place for an argument, which is nested in Depth calls and operators.
type Hole struct {
	Before     string
	Arg, Depth int
}

// layouts has the *Layout of each Template that was used.
var layouts sync.Map

func (t Template) compile() *Layout {
	if l, ok := layouts.Load(t); ok {
		return l.(*Layout)
	}
	s := string(t)
	l := &Layout{IsCase: strings.HasPrefix(s, "(CASE"), size: len(s), lambdas: strings.Count(s, "lambda ")}
	from, depth, counted, quoted := 0, 0, 0, false
	for i, c := range s {
		switch {
		case c >= '1' && c <= '9' && i > 0 && s[i-1] == '$':
			l.Holes = append(l.Holes, Hole{s[from : i-1], int(c - '1'), depth})
			l.id = l.id.then(hashOf(s[from : i-1]))
			l.Calls, l.size, counted, from = l.Calls+depth-counted, l.size-len("$1"), depth, i+1
		case c == '\'':
			quoted = !quoted
		case c == '(' && !quoted:
			depth++
			l.functions = append(l.functions, s[strings.LastIndexAny(s[:i], " ([-~")+1:i])
		case c == ')' && !quoted:
			depth, counted = depth-1, min(counted, depth-1)
		}
	}
	l.End, l.id = s[from:], l.id.then(hashOf(s[from:]))
	layouts.Store(t, l)
	return l
}

// SQL fills in a template. An argument is a node, a list of nodes that commas separate, an integer,
// a value.Type, or a string that is a Word. A client's text must go through Quote or Ident.
func SQL(t Template, args ...any) *Node {
	n := &Node{Kind: Form, layout: t.compile(), parts: make([]*Node, len(args))}
	for i, arg := range args {
		switch arg := arg.(type) {
		case *Node:
			n.parts[i] = arg
		case []*Node:
			n.parts[i] = Join(arg, ", ")
		case int:
			n.parts[i] = Raw(strconv.Itoa(arg))
		case int64:
			n.parts[i] = Raw(strconv.FormatInt(arg, 10))
		case value.Type:
			n.parts[i] = typeName(arg)
		case string:
			n.parts[i] = Raw(arg)
		default:
			panic(fmt.Sprintf("BUG: argument %d of the template %q has no form in SQL", i+1, t))
		}
	}
	return n.derive()
}

// typeNames has the Word for each type of the engine that was used.
var typeNames sync.Map

func typeName(t value.Type) *Node {
	key := [...]uint8{uint8(t.Kind), t.Precision, t.Scale}
	word, ok := typeNames.Load(key)
	if !ok {
		word = Raw(t.EngineName())
		typeNames.Store(key, word)
	}
	return word.(*Node)
}

// Fill is SQL for any number of nodes, which it keeps.
func (t Template) Fill(args []*Node) *Node {
	return (&Node{Kind: Form, layout: t.compile(), parts: args}).derive()
}

// Join puts a separator between parts, which it keeps. It is nil if there are none.
func Join(parts []*Node, separator string) *Node {
	switch len(parts) {
	case 0:
		return nil
	case 1:
		return parts[0]
	}
	return (&Node{Kind: List, Name: separator, parts: parts}).derive()
}

// Concat is the parts that are not nil, one after the other.
func Concat(parts ...*Node) *Node {
	return Join(slices.DeleteFunc(parts, func(p *Node) bool { return p == nil }), "")
}

// Optional fills in a template if its argument is not nil.
func Optional(t Template, arg *Node) *Node {
	if arg == nil {
		return nil
	}
	return SQL(t, arg)
}

// Raw is a Word, which is printed as it is.
func Raw(word string) *Node { return (&Node{Kind: Word, Name: word}).derive() }

// Quote is a string with any content.
func Quote(s string) *Node { return (&Node{Kind: Text, Name: s}).derive() }

// Bindable is the Ref of SQL that spells a value. The same SQL with a cast of Text to Type in that place
// computes the same, so the engine need not plan it again for another value.
type Bindable struct {
	Type value.Type
	Text string
}

// Spelling marks a node that has just been made as a Bindable, and returns it.
func (n *Node) Spelling(typ value.Type, text string) *Node {
	n.Ref = &Bindable{typ, text}
	return n
}

// Datum is Quote for a string that is data, and no format, pattern or name that the engine must know when it plans.
func Datum(s string) *Node { return Quote(s).Spelling(value.Type{Kind: value.String}, s) }

// Ident is the name of a table or a column.
func Ident(name string) *Node { return (&Node{Kind: Identifier, Name: name}).derive() }

// Refer is a Reference. Its name must be unique in the statement.
func Refer(name string, ref any) *Node {
	return (&Node{Kind: Reference, Name: name, Ref: ref}).derive()
}

// Let is body, in which name stands for a value that is evaluated once.
func Let(name string, val, body *Node) *Node {
	return SQL("list_transform([$2], lambda $1: $3)[1]", name, val, body)
}

// Parts are what a node's SQL is made of, with the layout of a Form.
func (n *Node) Parts() ([]*Node, *Layout) { return n.parts, n.layout }

// Names reports whether a node itself names a function of the engine: in its template, or as a Word.
func (n *Node) Names(function string) bool {
	return n.Kind == Word && n.Name == function || n.Kind == Form && slices.Contains(n.layout.functions, function)
}
