package value

import (
	"slices"
	"strconv"
	"strings"
)

// MaxNesting is how many levels of ARRAY, MAP and STRUCT a type may have.
const MaxNesting = 9

// nullType names a member of which nothing but NULL is known, as in the literal [].
// Its Type is the zero value. No table has it.
const nullType = "null_type"

var nestedKinds = map[string]Kind{"array": Array, "map": Map, "struct": Struct}

// Member is a part of a nested type: the element of an ARRAY, the key or the value of a
// MAP, or a field of a STRUCT, which alone has a name.
type Member struct {
	Name string
	Type Type
}

// IsNested reports whether the type is an ARRAY, a MAP or a STRUCT.
func (t Type) IsNested() bool { return t.Kind >= Array && t.Kind <= Struct }

// Members are the parts of a nested type, and nil for any other. Each call parses Of.
func (t Type) Members() []Member {
	if !t.IsNested() {
		return nil
	}
	s := typeScan{rest: t.Of + ">", stored: true}
	members, _ := s.members(t.Kind, 1) // Of was made by Nest
	return members
}

// nesting is the number of levels of ARRAY, MAP and STRUCT.
func (t Type) nesting() int {
	levels := 0
	for _, m := range t.Members() {
		levels = max(levels, 1+m.Type.nesting())
	}
	return levels
}

// Nest makes an ARRAY of one member, a MAP of two or a STRUCT of one or more. Names become
// lower case, and instants local times. The error is a *TypeError.
func Nest(k Kind, members ...Member) (Type, error) {
	t := Type{Kind: k}
	name := t.Name()
	parts, seen := make([]string, len(members)), map[string]bool{}
	for i, m := range members {
		field := strings.ToLower(m.Name)
		switch {
		case m.Type.IsJSON(), m.Type.IsSet(), k == Map && i == 0 && m.Type.IsNested():
			return Type{}, typeError(name, "%s unsupported sub-type: %s", strings.ToUpper(name), m.Type)
		case m.Type.nesting() >= MaxNesting:
			return Type{}, tooNested(name)
		case k == Struct && field == "":
			return Type{}, typeError(name, "a field of a struct needs a name")
		case k == Struct && seen[field]:
			return Type{}, typeError(name, "Duplicate field name '%s' in struct", field)
		}
		if seen[field], parts[i] = true, m.Type.Local().String(); m.Type.Kind == Invalid {
			parts[i] = nullType
		}
		if k == Struct {
			parts[i] = quoteField(field) + ":" + parts[i]
		}
	}
	t.Of = strings.Join(parts, ",")
	return t, nil
}

func tooNested(name string) error {
	return typeError(name, "Type exceeds the maximum nesting depth of %d", MaxNesting)
}

func quoteField(name string) string {
	if name[0] > '9' && !slices.ContainsFunc([]byte(name), func(c byte) bool { return !isNameByte(c) }) {
		return name
	}
	return "`" + strings.ReplaceAll(name, "`", "``") + "`"
}

func isNameByte(c byte) bool { return c == '_' || c-'0' < 10 || c|0x20-'a' < 26 || c >= 0x80 }

// ParseNestedType reads a type such as "ARRAY<INT>", "map<string, decimal(9, 2)>" or
// "struct<a:int, b:array<date>>". The error is a *TypeError.
func ParseNestedType(text string) (Type, error) {
	s := typeScan{rest: text}
	t, err := s.typ(0)
	if err == nil && (!t.IsNested() || strings.TrimSpace(s.rest) != "") {
		return Type{}, s.expected("one ARRAY, MAP or STRUCT")
	}
	return t, err
}

// typeScan is what is left of the text of a type.
type typeScan struct {
	rest string
	// stored says that the text is a Type.Of, which was checked when it was made.
	stored bool
}

func (s *typeScan) expected(what string) error {
	return typeError("", "expected %s in the type, at '%s'", what, TruncateUTF8([]byte(strings.TrimSpace(s.rest)), maxErrorText))
}

func (s *typeScan) skip(sign string) (ok bool) {
	s.rest, ok = strings.CutPrefix(strings.TrimSpace(s.rest), sign)
	return ok
}

// name reads a word, a number or a name in backquotes; "" if there is none.
func (s *typeScan) name() (name string) {
	if !s.skip("`") {
		n := 0
		for n < len(s.rest) && isNameByte(s.rest[n]) {
			n++
		}
		name, s.rest = s.rest[:n], s.rest[n:]
		return name
	}
	var sb strings.Builder
	for doubled := true; doubled; {
		name, s.rest, _ = strings.Cut(s.rest, "`")
		sb.WriteString(name)
		if s.rest, doubled = strings.CutPrefix(s.rest, "`"); doubled {
			sb.WriteByte('`')
		}
	}
	return sb.String()
}

func (s *typeScan) typ(depth int) (Type, error) {
	name := strings.ToLower(s.name())
	switch k, nested := nestedKinds[name]; {
	case name == "":
		return Type{}, s.expected("the name of a type")
	case name == nullType && s.stored:
		return Type{}, nil
	case !nested:
		return s.scalar(name)
	case depth == MaxNesting:
		return Type{}, tooNested(name)
	case !s.skip("<"):
		return Type{}, s.expected("'<'")
	default:
		of := s.rest
		members, err := s.members(k, depth+1)
		if err != nil {
			return Type{}, err
		}
		if s.stored {
			return Type{Kind: k, Of: of[:len(of)-len(s.rest)-1]}, nil
		}
		return Nest(k, members...)
	}
}

func (s *typeScan) scalar(name string) (Type, error) {
	var params []int
	if s.skip("(") {
		for more := !s.skip("*"); more; more = s.skip(",") {
			n, err := strconv.Atoi(s.name())
			if err != nil {
				return Type{}, s.expected("a number")
			}
			params = append(params, n)
		}
		if !s.skip(")") {
			return Type{}, s.expected("')'")
		}
	}
	t, err := ParseType(name, params...)
	if t.IsInstant() {
		return Type{}, &TypeError{Name: t.Name(), Unsupported: true, Msg: "TIMESTAMPTZ is not supported within an ARRAY, a MAP or a STRUCT: use DATETIME"}
	}
	return t, err
}

// members reads what follows '<'.
func (s *typeScan) members(k Kind, depth int) (members []Member, err error) {
	for more := true; more; more = (k == Struct || k == Map && len(members) == 1) && s.skip(",") {
		var m Member
		if k == Struct {
			if m.Name = s.name(); !s.skip(":") {
				return nil, s.expected("name:type")
			}
		}
		if m.Type, err = s.typ(depth); err != nil {
			return nil, err
		}
		members = append(members, m)
	}
	switch {
	case k == Map && len(members) == 1:
		return nil, s.expected("','")
	case !s.skip(">"):
		return nil, s.expected("'>'")
	}
	return members, nil
}
