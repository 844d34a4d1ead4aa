package testcluster

import "testing"

// printedTable has what Doris prints for a table of logs.
const printedTable = `CREATE TABLE logs (
  ts datetimev2(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3), n int(11) NULL DEFAULT "0", line text NULL, tags array<text> NULL DEFAULT "[]",
  v variant<PROPERTIES ("variant_max_subcolumns_count" = "2048","variant_enable_typed_paths_to_sparse" = "false","variant_enable_nested_group" = "false")> NULL,
  INDEX words (line) USING INVERTED PROPERTIES("lower_case" = "true", "parser" = "chinese", "parser_mode" = "fine_grained", "support_phrase" = "true") COMMENT ''
) ENGINE=OLAP DUPLICATE KEY(ts) COMMENT 'OLAP'
PARTITION BY RANGE(ts) (PARTITION p VALUES [('0000-01-01 00:00:00'), (MAXVALUE)) ("storage_medium" = "SSD"))
DISTRIBUTED BY RANDOM BUCKETS AUTO ROLLUP (by_n (n, ts), by_ts (ts) DUPLICATE KEY (ts))
PROPERTIES ("replication_allocation" = "tag.location.default: 1", "min_load_replica_num" = "1", "is_being_synced" = "false", "file_cache_ttl_seconds" = "0",
"dynamic_partition.enable" = "false", "dynamic_partition.time_unit" = "DAY", "dynamic_partition.time_zone" = "Asia/Shanghai", "dynamic_partition.start" = "-2147483648",
"dynamic_partition.end" = "3", "dynamic_partition.prefix" = "p", "dynamic_partition.hot_partition_num" = "2", "dynamic_partition.storage_policy" = "",
"compaction_policy" = "time_series", "time_series_compaction_empty_rowsets_threshold" = "5", "time_series_compaction_level_threshold" = "1",
"storage_vault_id" = "1", "storage_vault_name" = "built_in", "binlog.enable" = "false", "binlog.max_bytes" = "9223372036854775807", "tde_algorithm" = "PLAINTEXT")`

