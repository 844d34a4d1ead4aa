package meta

import "dorisgo/doriserr"

// RegisterFrontend makes a starting FE known. Its boot epoch has to be higher than
// that of its last registration, whose statements are refused from now on and whose named locks are freed. The State
// gives it a number. Result.ID is that. Whether it votes is what AddFrontend said of
// its address, or its own wish at the first registration.
type RegisterFrontend struct {
	RequestID [16]byte
	Frontend  Frontend
}

func (c *RegisterFrontend) apply(s *State) (Result, error) {
	fe, old := c.Frontend, s.frontends[c.Frontend.ID]
	if s.FrontendDropped(fe.ID) {
		return Result{}, doriserr.New(doriserr.Conflict, "frontend %s was dropped from the cluster: empty its meta_dir to let it join again as a new one", fe.ID)
	}
	if old != nil && old.BootEpoch > 0 && fe.BootEpoch <= old.BootEpoch {
		return Result{}, doriserr.New(doriserr.StaleEpoch,
			"frontend %s has registered in boot epoch %d, this is %d: its meta_dir is an older copy, or another process uses a copy; empty it to join as a new frontend", fe.ID, old.BootEpoch, fe.BootEpoch)
	}
	if err := s.Admits(fe.Version, fe.FeatureLevel); err != nil {
		return Result{}, err
	}
	fe.Number = 0
	if old != nil {
		fe.Number, fe.Observer = old.Number, old.Observer
		fe.Site, fe.Directory = old.Site, old.Directory
	}
	if fe.BootEpoch > 0 && fe.Number == 0 {
		if fe.Number = s.freeNumber(); fe.Number == 0 {
			return Result{}, doriserr.New(doriserr.ExceededLimit, "a cluster has 255 frontends at most: drop one first")
		}
	}
	for id, other := range s.frontends {
		switch {
		case id == fe.ID || other.RaftAddr != fe.RaftAddr || other.Dropped:
		case other.Expected():
			fe.Observer = other.Observer
			delete(s.frontends, id)
		default:
			// An address is not an identity: whoever shows up there has it, and the other
			// one has none until it registers again.
			next := edit(s.frontends, id)
			next.Host, next.RaftAddr, next.RPCAddr = "", "", ""
		}
	}
	s.frontends[fe.ID] = &fe
	delete(s.requests, fe.ID)
	s.locks.forget(fe.ID)
	return Result{ID: int64(fe.Number), BootEpoch: fe.BootEpoch}, nil
}

// freeNumber is the lowest number that no FE has, 0 if there is none.
func (s *State) freeNumber() uint8 {
	var taken [256]bool
	for _, f := range s.frontends {
		taken[f.Number] = true
	}
	for n := 1; n < len(taken); n++ {
		if !taken[n] {
			return uint8(n)
		}
	}
	return 0
}

// AddFrontend announces an FE that will listen for raft at an address, and says
// whether it votes.
type AddFrontend struct {
	RaftAddr string
	Observer bool
}

func (c *AddFrontend) apply(s *State) (Result, error) {
	if s.FrontendAt(c.RaftAddr) != nil {
		return Result{}, doriserr.New(doriserr.Analysis, "frontend already exists: %s", c.RaftAddr)
	}
	s.frontends[c.RaftAddr] = &Frontend{ID: c.RaftAddr, RaftAddr: c.RaftAddr, Observer: c.Observer}
	return Result{}, nil
}

// DropFrontend removes an FE for good: its id may not register again. Its number may go
// to another one.
type DropFrontend struct {
	ID string
}

func (c *DropFrontend) apply(s *State) (Result, error) {
	s.dropFrontend(c.ID)
	return Result{}, nil
}

func (s *State) dropFrontend(id string) {
	switch fe := s.Frontend(id); {
	case fe == nil: // it is dropped already
	case fe.Expected():
		delete(s.frontends, id)
	default:
		s.frontends[id] = &Frontend{ID: id, Dropped: true}
		delete(s.requests, id)
	}
}

// FrontendAt is the FE that listens for raft at an address (host:port), nil if
// there is none.
func (s *State) FrontendAt(raftAddr string) *Frontend {
	return firstWhere(s.Frontends(), func(f *Frontend) bool { return f.RaftAddr == raftAddr })
}
