package translate

import (
	"strings"

	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/function"
)

// recoded is x in a character set. All texts are UTF-8, so a statement is refused if it names another set, which would change
// the bytes of a text and how it sorts. A stored view may name one, and fails only for a text that the set could change.
func (b *binder) recoded(x function.Value, charset string) function.Value {
	name := strings.ToLower(charset)
	if name == "" || name == "binary" || strings.HasPrefix(name, "utf8") {
		return x
	}
	if !b.env.ofStoredView {
		panic(refusal(doriserr.Unsupported, "a conversion to character set %.40s is not supported: all texts are UTF-8, so leave it out, or sort by a column that has the key", charset))
	}
	foreign := `[^\x00-\x7f]`
	if name == "latin1" {
		foreign = `[^\x00-\x7f\xa0-\xff]`
	}
	failure := b.rules.Failure(expr.Quote("a view has a text that it cannot convert to character set " + name + ": all texts are UTF-8, so define the view without the conversion"))
	return x.With(expr.SQL("(CASE WHEN regexp_matches($1, $2) THEN $3 ELSE $1 END)", x.Node, expr.Quote(foreign), failure))
}
