package plan

import (
	"slices"

	"dorisgo/doriserr"
)

// Avoid has the places that a plan does not use, because they failed before.
type Avoid []doriserr.Place

// hasBackend reports whether a backend is avoided altogether.
func (a Avoid) hasBackend(id int64) bool { return slices.Contains(a, doriserr.Place{BackendID: id}) }

// hasReplica reports whether a tablet is not to be read on a backend.
func (a Avoid) hasReplica(tablet, backend int64) bool {
	return a.hasBackend(backend) || slices.Contains(a, doriserr.Place{BackendID: backend, TabletID: tablet})
}
