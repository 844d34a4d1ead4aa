package duck

import (
	"bytes"
	"cmp"
	"fmt"
	"strconv"
	"unsafe"

	"dorisgo/value"
	"dorisgo/value/sets"
)

// set_call(name, a, b, c) calls one of sets.Makers or setFunctions. The name is constant, and all values are texts.
func callOnSets(c call) {
	var s setCall
	var f func(*setCall) []byte
	c.eachBytes(func(a [][]byte) ([]byte, bool) {
		if f == nil {
			f = setFunction(string(a[0]))
		}
		if s.err != nil {
			return nil, false
		}
		s.args = a[1:]
		result := f(&s)
		s.out = result[:0]
		return result, result != nil
	})
	if s.err != nil {
		c.fail("cannot use a BITMAP or HLL: " + s.err.Error())
	}
}

func setFunction(name string) func(*setCall) []byte {
	if f := setFunctions[name]; f != nil {
		return f
	}
	maker := sets.Makers[name]
	return func(c *setCall) (set []byte) {
		if maker == nil {
			c.err = fmt.Errorf("this backend has no function %s", name)
			return nil
		}
		set, _ = maker.Append(c.out, c.args[0])
		return set
	}
}

// setFunctions return nil for NULL. Package sql/function builds Doris' functions from them.
var setFunctions = map[string]func(*setCall) []byte{
	"and":     func(c *setCall) []byte { return sets.And(c.bitmap(0), c.bitmap(1)).AppendTo(c.out) },
	"or":      func(c *setCall) []byte { return sets.Or(c.bitmap(0), c.bitmap(1)).AppendTo(c.out) },
	"xor":     func(c *setCall) []byte { return sets.Xor(c.bitmap(0), c.bitmap(1)).AppendTo(c.out) },
	"and_not": func(c *setCall) []byte { return sets.AndNot(c.bitmap(0), c.bitmap(1)).AppendTo(c.out) },
	"count":   func(c *setCall) []byte { return strconv.AppendUint(c.out, c.bitmap(0).Count(), 10) },
	"min":     func(c *setCall) []byte { return c.memberAt(0) },
	"max":     func(c *setCall) []byte { return c.memberAt(c.bitmap(0).Count() - 1) },
	"members": func(c *setCall) []byte { return c.members(",", strconv.AppendUint) },
	"signed_members": func(c *setCall) []byte {
		return c.members(", ", func(dst []byte, member uint64, base int) []byte { return strconv.AppendInt(dst, int64(member), base) })
	},
	"contains": func(c *setCall) []byte {
		member, _ := c.number(1)
		return strconv.AppendBool(c.out, c.bitmap(0).Contains(member))
	},
	"remove": func(c *setCall) []byte {
		var one sets.Bitmap
		member, _ := c.number(1)
		one.Insert(member)
		return sets.AndNot(c.bitmap(0), &one).AppendTo(c.out)
	},
	"in_range": func(c *setCall) []byte {
		start, negativeStart := c.number(1)
		end, negativeEnd := c.number(2)
		if negativeStart || negativeEnd || start >= end {
			return nil
		}
		b := c.bitmap(0)
		return b.Slice(b.Below(start), b.Below(end)-b.Below(start)).AppendTo(c.out)
	},
	"from_member": func(c *setCall) []byte {
		start, negativeStart := c.number(1)
		limit, negativeLimit := c.number(2)
		if negativeStart || negativeLimit {
			return nil
		}
		return c.bitmap(0).Slice(c.bitmap(0).Below(start), limit).AppendTo(c.out)
	},
	"from_position": func(c *setCall) []byte {
		position, fromEnd := c.number(1)
		limit, negativeLimit := c.number(2)
		b := c.bitmap(0)
		if fromEnd {
			position += b.Count()
		}
		if negativeLimit || limit == 0 || position >= b.Count() {
			return nil
		}
		return b.Slice(position, limit).AppendTo(c.out)
	},
	"parse": func(c *setCall) []byte {
		if b, ok := sets.ParseMembers(c.args[0]); ok {
			return b.AppendTo(c.out)
		}
		return nil
	},
	"bitmap": func(c *setCall) []byte { return c.normalized(value.Bitmap) },
	"hll":    func(c *setCall) []byte { return c.normalized(value.HLL) },
	"estimate": func(c *setCall) []byte {
		var h sets.HLL
		c.err = h.Add(c.args[0])
		return strconv.AppendUint(c.out, h.Count(), 10)
	},
}

