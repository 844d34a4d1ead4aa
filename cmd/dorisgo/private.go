package main

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"

	"dorisgo/conf"
)

// createPrivately closes the files that this process makes from now on to other users.
func createPrivately() { syscall.Umask(syscall.Umask(0o027) | 0o027) }

// closeToOthers does the same for paths that an earlier release or an operator has made. What lies below a closed
// directory is out of reach, whatever its own mode.
func closeToOthers(log *slog.Logger, paths ...string) {
	for _, path := range paths {
		info, err := os.Stat(path)
		// Others depend on a device, and on a sticky directory such as /tmp.
		if err == nil && info.Mode()&0o007 != 0 && info.Mode()&(fs.ModeSticky|fs.ModeDevice) == 0 {
			err = os.Chmod(path, info.Mode()&^0o007)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			log.Warn("other users of this machine may be able to read the node's files: run chmod o= on this path", "path", path, "err", err)
		}
	}
}

func pathsOfFE(c *conf.FE) []string { return []string{c.MetaDir.Get(), c.LogFile.Get()} }

func pathsOfBE(c *conf.BE) []string {
	paths := append(c.WALPath.List(";"), c.SpillPath.Get(), c.LogFile.Get())
	for _, root := range c.Roots.List(";") {
		root = filepath.Clean(root)
		paths = append(paths, root, root+".wal", root+".errorlog", root+".spool", root+".spill")
	}
	return paths
}
