package block

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"sort"
	"strconv"

	"dorisgo/value"
)

// Op is how a Term tests its column. The numbers are on disk: only append.
type Op uint8

// In and NotIn take at least one value, IsNull and NotNull none, the others one.
const (
	In Op = iota + 1
	NotIn
	Less
	LessEqual
	Greater
	GreaterEqual
	IsNull
	NotNull
	// Paired follows an In, and has a value for each of that term's, which may then repeat. A row passes
	// if its values in the two columns are one of those pairs, which are in ascending order.
	Paired
	// Hashed is an In whose Values are INTs, the hashes of the column's values. No rowset has it.
	Hashed
	// InTuple adds its column to a tuple. Such terms are the only ones of their predicate, and only the last has Values:
	// the INTs that TupleHash gives for the rows that pass. No rowset has it.
	InTuple
)

// Term is a test of one column. NULL passes only IsNull and InTuple.
type Term struct {
	// Of Column only the unique id, the type and the default count.
	Column value.Column
	Op     Op
	// Values has one column of that type, ascending and without NULL.
	Values *Block
}

// Predicate matches the rows that pass all of its terms. It is not changed once built.
type Predicate []Term

// absentID is the unique id of no column: those of tables stay below it, and those that files add begin above it.
const absentID = 1<<30 - 1

// AllRows matches every row: it tests for NULL in a column that no row has. An empty Predicate cannot be stored.
func AllRows() Predicate {
	absent := value.Column{UniqueID: absentID, Type: value.Type{Kind: value.TinyInt}, Nullable: true}
	return Predicate{{Column: absent, Op: IsNull, Values: New([]value.Type{absent.Type})}}
}

// InPairs matches the rows whose values in two columns are a row of pairs.
func InPairs(first, second value.Column, pairs *Block) Predicate {
	sorted := pairs.Gather(pairs.SortPermutation([]int{0, 1}))
	return Predicate{{Column: first, Op: In, Values: Of(sorted.Col(0))}, {Column: second, Op: Paired, Values: Of(sorted.Col(1))}}
}

// InTuples matches the rows whose values in some columns have one of some hashes, which are in ascending order.
func InTuples(columns []value.Column, hashes []int32) (p Predicate) {
	for _, c := range columns {
		p = append(p, Term{Column: c, Op: InTuple, Values: New([]value.Type{hashType})})
	}
	last := p[len(p)-1].Values
	for _, hash := range hashes {
		last.Col(0).AppendInt64(int64(hash))
		last.EndRow()
	}
	return p
}

// TupleHash is the hash of a row's values in the columns from first on.
func (b *Block) TupleHash(row, first int) int32 {
	var key []byte
	for i := first; i < len(b.cols); i++ {
		key = b.Col(i).AppendKey(key, row)
	}
	return int32(crc32.ChecksumIEEE(key))
}

// Loosened matches all rows that p does, by the terms to keep. It shares the memory of p.
func (p Predicate) Loosened(keep func(Term) bool) Predicate {
	if slices.ContainsFunc(p, func(t Term) bool { return t.Op == InTuple && !keep(t) }) {
		return nil
	}
	return slices.DeleteFunc(p, func(t Term) bool { return !keep(t) })
}

// Masked matches all rows that p does, and hardly any others, but has the values of its lists only as hashes.
func (p Predicate) Masked() Predicate {
	masked := slices.Clone(p)
	for i, t := range p {
		if t.Op != In || i+1 < len(p) && p[i+1].Op == Paired {
			continue
		}
		hashes := New([]value.Type{hashType})
		for row := range t.Values.Rows() {
			hashes.Col(0).AppendInt64(hashOf(t.Values.Col(0), row))
			hashes.EndRow()
		}
		masked[i].Op, masked[i].Values = Hashed, hashes.Gather(hashes.SortPermutation([]int{0}))
	}
	return masked
}

var hashType = value.Type{Kind: value.Int}

func hashOf(c *Column, row int) int64 { return int64(int32(crc32.ChecksumIEEE(c.Raw(row)))) }

func (t *Term) hasHash(hash int64) bool {
	_, found := sort.Find(t.Values.Rows(), func(i int) int { return cmp.Compare(hash, t.Values.Col(0).Int64(i)) })
	return found
}

// compare orders a value of c, which is not NULL, and one of the term's.
func (t *Term) compare(c *Column, row, i int) int {
	return value.Compare(c.typ, c.Raw(row), t.Values.Col(0).Raw(i))
}

// passesPair tests a Paired term on c. The row has passed the term before it, in, on the column before.
func (t *Term) passesPair(in *Term, before, c *Column, row int) bool {
	if c.IsNull(row) {
		return false
	}
	_, found := sort.Find(t.Values.Rows(), func(i int) int { return cmp.Or(in.compare(before, row, i), t.compare(c, row, i)) })
	return found
}

// Passes tests a value of c, which has the type of Values. The term is neither Paired nor InTuple.
func (t *Term) Passes(c *Column, row int) bool {
	if c.IsNull(row) {
		return t.Op == IsNull
	}
	compare := func(i int) int { return t.compare(c, row, i) }
	switch t.Op {
	case In, NotIn:
		_, found := sort.Find(t.Values.Rows(), compare)
		return found == (t.Op == In)
	case Hashed:
		return t.hasHash(hashOf(c, row))
	case Less:
		return compare(0) < 0
	case LessEqual:
		return compare(0) <= 0
	case Greater:
		return compare(0) > 0
	case GreaterEqual:
		return compare(0) >= 0
	}
	return t.Op == NotNull
}

