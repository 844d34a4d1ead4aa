CREATE TABLE t (k INT, name STRING, points INT DEFAULT 7) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2;
INSERT INTO t SELECT number, concat('name', number), number FROM numbers("number" = "1000");
-- read 1000
INSERT INTO t VALUES (1, 'first', 1), (1, 'second', 2), (1000, 'new', 0);
-- read 1001
DELETE FROM t WHERE k = 2;
-- read 1000
DELETE FROM t WHERE points BETWEEN 100 AND 199;
INSERT INTO t (k, __DORIS_DELETE_SIGN__) VALUES (3, 1), (5000, 1);
-- read 899
UPDATE t SET points = -points WHERE k % 10 = 0;
UPDATE t SET name = NULL WHERE k = 4;
INSERT INTO t VALUES (2, 'back', 2);
-- read 900
SET enable_unique_key_partial_update = true;
SET enable_insert_strict = false;
INSERT INTO t (k, name) VALUES (5, 'partial'), (2000, 'partial and new');
SET enable_unique_key_partial_update = false;
-- read 901
BEGIN;
UPDATE t SET points = 0 WHERE k = 6;
DELETE FROM t WHERE k = 7;
COMMIT;
-- read 900
-- No row of the older files stays.
INSERT INTO t SELECT k, 'all', points FROM t;
-- read 900
DELETE FROM t WHERE k >= 0;
-- read 0
