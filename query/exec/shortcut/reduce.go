package shortcut

import (
	"context"
	"slices"

	"dorisgo/block"
	"dorisgo/block/vector"
	"dorisgo/storage/tablescan"
)

// reducer finds the rows that a summary needs of one unit. It decodes the other columns for those rows alone.
type reducer struct {
	s      *summary
	reader *tablescan.Reader
	// rows are its result, and effort counts the values that it has looked at.
	rows   block.Block
	effort int

	// selected are the unit's rows in the domain, and groups has a number below count for each.
	selected, groups []int32
	count            int
	values           block.Block
	numbers          []int64
}

// contest is an order among the rows in which a column is not NULL.
type contest struct {
	order
	notNull int
}

func (r *reducer) reduce(ctx context.Context, u *tablescan.Unit) (err error) {
	r.selected, err = r.reader.Select(ctx, u)
	if err != nil {
		return err
	}
	r.effort = u.Rows / patientShare
	var picked []int32
	if len(r.selected) > 0 {
		picked, err = r.pick(ctx, u)
	}
	if err != nil {
		return err
	}
	slices.Sort(picked)
	return r.reader.ReadRows(ctx, u, &r.rows, nil, slices.Compact(picked))
}

// pick returns the winners of all contests, with at least one row of each group.
func (r *reducer) pick(ctx context.Context, u *tablescan.Unit) (picked []int32, _ error) {
	if err := r.group(ctx, u); err != nil {
		return nil, err
	}
	contests, err := r.contests(ctx, u)
	if err != nil {
		return nil, err
	}
	for i := range max(len(contests), 1) {
		winners := slices.Repeat([]int32{-1}, r.count)
		if contests == nil {
			for at, group := range r.groups {
				winners[group] = int32(at)
			}
		} else if err := r.hold(ctx, u, &contests[i], winners); err != nil {
			return nil, err
		}
		if r.s.Ties {
			return r.tiedWith(ctx, u, winners)
		}
		for _, at := range winners {
			if at >= 0 {
				picked = append(picked, r.selected[at])
			}
		}
		r.effort += len(r.selected)
	}
	return picked, nil
}

// tiedWith returns the rows that tie with the winners of their groups, in the only order.
func (r *reducer) tiedWith(ctx context.Context, u *tablescan.Unit, winners []int32) (picked []int32, _ error) {
	if err := r.reader.ReadRows(ctx, u, &r.values, []int{r.s.orders[0].column}, r.selected); err != nil {
		return nil, err
	}
	by := r.values.Col(0)
	for at, group := range r.groups {
		var best []byte
		if winner := int(winners[group]); !by.IsNull(winner) {
			best = notNil(by.Raw(winner))
		}
		if r.s.tiesWith(by, at, best) {
			picked = append(picked, r.selected[at])
		}
	}
	r.effort += 2 * len(r.selected)
	return picked, nil
}

// contests lets extremes share one, unless their results are NULL in only some of the rows.
func (r *reducer) contests(ctx context.Context, u *tablescan.Unit) (all []contest, _ error) {
	for i, e := range r.s.Extremes {
		result, err := u.Stats(ctx, int(e.Result))
		if err != nil {
			return nil, err
		}
		c := contest{r.s.orders[i], int(e.Result)}
		if result.Nulls == 0 || result.Nulls == result.Rows {
			c.notNull = c.column
		}
		if !slices.Contains(all, c) {
			all = append(all, c)
		}
	}
	return all, nil
}

// group numbers the groups: by the codes of dictionaries if these have few combinations, or else by value.
func (r *reducer) group(ctx context.Context, u *tablescan.Unit) error {
	r.groups, r.count = append(r.groups[:0], make([]int32, len(r.selected))...), 1
	for _, column := range r.s.keys {
		v, err := u.Vector(ctx, column)
		if err != nil {
			return err
		}
		switch dictionary := v.Dictionary(); {
		case dictionary == nil || r.count*dictionary.Len() > maxKeys:
			return r.groupByValue(ctx, u)
		case r.count == 1:
			r.groups = v.Codes(r.groups, r.selected)
		default:
			for at, code := range v.Codes(nil, r.selected) {
				r.groups[at] += code * int32(r.count)
			}
		}
		r.count *= v.Dictionary().Len()
	}
	return nil
}

// hashCost is how much more it takes to look up a key than to compare a number.
const hashCost = 4

func (r *reducer) groupByValue(ctx context.Context, u *tablescan.Unit) error {
	if err := r.reader.ReadRows(ctx, u, &r.values, r.s.keys, r.selected); err != nil {
		return err
	}
	var key []byte
	numbers := make(map[string]int32, min(len(r.groups), fewGroups/2))
	for at := range r.groups {
		key = key[:0]
		for i := range r.s.keys {
			key = r.values.Col(i).AppendKey(key, at)
		}
		number, ok := numbers[string(key)]
		if !ok {
			number = int32(len(numbers))
			numbers[string(key)] = number
		}
		r.groups[at] = number
	}
	r.count, r.effort = len(numbers), r.effort+hashCost*len(r.groups)
	return nil
}

// hold finds each group's first row, as a place in selected. Rows with a NULL come last.
func (r *reducer) hold(ctx context.Context, u *tablescan.Unit, c *contest, winners []int32) error {
	stats, err := u.Stats(ctx, c.column)
	if err != nil {
		return err
	}
	if stats.Nulls == 0 && c.notNull == c.column && vector.Ordinal(c.typ) {
		return r.holdByNumber(ctx, u, c, winners)
	}
	if err := r.reader.ReadRows(ctx, u, &r.values, []int{c.column, c.notNull}, r.selected); err != nil {
		return err
	}
	by, result := r.values.Col(0), r.values.Col(1)
	counts := func(at int) bool { return !by.IsNull(at) && !result.IsNull(at) }
	for at, group := range r.groups {
		if w := int(winners[group]); w < 0 || counts(at) && (!counts(w) || c.compare(by.Raw(at), by.Raw(w)) < 0) {
			winners[group] = int32(at)
		}
	}
	return nil
}

func (r *reducer) holdByNumber(ctx context.Context, u *tablescan.Unit, c *contest, winners []int32) error {
	v, err := u.Vector(ctx, c.column)
	if err != nil {
		return err
	}
	r.numbers = v.Int64s(r.numbers, r.selected)
	numbers, groups, flip := r.numbers, r.groups, int64(0)
	if c.descending {
		flip = -1
	}
	for at := 0; at < len(groups); {
		group, winner := groups[at], at
		if winners[group] >= 0 {
			winner = int(winners[group])
		}
		for least := numbers[winner] ^ flip; at < len(groups) && groups[at] == group; at++ {
			if n := numbers[at] ^ flip; n < least {
				least, winner = n, at
			}
		}
		winners[group] = int32(winner)
	}
	return nil
}
