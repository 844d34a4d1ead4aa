package backends

import (
	"dorisgo/meta"
	"dorisgo/rpc/bepb"
)

// Dial returns a BE's plain client, whose errors need doriserr.FromStatus.
func (b *Backends) Dial(be *meta.Backend) (bepb.BackendClient, error) { return b.client(be) }
