package show

import (
	"fmt"
	"strings"

	"dorisgo/meta"
	"dorisgo/sql/token"
)

// folderDoubts has the reasons why a cluster may not own its folder in a resource.
var folderDoubts = map[meta.Ownership]string{
	meta.FolderUnproven:  "the folder is older than the record of its owner",
	meta.FolderShared:    "another cluster has used the folder, and one of the two is a copy of the other",
	meta.FolderCopied:    "the meta_dir of a frontend was copied or moved, or its host has changed, so this cluster may be a copy",
	meta.FolderRecovered: "the metadata was recovered, so this cluster may be a copy",
}

// doubtedFolders lists the resources in which nothing is deleted. An upgrade alone leads only to a notice.
func (s *Server) doubtedFolders() (problems, notices []Problem) {
	s.Catalog.View(func(st *meta.State) {
		for _, r := range st.Resources() {
			if r.Ownership == meta.FolderOwned {
				problems = append(problems, overdueDeletions(r, st.Clock())...)
				continue
			}
			name := r.Name
			if strings.Contains(name, "-") {
				name = string(token.AppendName(nil, name))
			}
			p := Problem{
				Kind: problemFolderOwner,
				What: fmt.Sprintf("no objects are deleted in %s/%s of resource %s, since its owner is in doubt: %s. Erased partitions that wait: %d",
					r.Location, st.ClusterID(), r.Name, folderDoubts[r.Ownership], len(r.ErasedAt)),
				Cure: "in a copy that is only a trial, do nothing. In the one cluster that is to keep the rows, once all others have stopped for good, run ADMIN CLAIM RESOURCE " + name,
			}
			if r.Ownership == meta.FolderUnproven {
				notices = append(notices, p)
			} else {
				problems = append(problems, p)
			}
		}
	})
	return problems, notices
}

// overdueDeletions reports an owned folder whose deletions have failed for a day, by the FSM's clock.
func overdueDeletions(r *meta.Resource, clock int64) []Problem {
	overdue := 0
	for _, at := range r.ErasedAt {
		if clock-at >= 2*meta.ErasedGrace.Milliseconds() {
			overdue++
		}
	}
	if overdue == 0 {
		return nil
	}
	return []Problem{{
		Kind: problemCooling,
		What: fmt.Sprintf("deletions in %s of resource %s are over a day late. Erased partitions that wait: %d", r.Location, r.Name, overdue),
		Cure: "the leader's log has the reason. Deleting also needs the write of an empty object, so check the keys, and make room in a full bucket",
	}}
}

// stalledCooling has a problem for each cooling.Stall.
func (s *Server) stalledCooling() (list []Problem) {
	stalls := s.Cooler.Stalls()
	s.Catalog.View(func(st *meta.State) {
		for _, stall := range stalls {
			on, table := namedTable(st, stall.TableID)
			list = append(list, Problem{
				Kind: problemCooling, On: on,
				What: fmt.Sprintf("the cluster cannot %s of %s: %s", stall.Work, table, stall.Reason),
				Cure: "remove the reason, mostly a backend that is down or a refusal by S3. The leader tries again by itself",
			})
		}
	})
	return list
}
