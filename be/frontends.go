package be

import (
	"context"
	"slices"
	"strings"

	"dorisgo/internal/fsutil"
)

// frontendsFile lets a backend restart after all frontends have moved away from the configured addresses. Its first
// line is frontendsHeader, and each other line an address.
const frontendsFile = "FRONTENDS"

// frontendsHeader ties the file to this host and configuration. A copy of the root that is started elsewhere
// must not find the original's cluster, and take the original's place.
func (n *Node) frontendsHeader() string {
	return n.cfg.Host + " " + strings.Join(n.cfg.Leader.Seeds(), ",") + "\n"
}

// recordFrontends writes the file whenever the leader names other addresses. One root is enough.
func (n *Node) recordFrontends() func(context.Context) error {
	var written []string
	return func(context.Context) (err error) {
		addrs := slices.Sorted(slices.Values(n.lastReply.Load().GetFrontends()))
		if slices.Equal(addrs, written) {
			return nil
		}
		for _, root := range n.cfg.Roots {
			err = fsutil.WriteFile(n.cfg.FS, n.cfg.FS.PathJoin(root, frontendsFile), []byte(n.frontendsHeader()+strings.Join(addrs, "\n")))
			if err == nil {
				written = addrs
				break
			}
		}
		return err
	}
}

// recallFrontends adds the recorded addresses to those that are tried.
func (n *Node) recallFrontends() {
	for _, root := range n.cfg.Roots {
		text, _ := fsutil.ReadFile(n.cfg.FS, n.cfg.FS.PathJoin(root, frontendsFile)) // without it, the configured addresses remain
		if addrs, ours := strings.CutPrefix(string(text), n.frontendsHeader()); ours {
			n.cfg.Leader.Learn(strings.Fields(addrs)...)
		}
	}
}
