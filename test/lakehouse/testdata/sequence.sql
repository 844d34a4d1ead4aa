CREATE TABLE t (k INT, version INT, name STRING) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1
PROPERTIES ("function_column.sequence_col" = "version", "store_row_column" = "true");
INSERT INTO t VALUES (1, 5, 'five'), (2, 5, 'five'), (3, 5, 'five');
-- read 3
INSERT INTO t VALUES (1, 4, 'late'), (2, 6, 'six'), (2, 5, 'late');
-- read 3
INSERT INTO t (k, version, __DORIS_DELETE_SIGN__) VALUES (1, 1, 1), (3, 9, 1);
INSERT INTO t VALUES (3, 8, 'older than its delete');
-- read 2
DROP TABLE t;
CREATE TABLE t (k INT, name STRING) UNIQUE KEY(k) DISTRIBUTED BY HASH(k) BUCKETS 1 PROPERTIES ("function_column.sequence_type" = "int");
INSERT INTO t (k, name, __DORIS_SEQUENCE_COL__) VALUES (1, 'two', 2);
INSERT INTO t (k, name, __DORIS_SEQUENCE_COL__) VALUES (1, 'one', 1), (2, 'one', 1);
-- read 2
DROP TABLE t;
CREATE TABLE t (mail VARCHAR(100), id INT UNSIGNED AUTO_INCREMENT PRIMARY KEY, big BIGINT UNSIGNED, size ENUM('s', 'l')) ENGINE=InnoDB;
INSERT INTO t (mail, big, size) VALUES ('a@example.com', 18446744073709551615, 's'), ('b@example.com', 0, 'l');
INSERT INTO t (id, mail) VALUES (1, 'c@example.com') ON DUPLICATE KEY UPDATE mail = 'd@example.com';
-- read 2
