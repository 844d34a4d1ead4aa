package show

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dorisgo/direct"
	"dorisgo/fe/access"
	"dorisgo/meta"
	"dorisgo/rpc/fepb"
)

const cureRefused = "remove the reason soon: senders retry only for a limited time, and a request that stores other rows is not retried"

// senderCures has the reasons for which cureRefused is not the cure.
var senderCures = map[string]string{
	direct.ReasonLogin:      "correct the sender's user and password. Most senders drop these rows",
	direct.ReasonPrivilege:  "grant the sender's user LOAD_PRIV. Most senders drop these rows",
	direct.ReasonTooLarge:   "have the sender send smaller batches. Most senders drop these rows",
	direct.ReasonBadRequest: "correct the sender's settings. Senders drop these rows",
	direct.ReasonBadRows:    "correct the sender or the table. Senders drop these rows, but SHOW STREAM LOAD lists them, and the table may keep them as bad rows",
}

// senderNotices lists the tables and databases whose direct writes keep being refused on any node.
// They are notices, so that no sender can make the cluster count as unhealthy. They quote only rows that the user may see, and none if that is nil.
func (s *Server) senderNotices(user *access.User) (list []Problem) {
	all := s.Cluster.SenderNotices()
	beats := s.Cluster.Reports.Beats()
	for _, b := range s.Catalog.LiveBackends() {
		all = append(all, beats[b.ID].Findings.GetSenderNotices()...)
	}
	slices.SortFunc(all, func(a, b *fepb.SenderNotice) int {
		return cmp.Or(cmp.Compare(a.Db, b.Db), cmp.Compare(a.Table, b.Table), cmp.Compare(b.LastMs, a.LastMs))
	})
	for _, n := range all {
		p := describeSender(n, user != nil && user.SeesRows("", meta.Scope{DB: n.Db, Table: n.Table}))
		if !slices.ContainsFunc(list, func(newer Problem) bool { return newer.On == p.On }) {
			list = append(list, p)
		}
	}
	return list
}

func describeSender(n *fepb.SenderNotice, seesRows bool) Problem {
	target := "table " + n.Db + "." + n.Table
	if n.Db == "" {
		target = "an unknown database"
	} else if n.Table == "" {
		target = "database " + n.Db
	}
	p := Problem{Kind: problemRefusedWrites, On: meta.Scope{DB: n.Db, Table: n.Table}, Cure: cmp.Or(senderCures[n.Reason], cureRefused)}
	what := "direct writes to " + target + " keep being refused"
	if n.Reason == direct.ReasonBadRows {
		what += ", in whole or in part"
	}
	text := n.Text
	if !seesRows && direct.MayQuoteRows(n.Reason) {
		text = withheld
	}
	p.What = fmt.Sprintf("%s (last from %s, %s ago): %s", what, n.Host, max(0, time.Since(time.UnixMilli(n.LastMs))).Round(time.Second), text)
	return p
}
