package machine

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
)

// Fingerprint tells a directory from its copies, and stays the same while the directory stays where it is. A copy of the files
// has another inode or time of creation. A snapshot of the volume keeps both, but mostly gets another path, machine or host name.
// What the system does not tell is left out.
func Fingerprint(dir, host string) string {
	path, _ := filepath.Abs(dir)
	path, _ = filepath.EvalSymlinks(path)
	machineID, _ := os.ReadFile("/etc/machine-id")
	inode, created := origin(path)
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%d %d %q %q %q", inode, created, path, machineID, host)))
}
