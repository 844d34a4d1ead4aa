package locks

import (
	"context"
	"errors"
	"strings"
	"time"
	"unicode/utf8"

	"dorisgo/doriserr"
	"dorisgo/meta"
)

const (
	// maxName is MySQL's limit, in characters.
	maxName = 64
	// maxHeld bounds the different locks of one connection.
	maxHeld = 256
)

// Name identifies a lock. ParseName makes one.
type Name string

// ParseName checks the name of a lock. As in MySQL, its case does not matter.
func ParseName(text string) (Name, error) {
	if text == "" || !utf8.ValidString(text) || utf8.RuneCountInString(text) > maxName {
		return "", doriserr.New(doriserr.LockName, "Incorrect user-level lock name '%.80s': a name is a text of 1 to %d characters", strings.ToValidUTF8(text, "?"), maxName)
	}
	return Name(strings.ToLower(text)), nil
}

// Owner has the locks of one connection, and belongs to that connection's goroutine.
type Owner struct {
	table      *Table
	connection uint32
	held       map[Name]*hold
}

// hold is a lock that was taken count times.
type hold struct {
	*request
	count int64
}

// NewOwner returns the Owner for a connection, which must call ReleaseAll when it ends.
func (t *Table) NewOwner(connection uint32) Owner { return Owner{table: t, connection: connection} }

// Get takes a lock for the connection's user, or reports false if other connections hold it for longer than wait.
func (o *Owner) Get(ctx context.Context, user string, name Name, wait time.Duration) (bool, error) {
	if h := o.held[name]; h != nil {
		h.count++
		return true, nil
	}
	if len(o.held) == maxHeld {
		return false, doriserr.New(doriserr.ExceededLimit, "a connection can hold at most %d named locks: release some first", maxHeld)
	}
	deadline := time.Now().Add(wait)
	_, taken, err := o.Holder(ctx, name)
	if err != nil || taken && wait == 0 { // a client that polls writes nothing to the log
		return false, err
	}
	r, err := o.table.add(o.connection, user, string(name), deadline)
	if err != nil {
		return false, err
	}
	select {
	case err = <-r.answer:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if err == nil {
		if o.held == nil {
			o.held = map[Name]*hold{}
		}
		o.held[name] = &hold{r, 1}
		return true, nil
	}
	o.table.release(r)
	if errors.Is(err, errTimeout) {
		return false, nil
	}
	return false, err
}

// Release undoes one Get, and reports whether the connection held the lock.
func (o *Owner) Release(name Name) bool {
	h := o.held[name]
	if h == nil {
		return false
	}
	h.count--
	if h.count == 0 {
		delete(o.held, name)
		o.table.release(h.request)
	}
	return true
}

// ReleaseAll frees the connection's locks, and returns how many calls of Get that undoes.
func (o *Owner) ReleaseAll() (count int64) {
	if len(o.held) == 0 {
		return 0
	}
	var requests []*request
	for _, h := range o.held {
		requests, count = append(requests, h.request), count+h.count
	}
	o.held = nil
	o.table.release(requests...)
	return count
}

// Holder is the connection that holds a lock, on any frontend, after all changes that were acknowledged before the call.
func (o *Owner) Holder(ctx context.Context, name Name) (connection uint32, held bool, err error) {
	if err := o.table.cfg.CatchUp(ctx); err != nil {
		return 0, false, err
	}
	o.table.cfg.View(func(st *meta.State) { connection, held = st.NamedLocks().Holder(string(name)) })
	return connection, held, nil
}

// Check fails if the connection may have lost a lock. It precedes each statement, because a
// process that was paused may run a statement before Table.Run has closed the connection.
func (o *Owner) Check() error {
	if len(o.held) == 0 {
		return nil
	}
	t := o.table
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, h := range o.held {
		if t.requests[h.ID] == nil || !time.Now().Before(t.until) {
			t.cfg.Kill(o.connection)
			return errLost
		}
	}
	return nil
}
