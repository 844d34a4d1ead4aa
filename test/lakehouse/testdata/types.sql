CREATE TABLE t (id INT, b BOOLEAN, i8 TINYINT, i16 SMALLINT, i32 INT, i64 BIGINT, i128 LARGEINT, f FLOAT, d DOUBLE,
  d4 DECIMAL(4,1), d9 DECIMAL(9,9), d18 DECIMAL(18,4), d19 DECIMAL(19,0), d38 DECIMAL(38,10),
  day DATE, at0 DATETIME, at6 DATETIME(6), took TIME(6), c CHAR(8), v VARCHAR(400), s STRING)
DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 2;
-- read 0
INSERT INTO t (id) VALUES (NULL);
-- read 1
INSERT INTO t VALUES
  (1, false, -128, -32768, -2147483648, -9223372036854775808, '-170141183460469231731687303715884105728', -3.4028235e38, -1.7976931348623157e308,
   -999.9, -0.999999999, -99999999999999.9999, '-9999999999999999999', '-9999999999999999999999999999.9999999999',
   '0000-01-01', '0000-01-01 00:00:00', '0000-01-01 00:00:00.000001', '-838:59:59', '', '', ''),
  (2, true, 127, 32767, 2147483647, 9223372036854775807, '170141183460469231731687303715884105727', 3.4028235e38, 1.7976931348623157e308,
   999.9, 0.999999999, 99999999999999.9999, '9999999999999999999', '9999999999999999999999999999.9999999999',
   '9999-12-31', '9999-12-31 23:59:59', '9999-12-31 23:59:59.999999', '838:59:59', 'a b ', 'Grüße, 世界 🙂', 'a\0b\n"c"\\'),
  (3, true, 0, 0, 0, 0, 0, 1e-45, 5e-324, 0, 0, 0, 0, 0, '1582-10-10', '1969-12-31 23:59:59', '1969-12-31 23:59:59.999999', '-00:00:00.000001', 'NULL', ' ', 'é');
-- read 4
INSERT INTO t (id, f, d) VALUES (4, 'nan', 'nan'), (5, 'inf', '-inf'), (6, '-0.0', '-0.0'), (7, 0.1, 0.1);
INSERT INTO t (id, v, s) SELECT 8, repeat('🙂', 100), repeat('世', 100000);
-- read 9
-- Distinct values get the encodings of Parquet 2, and repeated ones dictionaries and Bloom filters.
INSERT INTO t SELECT number, number % 3 = 0, number % 256 - 128, number * 7 % 65536 - 32768, number * 2654435761 % 4294967296 - 2147483648,
  number * number * 1000003, CAST(number AS LARGEINT) * 1000000007000000009, number / 7, nullif(number % 1000, 0) / 7 + number,
  number % 999, number / 100000, number / 3, number * number, -number / 3, date_add('1960-01-01', INTERVAL number DAY),
  date_add('2020-01-01 00:00:00', INTERVAL number MINUTE), date_add('1969-12-31 23:00:00.123456', INTERVAL number SECOND), NULL,
  concat('c', number % 10), if(number % 5 = 0, NULL, md5(number)), concat('ü', number)
FROM numbers("number" = "6000");
-- read 6009
