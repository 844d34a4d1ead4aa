package duck

import (
	"fmt"
	"strings"
)

// withoutBytes is SQL for a value of one of the engine's types, with texts in place of its BLOBs. Bytes
// that are not UTF-8 become hexadecimal text, as in 0x00FF. Older writers store all strings as BLOBs.
func withoutBytes(x, typ string) string {
	if !strings.Contains(typ, "BLOB") {
		return x
	}
	if typ == "BLOB" {
		return fmt.Sprintf("CASE WHEN encode(decode(%[1]s, 'ignore')) = %[1]s THEN decode(%[1]s, 'ignore') ELSE '0x' || hex(%[1]s) END", x)
	}
	if member, ok := strings.CutSuffix(typ, "[]"); ok {
		return fmt.Sprintf("list_transform(%s, lambda e: %s)", x, withoutBytes("e", member))
	}
	kind, rest, _ := strings.Cut(strings.TrimSuffix(typ, ")"), "(")
	members := splitOutside(rest, ',')
	if kind == "MAP" {
		entries := fmt.Sprintf("STRUCT(key %s, value %s)[]", members[0], members[1])
		return "map_from_entries(" + withoutBytes("map_entries("+x+")", entries) + ")"
	}
	for i, member := range members {
		name := splitOutside(member, ' ')[0]
		members[i] = name + " := " + withoutBytes(fmt.Sprintf("struct_extract_at(%s, %d)", x, i+1), member[len(name)+1:])
	}
	return fmt.Sprintf("CASE WHEN %s IS NOT NULL THEN struct_pack(%s) END", x, strings.Join(members, ", "))
}

// splitOutside splits a part of a type at the separators outside of quotes and parentheses.
func splitOutside(s string, separator rune) (parts []string) {
	from, depth, quoted := 0, 0, false
	for i, c := range s {
		switch {
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '(':
			depth++
		case c == ')':
			depth--
		case c == separator && depth == 0:
			parts, from = append(parts, strings.TrimSpace(s[from:i])), i+1
		}
	}
	return append(parts, strings.TrimSpace(s[from:]))
}