// Matched reports for each row, written with the columns have, whether one of the predicates matches it.
func (b *Block) Matched(have []value.Column, predicates []Predicate) ([]bool, error) {
	matched := make([]bool, b.rows)
	for _, p := range predicates {
		var columns []value.Column
		for _, t := range p {
			columns = append(columns, t.Column)
		}
		tested, err := b.Project(have, columns)
		if err != nil {
			return nil, err
		}
		rows := b.SortPermutation(nil)
		for n, t := range p {
			rows = slices.DeleteFunc(rows, func(i int32) bool {
				switch t.Op {
				case Paired:
					return !t.passesPair(&p[n-1], tested.Col(n-1), tested.Col(n), int(i))
				case InTuple:
					return n == len(p)-1 && !t.hasHash(int64(tested.TupleHash(int(i), 0)))
				}
				return !t.Passes(tested.Col(n), int(i))
			})
		}
		for _, i := range rows {
			matched[i] = true
		}
	}
	return matched, nil
}

// Without is a new block with the rows that are not Matched.
func (b *Block) Without(have []value.Column, predicates []Predicate) (*Block, error) {
	matched, err := b.Matched(have, predicates)
	if err != nil {
		return nil, err
	}
	return b.Gather(slices.DeleteFunc(b.SortPermutation(nil), func(i int32) bool { return matched[i] })), nil
}

// Tested are the columns that predicates test, each once and under a name of its own. Where a
// column was widened between two of them, it has the type of the later one.
func Tested(predicates []Predicate) (cols []value.Column) {
	for _, p := range slices.Backward(predicates) {
		for _, t := range p {
			if c := t.Column; PlaceOf(cols, c.UniqueID) < 0 {
				c.Name = "tested" + strconv.Itoa(len(cols))
				cols = append(cols, c)
			}
		}
	}
	return cols
}

// termHead is the length of the fixed fields of an encoded term.
const termHead = 16

// AppendPredicate appends the encoding of a predicate (docs/internals/format/block.md).
func AppendPredicate(dst []byte, p Predicate) []byte {
	for _, t := range p {
		c := &t.Column
		dst = append(dst, byte(t.Op), byte(c.Type.Kind), c.Type.Precision, c.Type.Scale)
		dst = binary.LittleEndian.AppendUint32(dst, c.Type.Length)
		dst = binary.LittleEndian.AppendUint32(dst, uint32(c.UniqueID))
		if c.Default == nil {
			dst = binary.LittleEndian.AppendUint32(dst, 0)
		} else {
			dst = append(binary.LittleEndian.AppendUint32(dst, uint32(len(*c.Default)+1)), *c.Default...)
		}
		if c.Type.IsNested() {
			dst = append(binary.AppendUvarint(dst, uint64(len(c.Type.Of))), c.Type.Of...)
		}
		dst = AppendEncoded(dst, t.Values)
	}
	return dst
}

// DecodePredicate is the inverse of AppendPredicate. It returns nil for no bytes.
func DecodePredicate(src []byte) (p Predicate, err error) {
	for len(src) > 0 {
		if len(src) < termHead {
			return nil, corrupt("a predicate ends within a term")
		}
		typ := value.Type{Kind: value.Kind(src[1]), Precision: src[2], Scale: src[3], Length: binary.LittleEndian.Uint32(src[4:])}
		t := Term{Op: Op(src[0]), Column: value.Column{UniqueID: int32(binary.LittleEndian.Uint32(src[8:])), Type: typ}}
		n := int(binary.LittleEndian.Uint32(src[12:])) - 1
		if src = src[termHead:]; n > len(src) || typ.Kind == value.Invalid || typ.Kind > value.HLL || max(typ.Precision, typ.Scale) > value.MaxDecimalPrecision {
			return nil, corrupt("a predicate has an invalid column")
		}
		if n >= 0 {
			t.Column.Default, src = new(string(src[:n])), src[n:]
		}
		if typ.IsNested() {
			size, rest, ok := uvarint(src)
			if !ok || size > uint64(len(rest)) {
				return nil, corrupt("a predicate ends within a type")
			}
			t.Column.Type.Of, src = string(rest[:size]), rest[size:]
		}
		t.Values = New([]value.Type{t.Column.Type})
		if t.Op >= Hashed {
			t.Values = New([]value.Type{hashType})
		}
		if src, err = DecodeAppend(t.Values, src); err != nil {
			return nil, err
		}
		follows := len(p) > 0 && p[len(p)-1].Op == In && p[len(p)-1].Values.Rows() == t.Values.Rows()
		bare := t.Op == IsNull || t.Op == NotNull || t.Op == InTuple && len(src) > 0
		if t.Op < In || t.Op > InTuple || (t.Values.Rows() == 0) != bare || t.Op == Paired && !follows {
			return nil, corrupt("a predicate has operator %d with %d values", t.Op, t.Values.Rows())
		}
		p = append(p, t)
	}
	return p, nil
}
