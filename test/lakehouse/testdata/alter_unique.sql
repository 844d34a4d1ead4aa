CREATE TABLE t (k INT, a SMALLINT, b STRING) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2;
INSERT INTO t SELECT number, number, concat('b', number) FROM numbers("number" = "100");
-- read 100
DELETE FROM t WHERE k % 10 = 0;
-- The deletes must fit the copies of the files too.
ALTER TABLE t ADD COLUMN c DATE DEFAULT '2020-02-02';
-- read 90
UPDATE t SET c = NULL WHERE k < 20;
-- read 90
ALTER TABLE t MODIFY COLUMN a BIGINT, DROP COLUMN b;
DELETE FROM t WHERE k = 55;
-- read 89
ALTER TABLE t ADD COLUMN b STRING DEFAULT '' AFTER k;
INSERT INTO t VALUES (56, 'new', 1e12, NULL);
-- read 89
ALTER TABLE t MODIFY COLUMN a STRING;
-- wait
DELETE FROM t WHERE k = 57;
-- read 88
