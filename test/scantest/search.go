package scantest

import "strings"

// Search makes a query that searches a column of texts for one of its own values, or for a piece of it.
func (t *Table) Search(name string) Query {
	var literals []string
	for _, c := range t.columns {
		if c.name == "`"+name+"`" {
			literals = c.literals[1:] // all but NULL
		}
	}
	words := strings.Fields(strings.Map(func(r rune) rune {
		if strings.ContainsRune(`'\{|}`, r) {
			return ' '
		}
		return r
	}, Pick(t.rng, literals...)+" refused"))
	from := t.rng.IntN(len(words))
	text := strings.Join(words[from:min(from+1+t.rng.IntN(3), len(words))], " ")
	where := Expand(t.rng, "{||NOT }"+name+" {MATCH_{ANY|ALL|PHRASE|PHRASE_PREFIX} '"+text+"'|LIKE '{|%|% }"+text+"%'|{MATCH_|}REGEXP '{re.|^.i| is |[0-9]}'}")
	return Query{sql: Expand(t.rng, "SELECT {count(*)|"+name+"} FROM "+t.name+" WHERE "+where)}
}
