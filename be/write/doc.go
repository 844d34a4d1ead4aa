// Package write takes blocks of rows and returns their commit. It does not know how the rows reached the backend.
//
// A Writer stores rows in one of three ways: in a group (group.go), in a transaction of their own (txn.go), or under
// a table lease, if they depend on the stored rows (lease.go). Package groupcommit keeps the groups, and be/sink
// talks to the replicas and the leader. A Service takes the blocks that frontends send (service.go), an Inserter
// those of INSERT … SELECT (insert.go), and a Copier those of a schema change (copy.go).
// A small direct write joins the group on its table's backend (forward.go).
//
// A default INSERT (off_mode) joins no group. It goes from the Service to Writer.commitItem (item.go). If it is small,
// it becomes a member (member.go) of its table's next draft (share.go), which be/sink writes, and then begins and
// commits with one command. If the INSERT may not share, or the draft fails, it begins a transaction, which
// Writer.drive writes and commits or aborts (drive.go).
//
// Invariants:
//   - A load joins a group completely or not at all, since a group cannot take half of a load back.
//   - A load whose outcome is not known is not written again (drive.go), and leaves no transaction open (abort.go).
package write
