package main

import (
	"context"
	"path/filepath"
	"slices"
	"syscall"

	"dorisgo/bench"
)

// startMySQL gives it what MariaDB has: 1 GB each of buffer pool and redo log, a sync for each group
// of commits, and neither a binary log nor the performance schema.
func startMySQL(ctx context.Context, s *bench.Server, installed string) error {
	port := s.FreePort(ctx)
	program := filepath.Join(installed, "bin", "mysqld")
	// Only root heeds --user, and is refused without it.
	common := []string{"--no-defaults", "--user=root", "--datadir=" + filepath.Join(s.Dir, "data"), "--tmpdir=" + s.Dir, "--innodb-redo-log-capacity=1G"}
	if err := s.Prepare(ctx, program, "mysqld", slices.Concat(common, []string{"--initialize-insecure"})...); err != nil {
		return err
	}
	s.Login = bench.Login{Addr: loopback + port, User: "root"}
	return s.Serve(ctx, syscall.SIGKILL, s.Login.Try, program, slices.Concat(common, []string{
		"--bind-address=127.0.0.1", "--port=" + port, "--socket=" + filepath.Join(s.Dir, "s"), "--mysqlx=OFF", "--max-connections=1000",
		"--innodb-flush-log-at-trx-commit=1", "--innodb-buffer-pool-size=1G", "--skip-log-bin", "--performance-schema=OFF",
		"--innodb-log-writer-threads=OFF", // as its manual advises for few cores
	})...)
}
