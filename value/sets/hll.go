package sets

import (
	"bytes"
	"math"
	"math/bits"
	"slices"
)

// The layouts of an HLL in version 1 of the format, and its parameters. All are Doris'.
const (
	hllEmpty  = 0
	hllHashes = 1
	hllSparse = 2
	hllFull   = 3

	indexBits = 14
	registers = 1 << indexBits
	maxRank   = 64 - indexBits + 1
	maxHashes = 160
	maxSparse = 4096
)

// HLL is a HyperLogLog sketch in memory, and the Accumulator of their union. The zero value is empty.
type HLL struct {
	// hashes are sorted. Beyond maxHashes, ranks replaces them: it has the highest rank of each register.
	hashes []uint64
	ranks  []byte
}

func (h *HLL) insert(hash uint64) {
	if h.ranks != nil {
		h.raise(int(hash%registers), byte(min(bits.TrailingZeros64(hash>>indexBits)+1, maxRank)))
		return
	}
	if at, found := slices.BinarySearch(h.hashes, hash); !found {
		h.hashes = slices.Insert(h.hashes, at, hash)
	}
	if len(h.hashes) > maxHashes {
		h.useRegisters()
	}
}

func (h *HLL) raise(register int, rank byte) { h.ranks[register] = max(h.ranks[register], rank) }

func (h *HLL) useRegisters() {
	if h.ranks == nil {
		h.ranks = make([]byte, registers)
	}
	for _, hash := range h.hashes {
		h.insert(hash)
	}
	h.hashes = nil
}

// Add implements Accumulator.
func (h *HLL) Add(text []byte) error {
	var raw [singleRoom]byte
	if ok := decodeSingle(&raw, text, 10); ok && raw[0] == hllHashes && raw[1] == 1 {
		h.insert(le.Uint64(raw[2:]))
		return nil
	}
	return decode(text, h.read)
}

func (h *HLL) read(layout byte, body []byte) error {
	var ok bool
	switch layout {
	case hllEmpty:
		ok = len(body) == 0
	case hllHashes:
		for body, ok = counted(body, 1, 8); ok && len(body) > 0; body = body[8:] {
			h.insert(le.Uint64(body))
		}
	case hllSparse:
		h.useRegisters()
		for body, ok = counted(body, 4, 3); ok && len(body) > 0; body = body[3:] {
			register, rank := int(le.Uint16(body)), body[2]
			ok = register < registers && rank <= maxRank
			h.raise(register%registers, rank)
		}
	case hllFull:
		h.useRegisters()
		ok = len(body) == registers && slices.Max(body) <= maxRank
		for i := 0; ok && i < registers; i++ {
			h.raise(i, body[i])
		}
	default:
		return errLayout
	}
	if !ok {
		return errDamaged
	}
	return nil
}

// AppendTo implements Accumulator.
func (h *HLL) AppendTo(dst []byte) []byte {
	used := len(h.ranks) - bytes.Count(h.ranks, []byte{0})
	switch {
	case len(h.hashes) > 0:
		return encode(dst, appendWords([]byte{hllHashes, byte(len(h.hashes))}, h.hashes))
	case used == 0:
		return append(dst, Empty...)
	case used > maxSparse:
		return encode(dst, append([]byte{hllFull}, h.ranks...))
	}
	raw := le.AppendUint32([]byte{hllSparse}, uint32(used))
	for register, rank := range h.ranks {
		if rank > 0 {
			raw = append(le.AppendUint16(raw, uint16(register)), rank)
		}
	}
	return encode(dst, raw)
}

// Bytes implements Accumulator.
func (h *HLL) Bytes() int { return 8*cap(h.hashes) + len(h.ranks) }

// Count estimates the number of distinct values. The estimator is from Ertl, "New cardinality estimation
// algorithms for HyperLogLog sketches" (2017), without the correction for counts near 2^64.
func (h *HLL) Count() uint64 {
	if h.ranks == nil {
		return uint64(len(h.hashes))
	}
	var histogram [maxRank + 1]int
	for _, rank := range h.ranks {
		histogram[rank]++
	}
	var sum float64
	for _, n := range slices.Backward(histogram[1:]) {
		sum = (sum + float64(n)) / 2
	}
	empty := float64(histogram[0]) / registers
	sigma := empty
	for k := range 64 {
		empty *= empty
		sigma += math.Ldexp(empty, k)
	}
	return uint64(min(math.Round(registers*registers/(2*math.Ln2)/(sum+registers*sigma)), 1<<62))
}
