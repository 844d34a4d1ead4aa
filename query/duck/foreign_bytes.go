package duck

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	bytesOrTime = regexp.MustCompile(`\b(BLOB|DATE|TIMESTAMP)\b`)
	// The engine prints narrower decimals as doubles.
	wideDecimalType = regexp.MustCompile(`DECIMAL\((1[6-9]|[23]\d),(\d+)\)`)
)

// withTexts is SQL for a value of one of the engine's types, with texts in place of its BLOBs and times. Bytes
// that are not UTF-8 become hexadecimal text, as in 0x00FF. Older writers store all strings as BLOBs.
func withTexts(x, typ string) string {
	// The engine prints a wide decimal without digits before the point as .5, which is not JSON.
	fraction := slices.ContainsFunc(wideDecimalType.FindAllStringSubmatch(typ, -1), func(m []string) bool { return m[1] == m[2] })
	switch {
	case typ == "DATE", typ == "TIMESTAMP", typ == "TIMESTAMP WITH TIME ZONE": // the engine calls the year 0 "0001 (BC)"
		return fmt.Sprintf(`regexp_replace(CAST(%s AS VARCHAR), '^0001(-..-..) \(BC\)', '0000\1')`, x)
	case typ == "DECIMAL(38,38)":
		return fmt.Sprintf("replace(CAST(%s AS VARCHAR), '.', '0.')", x)
	case fraction && wideDecimalType.FindString(typ) == typ:
		return fmt.Sprintf("CAST(%s AS %s)", x, wideDecimalType.ReplaceAllString(typ, "DECIMAL(38,$2)"))
	case !fraction && !bytesOrTime.MatchString(typ):
		return x
	case typ == "BLOB":
		return fmt.Sprintf("CASE WHEN encode(decode(%[1]s, 'ignore')) = %[1]s THEN decode(%[1]s, 'ignore') ELSE '0x' || hex(%[1]s) END", x)
	}
	if member, ok := strings.CutSuffix(typ, "[]"); ok {
		return fmt.Sprintf("list_transform(%s, lambda e: %s)", x, withTexts("e", member))
	}
	kind, rest, _ := strings.Cut(strings.TrimSuffix(typ, ")"), "(")
	members := splitOutside(rest, ',')
	if kind == "MAP" {
		entries := fmt.Sprintf("STRUCT(key %s, value %s)[]", members[0], members[1])
		return "map_from_entries(" + withTexts("map_entries("+x+")", entries) + ")"
	}
	for i, member := range members {
		name := splitOutside(member, ' ')[0]
		members[i] = name + " := " + withTexts(fmt.Sprintf("struct_extract_at(%s, %d)", x, i+1), member[len(name)+1:])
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
