// Package machine knows what this process may use of the machine.
package machine

import (
	"io/fs"
	"os"
	"path"
	"runtime"
	"strconv"
	"strings"
)

// processors is taken before anybody raises GOMAXPROCS.
var processors = min(runtime.GOMAXPROCS(0), runtime.NumCPU())

// Processors is how many processors this process may keep busy: the machine's, or fewer under
// the CPU quota of a container.
func Processors() int { return processors }

// Memory is the memory in bytes that this process may count on: the machine's, or less
// in a container.
func Memory() int64 {
	total, err := physicalMemory()
	if err != nil {
		total = 4 << 30
	}
	if limit := groupMemory(os.DirFS("/")); limit > 0 {
		total = min(total, limit)
	}
	return total
}

// groupMemory is the least limit of this process's control groups, 0 if there is none.
func groupMemory(root fs.FS) (least int64) {
	list, err := fs.ReadFile(root, "proc/self/cgroup")
	if err != nil {
		return 0
	}
	for line := range strings.Lines(string(list)) {
		// number:controllers:path, without controllers in version 2.
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		dir, file := "sys/fs/cgroup", "memory.max"
		switch {
		case len(parts) < 3:
			continue
		case parts[1] == "memory":
			dir, file = "sys/fs/cgroup/memory", "memory.limit_in_bytes"
		case parts[1] != "":
			continue
		}
		// In a container the path may be the host's: what is not there limits nothing.
		for p := path.Clean("/" + parts[2]); ; p = path.Dir(p) {
			text, err := fs.ReadFile(root, path.Join(dir, p, file))
			n, bad := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
			if err == nil && bad == nil && n > 0 && (least == 0 || n < least) {
				least = n
			}
			if p == "/" {
				break
			}
		}
	}
	return least
}
