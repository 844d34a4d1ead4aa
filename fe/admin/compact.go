package admin

import (
	"context"

	"dorisgo/sql/ddl"
)

// compactTable returns when the backends' disks have none of the values that were deleted or replaced before it.
func (s *request) compactTable(ctx context.Context, st *ddl.AdminCompactTable) error {
	ctx, cancel := context.WithTimeout(ctx, s.user.Vars.InsertTimeout())
	defer cancel()
	t, err := s.user.TableOf(st.Name)
	if err != nil {
		return err
	}
	if err := s.AwaitAcknowledged(ctx, ChangeTimeout, t); err != nil { // rows in a WAL may replace others
		return err
	}
	parts, err := t.Named(st.Partitions)
	if err != nil {
		return err
	}
	if len(st.Partitions) == 0 {
		parts = t.WritablePartitions()
	}
	if t.Cools() {
		s.user.Warn("the files that are in S3 keep their deleted values for up to a week")
	}
	return s.Purger.Now(ctx, t, parts)
}
