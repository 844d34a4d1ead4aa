package duck

import "sync"

// offers has the Go values that the SQL of running queries refers to by name. The connection is part of
// the key, so no query can reach those of another.
var offers sync.Map

type offerKey struct {
	conn connKey
	name string
}

// offer lets the connection's statements find v, until it closes.
func (c *conn) offer(name string, v any) {
	c.offers = append(c.offers, name)
	offers.Store(offerKey{c.key(), name}, v)
}

// offered returns nil for an unknown name.
func offered(conn connKey, name string) any {
	v, _ := offers.Load(offerKey{conn, name})
	return v
}
