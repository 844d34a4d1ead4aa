package pk

import (
	"bytes"
	"slices"
)

// change is what a publish makes of a key.
type change struct {
	key []byte
	// from is the encoded entry that it replaces.
	from []byte
	to   entry
}

// changes are those that a publish has in memory. The rows of a rowset are sorted by key, so the
// list mostly is too, and needs no map.
type changes struct {
	list []change
	// places has each key's place in list; it is nil while list is sorted.
	places map[string]int
	// memory has the latest copies of keep.
	memory []byte
}

// find returns the change of a key, or nil.
func (c *changes) find(key []byte) *change {
	i, found := c.places[string(key)]
	if n := len(c.list); c.places == nil && n > 0 {
		order := bytes.Compare(key, c.list[n-1].key)
		if i, found = n-1, order == 0; order < 0 {
			i, found = slices.BinarySearchFunc(c.list, key, func(have change, key []byte) int { return bytes.Compare(have.key, key) })
		}
	}
	if !found {
		return nil
	}
	return &c.list[i]
}

// set notes a change, and copies its key and from.
func (c *changes) set(key, from []byte, to entry) {
	if have := c.find(key); have != nil {
		have.to = to
		return
	}
	n := len(c.list)
	if c.places == nil && n > 0 && bytes.Compare(key, c.list[n-1].key) < 0 {
		c.places = make(map[string]int, n)
		for i := range c.list {
			c.places[string(c.list[i].key)] = i
		}
	}
	if c.places != nil {
		c.places[string(key)] = n
	}
	c.list = append(c.list, change{c.keep(key), c.keep(from), to})
}

// keep returns a copy that lasts until reset.
func (c *changes) keep(b []byte) []byte {
	c.memory = append(c.memory, b...)
	return c.memory[len(c.memory)-len(b):]
}

// sorted returns the changes in the order of their keys.
func (c *changes) sorted() []change {
	if c.places != nil {
		slices.SortFunc(c.list, func(a, b change) int { return bytes.Compare(a.key, b.key) })
		c.places = nil
	}
	return c.list
}

// reset keeps the memory for the next changes.
func (c *changes) reset() {
	clear(c.list)
	*c = changes{list: c.list[:0], memory: c.memory[:0]}
}
