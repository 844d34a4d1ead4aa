package duck

import "C"

import (
	"regexp"
	"regexp/syntax"
	"strings"
	"unsafe"
)

// lenientReplace hides DuckDB's regexp_replace, which refuses replacements that frontends of 0.5.0 may send.
const lenientReplace = `CREATE MACRO regexp_replace(s, p, r) AS system.main.regexp_replace(s, p, valid_replacement(p, r, '')),
	(s, p, r, flags) AS system.main.regexp_replace(s, p, valid_replacement(p, r, flags), flags)`

var escapes = regexp.MustCompile(`(?s)\\.?`)

// dorisgo_valid_replacement makes a replacement that has the effect that its argument had in DuckDB 1.5.6.
//
//export dorisgo_valid_replacement
func dorisgo_valid_replacement(info, input, output unsafe.Pointer) {
	eachText(info, input, output, func(a []string) (string, bool) {
		pattern, text, global := a[0], a[1], strings.Contains(a[2], "g")
		end, group := len(text), 0
		for _, at := range escapes.FindAllStringIndex(text, -1) {
			switch escaped := text[at[0]+1 : at[1]]; {
			case escaped >= "0" && escaped <= "9":
				group = max(group, int(escaped[0]-'0'))
			case escaped != `\`:
				end = min(end, at[0])
			}
		}
		if end < len(text) && !global || group > 0 && lacksGroup(pattern, group) {
			return `\0`, true // changes nothing
		}
		return text[:end], true
	})
}

func lacksGroup(pattern string, group int) bool {
	re, err := syntax.Parse(strings.ReplaceAll(pattern, `\C`, `\d`), syntax.Perl) // Go lacks \C
	return err == nil && re.MaxCap() < group
}
