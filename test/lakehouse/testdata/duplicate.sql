CREATE TABLE t (k INT, kind VARCHAR(20), n BIGINT) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 3;
INSERT INTO t SELECT number % 500, concat('kind', number % 4), number FROM numbers("number" = "1000");
INSERT INTO t VALUES (1, NULL, 1), (1, NULL, 1);
-- read 1002
DELETE FROM t WHERE kind = 'kind1' AND n >= 500;
-- read 877
-- A DELETE spares later rows.
INSERT INTO t VALUES (1, 'kind1', 501);
DELETE FROM t WHERE kind IS NULL;
-- read 876
DELETE FROM t WHERE k >= 0;
-- read 0
INSERT INTO t VALUES (1, 'again', 1);
-- read 1
TRUNCATE TABLE t;
-- read 0
INSERT INTO t VALUES (2, 'after', 2), (3, 'after', 3);
-- read 2
INSERT OVERWRITE TABLE t SELECT number, 'new', number FROM numbers("number" = "10");
-- read 10
CREATE TABLE other LIKE t;
INSERT INTO other VALUES (9, 'other', 9);
ALTER TABLE t REPLACE WITH TABLE other;
-- read 1
DROP TABLE t;
CREATE TABLE t (name STRING, k INT) ENGINE=InnoDB;
INSERT INTO t VALUES ('another table', 1), (NULL, 2);
-- read 2
