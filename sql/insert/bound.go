package insert

// Bind takes parameters that were taken apart already: types holds n of them, nulls is
// the NULL bitmap, values the bytes back to back. They are aliased until the next Bind
// or Parse. The values are checked as a Decoder reads them.
func (p *Params) Bind(types []ParamType, nulls, values []byte, long [][]byte) {
	p.types, p.known = types, true
	p.count, p.nulls, p.values, p.long = len(types), nulls, values, long
	p.rewind()
}

// checkRest checks the parameters that were not read, and the one at which reading failed.
func (p *Params) checkRest() error {
	for p.at < p.count {
		if _, _, ok := p.next(); !ok {
			return errValue(p.at, p.types[p.at].Type)
		}
	}
	return nil
}
