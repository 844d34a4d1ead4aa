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
			if st.FeatureLevel() < meta.OwnerLevel {
				p.Cure = fmt.Sprintf("finish the upgrade to feature level %d. Then, %s", meta.OwnerLevel, p.Cure)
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
