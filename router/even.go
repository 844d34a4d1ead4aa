package router

import (
	"slices"

	"dorisgo/meta"
)

// Even spreads some tables evenly over the BEs that are in service, and returns the BE of each table that is not on its first choice.
//
// A hash alone gives the busiest of 12 BEs about three of 12 tables. So no BE gets more than its share, rounded up, and the
// surplus goes to the first BE in each table's rank that has room. Most tables thus stay where they are when one comes or goes.
func Even(tables []int64, backends []*meta.Backend) map[int64]int64 {
	c, err := new(Router).among(backends)
	if err != nil {
		return nil
	}
	share := (len(tables) + c.usable - 1) / c.usable
	taken, moved := map[int64]int{}, map[int64]int64{}
	var surplus []int64
	for _, table := range slices.Sorted(slices.Values(tables)) {
		if first := c.best(table); taken[first] < share {
			taken[first]++
		} else {
			surplus = append(surplus, table)
		}
	}
	for _, table := range surplus {
		rank := c.rank(table)
		to := rank[slices.IndexFunc(rank, func(id int64) bool { return taken[id] < share })]
		taken[to]++
		moved[table] = to
	}
	return moved
}
