-- A file of several row groups, whose deletes take several pages. It is too slow for test/lakehouse.
CREATE TABLE t (k INT, v INT, s STRING) DUPLICATE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1;
INSERT INTO t SELECT number, number % 7, if(number < 150000, NULL, number) FROM numbers("number" = "300000");
DELETE FROM t WHERE k = 2;
DELETE FROM t WHERE k > 9999 AND k < 290000;
-- read 19999
CREATE TABLE other (k INT, v INT, s STRING) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 2;
INSERT INTO other SELECT number, number % 7, number FROM numbers("number" = "300000");
INSERT INTO other VALUES (5, 100, NULL), (-1, 1, NULL);
DELETE FROM other WHERE k % 100 > 5;
ALTER TABLE t REPLACE WITH TABLE other;
-- read 18001
