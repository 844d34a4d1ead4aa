DROP DATABASE IF EXISTS browse;
CREATE DATABASE browse;
CREATE TABLE browse.orders (id BIGINT NOT NULL, city VARCHAR(50) COMMENT 'where', total DECIMAL(9,2), at DATETIME, doc JSON)
  DUPLICATE KEY(id) COMMENT 'sales' DISTRIBUTED BY HASH(id) BUCKETS 3;
INSERT INTO browse.orders VALUES
  (1, 'Oslo', 10.50, '2024-02-29 12:01:10', '{"n": 1}'),
  (2, 'Lima', 20.00, '2024-02-29 12:03:20', '{"n": 2}'),
  (3, 'Oslo', 4.50, '2024-04-07 08:30:00', NULL);
CREATE VIEW browse.totals AS SELECT city, sum(total) AS total FROM browse.orders GROUP BY city;