// setCall is the state of set_call for one chunk of rows.
type setCall struct {
	args [][]byte
	// out is an empty buffer for the result.
	out []byte
	err error
	// parsed is by argument.
	parsed [2]parsedBitmaps
}

func (c *setCall) bitmap(arg int) *sets.Bitmap {
	set, err := c.parsed[arg].get(c.args[arg])
	c.err = cmp.Or(c.err, err)
	return set
}

// textAddress identifies a text within one chunk. A join repeats a value in many rows without copying it.
type textAddress struct {
	first *byte
	size  int
}

func addressOf(text []byte) textAddress { return textAddress{unsafe.SliceData(text), len(text)} }

const (
	// A set with a text of longSet bytes takes far longer to parse than to look up.
	longSet = 256
	// maxParsedBytes bounds the memory of parsedBitmaps.long.
	maxParsedBytes = 16 << 20
)

// parsedBitmaps keeps the last bitmap of an argument, which is often the same in all rows, and the long ones before it.
type parsedBitmaps struct {
	lastText  []byte
	last      *sets.Bitmap
	long      map[textAddress]*sets.Bitmap
	longBytes int
}

func (p *parsedBitmaps) get(text []byte) (*sets.Bitmap, error) {
	if set := p.long[addressOf(text)]; set != nil {
		return set, nil
	}
	if p.last != nil && bytes.Equal(p.lastText, text) {
		return p.last, nil
	}
	p.lastText, p.last = text, new(sets.Bitmap)
	err := p.last.Add(text)
	if len(text) >= longSet && p.longBytes+p.last.Bytes() <= maxParsedBytes {
		if p.long == nil {
			p.long = map[textAddress]*sets.Bitmap{}
		}
		p.long[addressOf(text)] = p.last
		p.longBytes += p.last.Bytes()
	}
	return p.last, err
}

// number reads a signed or an unsigned 64-bit integer.
func (c *setCall) number(arg int) (bits uint64, negative bool) {
	digits, negative := bytes.CutPrefix(c.args[arg], []byte("-"))
	bits, ok := sets.ParseMember(digits)
	if !ok {
		c.err = fmt.Errorf("%s has more than 64 bits", c.args[arg])
	}
	if negative {
		bits = -bits
	}
	return bits, negative
}

func (c *setCall) memberAt(position uint64) []byte {
	if b := c.bitmap(0); position < b.Count() {
		return strconv.AppendInt(c.out, int64(b.At(position)), 10)
	}
	return nil
}

// maxListed bounds a list of members in bytes, since a small bitmap may have billions.
const maxListed = 64 << 20

func (c *setCall) members(separator string, appendMember func([]byte, uint64, int) []byte) []byte {
	list := []byte{}
	for member := range c.bitmap(0).Members() {
		list = append(appendMember(list, member, 10), separator...)
		if len(list) > maxListed {
			c.err = fmt.Errorf("the list of its members is longer than %d MB: take parts with sub_bitmap", maxListed>>20)
			return nil
		}
	}
	return bytes.TrimSuffix(list, []byte(separator))
}

func (c *setCall) normalized(k value.Kind) []byte {
	u := sets.NewUnion(k)
	if err := u.Add(c.args[0]); err != nil {
		return nil
	}
	return u.AppendTo(c.out)
}
