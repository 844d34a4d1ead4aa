package meta

import (
	"cmp"

	"dorisgo/doriserr"
)

// Site is where a node runs, as its keys zone and machine say. Either may be empty.
type Site struct{ Zone, Machine string }

// Or names the machine by the node's host, unless the machine has a name.
func (s Site) Or(host string) Site { return Site{s.Zone, cmp.Or(s.Machine, host)} }

// HasSites reports whether any backend names its zone or machine.
func (s *State) HasSites() bool {
	for _, b := range s.backends {
		if b.Site != (Site{}) {
			return true
		}
	}
	return false
}

// SetSite records the site of a frontend, or else of a backend in one of its boot epochs.
// A registration leaves the site as it is.
type SetSite struct {
	Frontend  string
	BackendID int64
	BootEpoch uint64
	Site      Site
}

func (c *SetSite) apply(s *State) (Result, error) {
	if c.Frontend != "" {
		f := s.Frontend(c.Frontend)
		if f == nil {
			return Result{}, doriserr.New(doriserr.Conflict, "frontend %s is not registered", c.Frontend)
		}
		edit(s.frontends, f.ID).Site = c.Site
		return Result{}, nil
	}
	if err := s.checkBoot(c.BackendID, c.BootEpoch); err != nil {
		return Result{}, err
	}
	edit(s.backends, c.BackendID).Site = c.Site
	return Result{ID: c.BackendID}, nil
}
