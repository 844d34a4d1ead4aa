package show

import "dorisgo/fe/backends"

// The cures of links and disks, whichever node has them.
const (
	cureLink = "check the firewalls, network policies, routes and MTUs between these nodes, and their advertise_host. Dropping a node does not help"
	cureDisk = "check that disk and the kernel's log. If the disk fails, replace it"
)

// nodeFaults lists the links and disks that fail, and those that are only slow.
func (s *Server) nodeFaults() (failing, slow []Problem) {
	for _, f := range s.Cluster.Faults() {
		p := Problem{Kind: problemLink, BackendID: f.BackendID, What: f.What, Cure: cureLink}
		if f.Disk {
			p.Kind, p.Cure = problemDisk, cureDisk
		}
		if f.Slow {
			slow = append(slow, p)
		} else {
			failing = append(failing, p)
		}
	}
	return failing, slow
}

// brokenBackends has the worst fault of each broken backend.
func (s *Server) brokenBackends() map[int64]backends.Fault {
	broken := map[int64]backends.Fault{}
	for _, f := range s.Cluster.Faults() {
		if f.Broken && !broken[f.BackendID].Unreached {
			broken[f.BackendID] = f
		}
	}
	return broken
}
