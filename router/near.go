package router

import "slices"

// Near are the backends of a zone that are not busy. Among equally sound backends, they get the work. The zero value has none.
type Near struct {
	Zone string
	Busy []int64
}

// Has reports whether a backend is among them.
func (n Near) Has(id int64, zone string) bool {
	return n.Zone != "" && zone == n.Zone && !slices.Contains(n.Busy, id)
}

// SetBusy replaces the list of the backends that have too much work. It is not changed afterwards.
func (r *Router) SetBusy(ids []int64) { r.busy.Set(ids) }

// Near returns those of a zone.
func (r *Router) Near(zone string) Near { return Near{zone, r.busy.Get()} }
