package exec

import "dorisgo/doriserr"

// blame finds out whether an error is that of a pinned tablet: one of its files is gone, or not as
// it was written. Such an error is Corrupt and says where, so that another replica is read, and
// the replica here is out of service until it is repaired. Others stay as they are.
func (e *Executor) blame(p pins, err error) error {
	for _, s := range p {
		if bad := s.Damage(err); bad != nil {
			return e.failed(s.TabletID, doriserr.New(doriserr.Corrupt, "%v", err))
		}
	}
	return err
}
