-- One statement on each line. No backend has all tablets of these tables, so plans have fragments.
CREATE DATABASE mixed
CREATE TABLE mixed.t (id INT, g INT, s VARCHAR(40), body STRING, d DATE, at DATETIME(3), n DECIMAL(20,4), f DOUBLE, big LARGEINT, a ARRAY<INT>, j JSON, v VARIANT, INDEX words (body) USING INVERTED PROPERTIES ("parser" = "english")) DUPLICATE KEY(id) PARTITION BY RANGE(id) (PARTITION lo VALUES LESS THAN (4), PARTITION hi VALUES LESS THAN MAXVALUE) DISTRIBUTED BY HASH(id) BUCKETS 3 PROPERTIES ("replication_num" = "2")
CREATE TABLE mixed.u (g INT, name VARCHAR(20), hits BIGINT) UNIQUE KEY(g) DISTRIBUTED BY HASH(g) BUCKETS 3 PROPERTIES ("replication_num" = "2")
CREATE TABLE mixed.sums (g INT, total BIGINT SUM, most DATE MAX) AGGREGATE KEY(g) DISTRIBUTED BY HASH(g) BUCKETS 3 PROPERTIES ("replication_num" = "2")
CREATE TABLE mixed.copy (id INT, s STRING) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 2 PROPERTIES ("replication_num" = "3")
CREATE VIEW mixed.named AS SELECT t.id, u.name, t.n FROM mixed.t JOIN mixed.u USING (g)
INSERT INTO mixed.t VALUES (1, 1, '2024-01-31', 'The quick brown fox', '2024-01-31', '2024-03-31 01:30:00.125', 1.5, 0.5, 170141183460469231731687303715884105, [1, 2, 3], '{"k": 1, "l": [1, 2]}', '{"n": 1, "s": "x"}'), (2, 1, '2023-12-01', 'jumps over the dog', '2023-12-01', '2024-10-27 02:30:00', -22.25, 2, -5, [], '{"k": "two"}', '{"n": 2.5}'), (3, 2, 'Straße', 'quick thinking', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL), (4, 3, '12abc', 'a lazy dog', '2000-02-29', '1999-12-31 23:59:59.999', 1000.0001, -8, 7, [5, NULL], '[1, 2]', '{"n": 7, "o": {"p": true}}'), (5, NULL, NULL, NULL, '2024-06-01', '2024-06-01 12:00:00', 0, 0.25, 0, [9], 'null', '{}'), (6, 2, 'a,b,c', 'brown bread', '2024-06-02', '2024-06-02 00:00:00', 3, 4, 1, [2, 2], '{"k": 3}', '{"n": 1}')
INSERT INTO mixed.u VALUES (1, 'one', 1), (2, 'two', 2), (4, 'four', 4), (5, 'gone', 5)
DELETE FROM mixed.u WHERE g = 5
INSERT INTO mixed.sums SELECT coalesce(g, 0), id, d FROM mixed.t
INSERT INTO mixed.sums SELECT coalesce(g, 0), id, d FROM mixed.t
-- Asked again and again, several at a time, with the same answers.
SELECT * FROM t ORDER BY id
SELECT id, s FROM t WHERE id = 4
SELECT * FROM u WHERE g IN (1, 4, 5) ORDER BY g
SELECT * FROM sums ORDER BY g
SELECT * FROM named ORDER BY id
SELECT id, n FROM t ORDER BY n DESC, id LIMIT 2 OFFSET 1
SELECT g, count(*), count(DISTINCT s), sum(n), avg(n), sum(f), sum(big), sum(id), min(at), max(s), group_concat(id ORDER BY id), bit_or(id), round(stddev(f), 6) FROM t GROUP BY g ORDER BY g
SELECT g, id % 2, sum(id) FROM t GROUP BY ROLLUP (g, id % 2) ORDER BY 1, 2, 3
SELECT t.id, u.name FROM t FULL JOIN u ON t.g = u.g ORDER BY 1, 2 LIMIT 5
SELECT id FROM t WHERE g IN (SELECT g FROM u WHERE hits > 1) OR NOT EXISTS (SELECT 1 FROM u WHERE u.g = t.g) ORDER BY id
SELECT id FROM t WHERE id > ALL (SELECT hits FROM u) ORDER BY id
SELECT id FROM t UNION SELECT hits FROM u ORDER BY 1 DESC LIMIT 3
SELECT id FROM t EXCEPT SELECT g FROM u ORDER BY 1
SELECT id, rank() OVER (ORDER BY g), sum(n) OVER (PARTITION BY g ORDER BY id), lag(s, 1, NULL) OVER (ORDER BY id) FROM t ORDER BY id
WITH RECURSIVE r (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 3) SELECT i, s FROM r JOIN t ON id = i ORDER BY i
SELECT str_to_date(s, '%Y-%m-%d'), CAST(s AS DATE), CAST(s AS DATETIME), CAST(s AS INT), CAST(s AS DECIMAL(10,2)), CAST(s AS DOUBLE), TRY_CAST(s AS BIGINT) FROM t ORDER BY id
SELECT date_format(at, '%W %e %b %Y %r'), date_add(d, INTERVAL 1 MONTH), datediff(at, d), timestampdiff(MONTH, d, at), date_trunc(at, 'week'), week(d), last_day(d) FROM t ORDER BY id
SELECT convert_tz(at, 'UTC', 'Europe/Berlin'), unix_timestamp(at), from_unixtime(id * 86400), to_days(d), makedate(2024, id) FROM t ORDER BY id
SELECT n * n, n / 7, n % 4, round(n, 1), truncate(n, 1), round(f, 1), ceil(n), id DIV 2, big + id, pow(id, 2), conv(id, 10, 2), CAST(f AS CHAR), CAST(f AS DECIMAL(9,2)), rand(1) < 1 FROM t ORDER BY id
SELECT upper(s), concat_ws('-', s, id, d), substring_index(s, ',', 2), lpad(s, 8, '*'), locate('b', s), reverse(s), hex(s), md5(s), sha2(s, 256), crc32(s), to_base64(s), murmur_hash3_32(s), xxhash_64(s), initcap(body) FROM t ORDER BY id
SELECT s LIKE '20%', s REGEXP '^[0-9]+', regexp_replace(body, '[aeiou]', '_'), regexp_extract(s, '([a-z]+)', 1), CASE WHEN id BETWEEN 2 AND 4 THEN s ELSE 'else' END, nullif(g, 1), greatest(id, g), g <=> NULL FROM t ORDER BY id
SELECT json_extract(j, '$.k'), json_extract_string(j, '$.l[1]'), json_length(j), json_type(j, '$'), json_set(j, '$.z', id), json_object('id', id, 's', s), json_valid(s) FROM t ORDER BY id
SELECT CAST(v['n'] AS DOUBLE), CAST(v['o']['p'] AS BOOLEAN), v['s'] FROM t WHERE CAST(v['n'] AS DOUBLE) >= 1 ORDER BY id
SELECT size(a), a[1], array_contains(a, 2), array_map(x -> x + id, a), array_filter(x -> x > 1, a), array_sum(a), array_join(a, '/'), split_by_string(s, ',') FROM t ORDER BY id
SELECT id, x FROM t LATERAL VIEW explode(a) e AS x ORDER BY 1, 2
SELECT id FROM t WHERE body MATCH_ANY 'quick dog' AND NOT body MATCH_PHRASE 'lazy dog' ORDER BY id
SELECT body MATCH_ALL 'brown fox', body MATCH_REGEXP '^br', body MATCH_PHRASE_PREFIX 'quick br', tokenize(body, '"parser"="english"') FROM t ORDER BY id
-- Likewise, but in order.
INSERT OVERWRITE TABLE copy SELECT id, date_format(d, '%Y/%j') FROM t
DELETE FROM copy WHERE id = 2
SELECT * FROM copy ORDER BY id
