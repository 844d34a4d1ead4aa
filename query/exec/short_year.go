package exec

import (
	"sync/atomic"

	"dorisgo/rpc/bepb"
)

// shortYear passes on one of the dates that a request and its parts have doubted.
type shortYear struct {
	found atomic.Pointer[string]
	told  bool
}

// keeping wraps take for a result, whose date it keeps. Several results may come at a time.
func (y *shortYear) keeping(take sender) sender {
	return func(c *bepb.QueryChunk) error {
		if c.ShortYear == "" {
			return take(c)
		}
		y.found.CompareAndSwap(nil, &c.ShortYear)
		return nil
	}
}

// telling wraps send so that the date precedes the next rows: a reader with a LIMIT does not
// wait for the end.
func (y *shortYear) telling(r *bepb.QueryRequest, send sender) sender {
	return y.keeping(func(c *bepb.QueryChunk) error {
		if c.Block != nil {
			if err := y.tell(r, send); err != nil {
				return err
			}
		}
		return send(c)
	})
}

// tell sends the date once, if r asks for it.
func (y *shortYear) tell(r *bepb.QueryRequest, send sender) error {
	date := y.found.Load()
	if date == nil || y.told || !r.TellShortYear {
		return nil
	}
	y.told = true
	return send(&bepb.QueryChunk{ShortYear: *date})
}
