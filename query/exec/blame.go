package exec

import (
	"errors"

	"dorisgo/doriserr"
	"dorisgo/storage/tablescan"
)

// blame finds out whether an error is that of a pinned tablet: one of its files is gone, or not as
// it was written. Such an error is Corrupt and says where, so that another replica is read, and
// the replica here is out of service until it is repaired. A scan's other errors say where too.
// The rest, and nil, stay as they are.
func (e *Executor) blame(p pins, err error) error {
	if err == nil {
		return nil
	}
	for _, s := range p {
		if bad := s.Damage(err); bad != nil {
			return e.failed(s.TabletID, doriserr.New(doriserr.Corrupt, "%v", err))
		}
	}
	if scan, ok := errors.AsType[*tablescan.Error](err); ok {
		return e.failed(scan.TabletID, scan.Unwrap())
	}
	return err
}
