package json

import "dorisgo/load"

// keptBytes bounds each buffer that a decoder keeps for another body.
const keptBytes = 4 << 10

// Reset makes d a new decoder with the same mapping and options. It keeps nothing of the last body.
func (d *Decoder) Reset(in *load.Input) {
	*d = Decoder{in: in, o: d.o, row: d.row, next: d.next}
	rr := d.row
	clear(rr.fields)
	clear(rr.order) // keys are learned again, since that is when a misspelled one is noticed
	rr.order = rr.order[:0]
	rr.kept = emptied(rr.kept)
	rr.scratch = emptied(rr.scratch)
	rr.rows = nil
}

func emptied(b []byte) []byte {
	if cap(b) > keptBytes {
		return nil
	}
	return b[:0]
}
