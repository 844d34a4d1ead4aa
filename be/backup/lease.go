package backup

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"dorisgo/doriserr"
	"dorisgo/internal/filestore"
)

const (
	// leaseWork is how long the holder of a lease may act. Others respect the lease for
	// leaseMargin longer, which covers late requests and clocks that differ.
	leaseWork   = 5 * time.Minute
	leaseMargin = 5 * time.Minute
	// everything stands for all snapshots; none can have this name.
	everything = "@all"
)

// leased runs work unless another owner holds a lease on the snapshot, which is
// doriserr.Blocked. Everybody writes a lease before looking for others, so of two at least
// one sees the other, even across clusters.
func (r Repository) leased(ctx context.Context, snapshot, owner string, work func(context.Context) error) (err error) {
	end := time.Now().Add(leaseWork)
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	owner = fmt.Sprintf("%.8x", sha256.Sum256([]byte(owner)))
	own := r.path(leases, fmt.Sprintf("%d.%s.%s.%s", end.Add(leaseMargin).Unix(), snapshot, owner, rand.Text()))
	if err := filestore.Put(ctx, r.Store, own, 0, filestore.Bytes(nil)); err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
		defer cancel()
		err = errors.Join(err, r.Store.Remove(ctx, own))
	}()
	names, err := r.list(ctx, leases)
	if err != nil {
		return err
	}
	for _, name := range names {
		fields := strings.Split(name, ".")
		seconds, err := strconv.ParseInt(fields[0], 10, 64)
		switch until := time.Unix(seconds, 0); {
		case err != nil || len(fields) != 4: // a draft
		// No backend whose clock is within the margin writes a lease that ends so late.
		case time.Now().After(until), time.Until(until) > leaseWork+2*leaseMargin:
			if err := r.Store.Remove(ctx, r.path(leases, name)); err != nil {
				return err
			}
		case fields[2] != owner && (fields[1] == snapshot || fields[1] == everything || snapshot == everything):
			return doriserr.New(doriserr.Blocked, "a snapshot is being added to the repository or dropped from it, until %s at the latest: try again", until.UTC().Format(time.RFC3339))
		}
	}
	return work(ctx)
}
