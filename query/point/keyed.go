package point

import (
	"slices"
	"time"

	"dorisgo/sql/token"
)

// Keyed is a prepared statement whose WHERE does nothing but set each key column equal to a
// parameter. It runs without a look at its text. One goroutine uses it.
type Keyed struct {
	plan *Plan
	st   Statement
	// places has the place in the key of each parameter.
	places []int
	where  Condition
}

// Keyed takes a statement with some parameters that had this plan with values in their places.
// It returns nil unless the statement has the form of a Keyed, which then aliases sql.
func (p *Plan) Keyed(sql []byte, params int) *Keyed {
	k, keys := &Keyed{plan: p}, p.cols[:p.keys]
	if params != len(keys) || !k.st.Split(sql) {
		return nil
	}
	s, depth := scan(k.st.where), 0
	for more := true; more; more = s.word("AND") {
		for s.sign("(") { // where there is only AND, they change nothing
			depth++
		}
		name, ok := s.path()
		place := slices.Index(keys, p.column(name))
		if !ok || place < 0 || slices.Contains(k.places, place) || !s.sign("=") || s.tok.Kind != token.Param {
			return nil
		}
		k.places = append(k.places, place)
		for s.next(); s.sign(")"); {
			depth--
		}
	}
	if !s.ended() || depth != 0 || len(k.places) != params {
		return nil
	}
	k.where = Condition{Selection: Selection{Keys: keyBlock(p.Table, keys)}, Exact: true, Plain: true}
	return k
}

// Set gives parameter i the value of a literal; each run sets all of them, in order. It reports
// false unless that is exactly a value of the column's type.
func (k *Keyed) Set(i int, literal []byte, loc *time.Location) bool {
	if i == 0 {
		k.where.Keys.Reset()
	}
	s := scan(literal)
	return s.literal(k.where.Keys.Col(k.places[i]), loc) && s.ended()
}

// Bind is Plan.Bind for the parameters that were set. The query is valid until the next Set.
func (k *Keyed) Bind(selectLimit int64) *Query {
	k.where.Keys.EndRow()
	return k.plan.Bind(&k.st, &k.where, selectLimit)
}
