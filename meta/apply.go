package meta

import (
	"errors"

	"dorisgo/doriserr"
	"dorisgo/meta/txn"
)

// Apply decides a command at a raft index. It is deterministic and touches
// only the State. An error is a decision: a *doriserr.Error, the same on every
// FE, that left the State as it was. The command is not kept and may be used
// again.
func (s *State) Apply(index uint64, c Command) (Result, error) {
	s.index = index
	inner, t := unwrap(c)
	if t == nil {
		return Result{Index: index}, doriserr.New(doriserr.Internal, "command %T has no rule", inner)
	}
	if st, ok := c.(*Statement); ok {
		return st.apply(s)
	}
	id := field[[16]byte](c, t.requestID)
	if id == nil || *id == [16]byte{} || t.flags&ownRepeats != 0 {
		return s.answer(c, t).get()
	}
	a := s.answers.byID[*id]
	if a == nil {
		a = s.answer(c, t)
		if _, err := a.get(); !errors.Is(err, txn.ErrLeaseHeld) { // the same request comes back after the lease
			s.answers.add(*id, a)
		}
	}
	return a.get()
}

// answer decides a command for the first time.
func (s *State) answer(c Command, t *commandType) *answer {
	res, err := c.apply(s)
	if err == nil && t.flags&changesCatalog != 0 {
		s.catalogIndex = s.index
	}
	if err == nil && len(s.overwritten) > 0 {
		s.settleOverwrites()
	}
	if len(s.erasures) > 0 {
		s.recordErasures()
	}
	s.book.Archive()
	res.Index = s.index
	return &answer{res, decision(err)}
}

// decision is err as the Error that clients see.
func decision(err error) *doriserr.Error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*doriserr.Error](err); ok {
		return e
	}
	return doriserr.New(doriserr.Internal, "%s", err)
}

// newID gives the next id.
func (s *State) newID() int64 {
	id := s.nextID
	s.nextID++
	return id
}
