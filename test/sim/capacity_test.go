package sim

import (
	"fmt"
	"math/rand/v2"
	"path"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Disks of a few megabytes stand for real ones. So they count only the files of tablets and the trash: Pebble's files
// would be most of such a disk, and are little of a real one. The WAL has a disk of its own.
const (
	// floorBytes must stay free. Writes never fail for lack of space, since loads and clones stop there.
	floorBytes = 16 << 10
	// The table bulk begins with bulkSize bytes in each replica. Balancing takes much smaller tablets for empty.
	bulkBuckets, bulkSize = 12, 1200 << 10
)

// capacity is that of a backend's storage root.
type capacity struct {
	// total is 0 for a disk that never fills, and foreign is what other programs take.
	total, foreign atomic.Int64
}

func (n *node) setCapacity(bytes int64) {
	n.c.note("sim", "the disk of %s has %d KB", n.name, bytes>>10)
	n.capacity.total.Store(bytes)
}

// usage is that of a storage root with a capacity.
func (d *disk) usage() vfs.DiskUsage {
	n := d.incarnation.node
	total, used := n.capacity.total.Load(), n.capacity.foreign.Load()
	for _, dir := range []string{"data", "trash"} {
		for _, name := range filesIn(d.MemFS, path.Join(n.root(), dir)) {
			if info, err := d.Stat(name); err == nil { // or it was removed meanwhile
				used += info.Size()
			}
		}
	}
	used = min(used, total)
	return vfs.DiskUsage{AvailBytes: uint64(total - used), TotalBytes: uint64(total), UsedBytes: uint64(used)}
}

// fillDisk has another program take all the space that a backend has left.
func (c *cluster) fillDisk(n *node) {
	c.note("fault", "another program fills the disk of %s", n.name)
	n.capacity.foreign.Add(int64(n.present().disk.usage().AvailBytes))
}

func (c *cluster) createBulk() {
	c.client().mustExec(fmt.Sprintf("CREATE TABLE d.bulk (k BIGINT, noise STRING) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS %d", bulkBuckets))
}

// bulkLoad has about so many bytes, which hardly compress.
func bulkLoad(rng *rand.Rand, bytes int) *load {
	const rowBytes, digits = 2000, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ+-"
	l := &load{mode: ungroup, stream: true, into: "bulk", columns: "k,noise"}
	for range bytes / rowBytes {
		noise := make([]byte, rowBytes*8/6) // a digit has six bits
		for i := range noise {
			noise[i] = digits[rng.IntN(len(digits))]
		}
		l.data = append(l.data, []any{rng.Int64(), string(noise)})
	}
	return l
}
