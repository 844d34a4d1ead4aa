package e2e

import (
	"fmt"
	"testing"
)

// TestStatementsOfOtherSuites: small things at which the scripts of Doris and MariaDB stop.
func TestStatementsOfOtherSuites(t *testing.T) {
	t.Parallel()
	s := connect(t, startAlone(t, noFaults).address(""))
	const buckets = " DISTRIBUTED BY HASH(k) BUCKETS 1"
	for _, tt := range [][2]string{
		{"CREATE DATABASE db"}, {"USE db"},
		{"SELECT count(*) FROM information_schema.engines WHERE engine = 'InnoDB' AND support = 'YES'", "[[1]]"},
		{"SET enable_fold_constant_by_be = true, debug_skip_fold_constant = true, experimental_enable_nereids_planner = true, check_overflow_for_decimal = true"},
		{"CREATE TABLE u (k INT, v INT) UNIQUE KEY(k)" + buckets + ` PROPERTIES ("enable_unique_key_merge_on_write" = "false",
			"enable_mow_light_delete" = "true", "storage_type" = "COLUMN", "compaction_policy" = "time_series")`},
		{"SHOW COUNT(*) WARNINGS", "[[3]]"},
		{"CREATE TABLE h (k DATE) PARTITION BY RANGE(k) ()" + buckets + ` PROPERTIES ("dynamic_partition.time_unit" = "DAY", "dynamic_partition.prefix" = "p",
			"dynamic_partition.end" = "1", "dynamic_partition.start" = "-2147483648", "dynamic_partition.history_partition_num" = "0",
			"dynamic_partition.create_history_partition" = "true")`},
		{"CREATE TABLE d (k INT, d DATE) DUPLICATE KEY(k)" + buckets},
		{"INSERT INTO d VALUES (1, '2001-01-01'), (2, '9999-01-01'), (3, '9999-01-01'), (4, '9999-01-01'), (5, '9999-01-01')"},
		{`ADMIN SET FRONTEND CONFIG ("commit_timeout_second" = "60")`},
		{"SET @v = 2"},
		{"DELETE FROM d WHERE d < date_sub(curdate(), INTERVAL 1 DAY)"},
		{"DELETE FROM d WHERE k = @v AND d >= CAST('9999-01-01' AS DATE)"},
		{"DELETE FROM d WHERE k BETWEEN @v + 2 AND 2 * 2"},
		{"SELECT k FROM d ORDER BY k", "[[3] [5]]"},
	} {
		if got := fmt.Sprint(s.run(tt[0])); tt[1] != "" && got != tt[1] {
			t.Errorf("%s: %s, want %s", tt[0], got, tt[1])
		}
	}
	for _, stmt := range []string{
		"DELETE FROM d WHERE k < rand() * 9", "DROP TABLE u, missing",
		"CREATE TABLE p (k INT NOT NULL) PARTITION BY LIST(k) (PARTITION a VALUES IN ('1', '7.9'))" + buckets,
		"CREATE TABLE p (k DATE) PARTITION BY RANGE(k) (PARTITION a VALUES LESS THAN ('2024-01-01 12:00:00'))" + buckets,
	} {
		if _, err := s.try(stmt); err == nil {
			t.Errorf("%s is accepted", stmt)
		}
	}
	s.run("DROP TABLE u, db.h")
	s.run("DROP TABLE IF EXISTS u, d")
	if left := s.run("SHOW TABLES"); len(left) != 0 {
		t.Errorf("%v are left", left)
	}
}
