CREATE TABLE t (k INT, hits BIGINT SUM, least INT MIN, most DATE MAX, last STRING REPLACE, title STRING REPLACE_IF_NOT_NULL)
AGGREGATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2;
INSERT INTO t VALUES (1, 1, 5, '2024-01-01', 'a', 'Home'), (1, 2, 3, '2023-01-01', 'b', NULL), (2, NULL, NULL, NULL, NULL, NULL);
-- read 2
INSERT INTO t SELECT number % 100, number, number, '2025-01-01', NULL, NULL FROM numbers("number" = "1000");
-- read 100
DELETE FROM t WHERE k < 10;
-- read 90
INSERT INTO t VALUES (1, 1, 1, NULL, 'anew', NULL), (50, -1, -1, NULL, 'more', 'Fifty');
-- read 91
ALTER TABLE t ADD COLUMN bytes BIGINT SUM DEFAULT "0";
-- read 91
INSERT INTO t (k, bytes) VALUES (50, 10), (50, 20);
-- read 91
