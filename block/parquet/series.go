package parquet

import (
	"cmp"
	"slices"

	"dorisgo/block"
	"dorisgo/value"
)

// seriesSet finds the series of a slice, and decides which of them share a row group.
type seriesSet struct {
	// of has the series of each row, and first one row of each series.
	of, first []int32
	tags      []*tag
	// sizes counts the rows of each series.
	sizes []int32

	dict  dictionary
	pairs []int64
}

// tag is a column that has one value in each series.
type tag struct {
	// values are the distinct ones, in order, and of has each series' place among them.
	values *block.Block
	of     []int32
	// parents, if the tag has divided series, has the one that each came from.
	parents []int32
}

// hasTexts reports whether the tag is a text, and not NULL, in each of some series.
func (t *tag) hasTexts(series []int32) bool {
	c := t.values.Col(0)
	return c.Type().IsVar() && !slices.ContainsFunc(series, func(one int32) bool { return c.IsNull(int(t.of[one])) })
}

// divide tells series apart by one more column, in which ids has each row's place in values. If most
// rows have a value of their own, as with the id of a request, it returns nil. Otherwise it may change ids.
func (s *seriesSet) divide(values *block.Block, ids []int32) *tag {
	distinct, places := rankValues(values, len(ids)/2)
	if distinct == nil {
		return nil
	}
	t := &tag{values: distinct}
	for _, row := range s.first {
		t.of = append(t.of, places[ids[row]])
	}
	s.tags = append(s.tags, t)
	if len(s.first) == 1 {
		// The values are the series.
		s.first, t.of, t.parents = make([]int32, distinct.Rows()), block.RowNumbers(distinct.Rows()), make([]int32, distinct.Rows())
		for row, series := range lookUp(s.of, places, ids) {
			s.first[series] = int32(row)
		}
		return t
	}
	of, expected := s.of[:len(ids)], t.of
	for row, id := range ids {
		if places[id] != expected[of[row]] {
			s.subdivide(t, lookUp(ids, places, ids))
			break
		}
	}
	return t
}

// subdivide makes a series of each pair of a series and a value of t. ids has each row's place in t.values.
func (s *seriesSet) subdivide(t *tag, ids []int32) {
	s.pairs = resize(s.pairs, len(ids))
	for row, id := range ids {
		s.pairs[row] = int64(s.of[row])*int64(t.values.Rows()) + int64(id)
	}
	s.dict.ofWords(s.pairs, 0, int64(len(s.first))*int64(t.values.Rows()), len(ids))
	s.first, t.of = s.first[:0], t.of[:0]
	for row, series := range s.dict.ids {
		if int(series) == len(s.first) {
			s.first, t.of, t.parents = append(s.first, int32(row)), append(t.of, ids[row]), append(t.parents, s.of[row])
		}
		s.of[row] = series
	}
}

// rankValues returns the distinct values in order, and the place of each value among them; nil if there are more than limit.
func rankValues(values *block.Block, limit int) (distinct *block.Block, places []int32) {
	c, known, null := values.Col(0), map[string]int32{}, int32(0)
	places = make([]int32, values.Rows())
	var rows []int32
	for row := range places {
		number := known[string(c.Raw(row))]
		if c.IsNull(row) {
			number = null
		}
		if number == 0 {
			rows = append(rows, int32(row))
			number = int32(len(rows))
			switch {
			case len(rows) > limit:
				return nil, nil
			case c.IsNull(row):
				null = number
			default:
				known[string(c.Raw(row))] = number
			}
		}
		places[row] = number - 1
	}
	distinct = values.Gather(rows)
	order := distinct.SortPermutation([]int{0})
	for place, n := range order {
		rows[n] = int32(place)
	}
	return distinct.Gather(order), lookUp(places, rows, places)
}

// lookUp puts the entries of table that indexes name into dst, which may be indexes itself.
func lookUp(dst, table, indexes []int32) []int32 {
	dst = resize(dst, len(indexes))
	for i, at := range indexes {
		dst[i] = table[at]
	}
	return dst
}

// finish follows the last divide, and gives all tags their values in the final series.
func (s *seriesSet) finish() {
	origins := block.RowNumbers(len(s.first))
	for _, t := range slices.Backward(s.tags) {
		t.of = lookUp(nil, t.of, origins)
		if t.parents != nil {
			lookUp(origins, t.parents, origins)
		}
	}
	s.sizes = make([]int32, len(s.first))
	for _, series := range s.of {
		s.sizes[series]++
	}
}

// arrange takes all rows in the order of their times. It returns them series by series, with the
// series of each, and the sizes of row groups of about groupRows.
func (s *seriesSet) arrange(byTime []int32, groupRows int) (rows, series []int32, groups []int) {
	order := block.RowNumbers(len(s.first))
	groups = s.split(nil, order, len(byTime), groupRows)
	rows = make([]int32, len(byTime))
	next, at := make([]int32, len(order)), int32(0)
	for _, one := range order {
		next[one], at = at, at+s.sizes[one]
	}
	for _, row := range byTime {
		rows[next[s.of[row]]] = row
		next[s.of[row]]++
	}
	// The rows' series are now wanted in their new order, and take the memory of the old.
	series, s.of = s.of[:0], nil
	for _, one := range order {
		for range s.sizes[one] {
			series = append(series, one)
		}
	}
	return rows, series, groups
}

// split orders some series, which have so many rows, and appends the sizes of their row groups. Like a k-d tree, it
// halves them by the tag that has the most values among them. Sorting by all tags would serve only the first.
func (s *seriesSet) split(groups []int, series []int32, rows, groupRows int) []int {
	t, counts := s.widest(series)
	n := max((rows+groupRows/2)/groupRows, 1)
	if t != nil && n > 1 {
		limit, below := cutNear(counts, rows*(n/2)/n, rows)
		left := 0
		for i, one := range series {
			if t.of[one] < limit {
				series[left], series[i] = one, series[left]
				left++
			}
		}
		return s.split(s.split(groups, series[:left], below, groupRows), series[left:], rows-below, groupRows)
	}
	if t != nil {
		slices.SortFunc(series, func(a, b int32) int { return cmp.Or(cmp.Compare(t.of[a], t.of[b]), cmp.Compare(a, b)) })
	}
	if last := len(groups) - 1; last >= 0 && groups[last]+rows <= groupRows {
		groups[last] += rows
		return groups
	}
	for i := range n {
		groups = append(groups, rows*(i+1)/n-rows*i/n)
	}
	return groups
}

// widest returns the tag to split some series by, nil for a single series, and the rows that each of its
// values has. Documents come last: conditions name their paths, which their order does not keep together.
func (s *seriesSet) widest(series []int32) (best *tag, counts []int32) {
	most := 0
	for _, t := range s.tags {
		rows, score := make([]int32, t.values.Rows()), -1
		for _, one := range series {
			if rows[t.of[one]] == 0 {
				score++
			}
			rows[t.of[one]] += s.sizes[one]
		}
		if score > 0 && t.values.Col(0).Kind() != value.Variant {
			score += len(series)
		}
		if score > most {
			best, counts, most = t, rows, score
		}
	}
	return best, counts
}

// cutNear returns the value that has about goal rows below it, but neither none nor all, and how many it has.
func cutNear(counts []int32, goal, all int) (limit int32, below int) {
	for i, count := range counts {
		if n := int(count); below > 0 && (below+n == all || below+n/2 >= goal) {
			return int32(i), below
		}
		below += int(count)
	}
	panic("parquet: a tag with one value cannot split series")
}
