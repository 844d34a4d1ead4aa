CREATE TABLE t (`Key` INT, `a b` INT COMMENT 'with a "blank"', `a.b` INT, `größe` STRING, `1/2` INT, `file_path` STRING, `pos` BIGINT)
UNIQUE KEY(`Key`) DISTRIBUTED BY HASH(`Key`) BUCKETS 1;
INSERT INTO t VALUES (1, 2, 3, 'vier', 5, 'six', 7), (2, 2, 3, 'vier', 5, 'six', 7);
-- read 2
DELETE FROM t WHERE `Key` = 1;
-- read 1
