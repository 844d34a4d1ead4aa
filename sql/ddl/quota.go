package ddl

import (
	"math"
	"strconv"
	"strings"
)

// Doris gives these quotas to a new database. To set them, or higher ones, removes a quota.
const (
	NoDataQuota    = math.MaxInt64
	NoReplicaQuota = 1 << 30
)

// SetQuota is ALTER DATABASE … SET DATA|REPLICA QUOTA. A Limit of 0 is none.
type SetQuota struct {
	Name     string
	Replicas bool
	Limit    int64
}

// quota reads the rest of an ALTER DATABASE that sets a quota, and returns nil for any other.
func (p *parser) quota(db string) *SetQuota {
	switch {
	case p.Accept("SET", "DATA", "QUOTA"):
		return &SetQuota{Name: db, Limit: p.dataQuota()}
	case p.Accept("SET", "REPLICA", "QUOTA"):
		n := p.integer()
		if n == 0 {
			p.Fail(analysis("a quota of replicas must be larger than 0"))
		}
		if n >= NoReplicaQuota {
			n = 0
		}
		return &SetQuota{Name: db, Replicas: true, Limit: n}
	case p.Accept("SET", "TRANSACTION", "QUOTA"):
		p.refuseWithAdvice("TRANSACTION QUOTA", "max_running_txn_num_per_db holds for all databases")
	}
	return nil
}

func (p *parser) dataQuota() int64 {
	t := p.Next()
	text := strings.TrimSuffix(strings.ToUpper(string(p.Text(t))), "B")
	digits := strings.TrimRight(text, "KMGTP")
	shift, known := map[string]int{"": 0, "K": 10, "M": 20, "G": 30, "T": 40, "P": 50}[text[len(digits):]]
	n, err := strconv.ParseInt(digits, 10, 64)
	if !known || err != nil || n == 0 {
		p.Wrong(t, "a size larger than 0, such as 500M, 100G or 10T")
	}
	if n > (NoDataQuota-1)>>shift {
		return 0
	}
	return n << shift
}