func TestSchemasOfDoris(t *testing.T) {
	t.Parallel()
	s := connect(t, startWith(t, Options{Frontends: 1, Backends: 1}), 0)
	s.script("CREATE DATABASE other\nCREATE DATABASE d\nUSE d\nSET exec_mem_limit = 4G\nSELECT @@exec_mem_limit => 4294967296")
	const async, ordinary = " BUILD IMMEDIATE REFRESH AUTO ON SCHEDULE EVERY 1 HOUR ", "it is an ordinary view"
	for _, tt := range [][2]string{
		{printedTable, "the parser chinese has no dictionary"},
		{`CREATE TABLE u (k INT, j INT) UNIQUE KEY(k) CLUSTER BY (j) DISTRIBUTED BY HASH(k) PROPERTIES ("replication_num" = "1")`, "CLUSTER BY"},
		{`ALTER TABLE logs SET ("binlog.enable" = "true", "binlog.ttl_seconds" = "60")`, "binlog.ttl_seconds has no effect"},
		{`ALTER TABLE logs SET ("bloom_filter_columns" = "n")`, "is ignored"},
		{`ALTER TABLE logs MODIFY PARTITION (*) SET ("storage_medium" = "HDD")`, "storage_medium has no effect"},
		{`ALTER TABLE logs ADD ROLLUP r (n) FROM by_n PROPERTIES ("timeout" = "9"), s (ts)`, "ROLLUP has no effect"},
		{`ALTER TABLE logs DROP ROLLUP r, s`, "ROLLUP has no effect"},
		{`ANALYZE TABLE logs (n) WITH SYNC WITH SAMPLE PERCENT 10`, "no effect"},
		{`ANALYZE DATABASE d WITH FULL WITH SYNC`, "no effect"},
		{`CREATE MATERIALIZED VIEW joined (a, b)` + async + `DUPLICATE KEY(a) PARTITION BY (date_trunc(ts, 'day')) DISTRIBUTED BY RANDOM BUCKETS 2
			PROPERTIES ("min_load_replica_num" = "-1", "storage_format" = "V2") AS SELECT internal.d.logs.n, u.j FROM internal.d.logs JOIN u ON n = k`, ordinary},
		{`CREATE MATERIALIZED VIEW kinds` + async + `AS SELECT n, count(DISTINCT line) c FROM logs GROUP BY n`, ordinary},
		{`CREATE MATERIALIZED VIEW other.v` + async + `AS SELECT n, count(*) c FROM d.logs GROUP BY n`, ordinary},
		{`ALTER MATERIALIZED VIEW joined REFRESH COMPLETE ON MANUAL`, "no effect"},
		{`REFRESH MATERIALIZED VIEW joined COMPLETE`, "no effect"},
	} {
		s.exec(tt[0])
		s.warned(tt[1])
	}
	s.script(`
		INSERT INTO logs (n, line) SELECT number, if(number = 7, '连接超时 retry', '超级用户登录时间') FROM numbers("number" = "40000")
		SELECT n FROM logs WHERE line MATCH_ANY '超时 错误' => 7
		SELECT count(*) FROM logs WHERE NOT line MATCH_ALL '用户 时间' => 1
		INSERT INTO u VALUES (7, 8), (9, 9)
		DELETE FROM u WHERE k == 9
		SELECT j FROM u WHERE k==7 => 8
		SELECT * FROM joined => 7,8
		SELECT kinds.c, v.c FROM kinds JOIN other.v USING (n) WHERE n = 7 => 1,1
		ALTER MATERIALIZED VIEW kinds SET ("ttl" = "1y") !! keeps no history
		DROP MATERIALIZED VIEW joined
		DROP MATERIALIZED VIEW u !! is not a materialized view
		CREATE MATERIALIZED VIEW m AS SELECT n FROM logs !! not supported in a materialized view
		CREATE MATERIALIZED VIEW m REFRESH AUTO PROPERTIES ("ttl" = "1y") AS SELECT n FROM logs !! not supported in a materialized view
		CREATE MATERIALIZED VIEW m REFRESH AUTO PROPERTIES ("partition_sync_limit" = "3") AS SELECT n FROM logs !! limit the view's times
		CREATE TABLE t (k INT, v VARIANT<'a': INT>) !! schema template
		CREATE TABLE t (k INT, v VARIANT<PROPERTIES ("variant_max" = "1")>) !! Unknown property
		CREATE TABLE twin LIKE u WITH ROLLUP (r)
		CREATE TABLE t (k INT, v ARRAY<FLOAT>, INDEX i (v) USING ANN) !! no vector search
		CREATE TABLE t (k INT, a IPV4) !! keep addresses in a VARCHAR
		CREATE TABLE t (k INT) ROLLUP (r (nope)) !! Unknown column 'nope'
		ALTER TABLE u SET ("binlog.enabled" = "true") !! Unknown table property
		ALTER TABLE u SET ("tde_algorithm" = "AES256") !! encrypt the disks
		ALTER TABLE u SET ("sequence_mapping.j" = "k") !! one sequence column
		ALTER TABLE u SET ("min_load_replica_num" = "2") !! majority
		ALTER TABLE logs MODIFY PARTITION p SET ("mutable" = "false") !! revoke LOAD_PRIV
		ALTER TABLE logs MODIFY PARTITION nope SET ("storage_medium" = "HDD") !! no partition
		ANALYZE TABLE nope !! nope
		ANALYZE DATABASE nope !! nope
		MERGE INTO u USING logs ON k = n WHEN MATCHED THEN DELETE !! MERGE INTO is not supported: INSERT
		CREATE ROW POLICY p ON u AS RESTRICTIVE TO root USING (k = 1) !! ROW POLICY is not supported: grant
		SHOW TABLE STATS u !! TABLE STATS is not supported: queries`)
}
