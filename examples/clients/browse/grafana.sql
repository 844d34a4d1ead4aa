-- The data source and the query builder.
SET time_zone='+00:00';
SELECT DISTINCT TABLE_SCHEMA from information_schema.TABLES where TABLE_TYPE != 'SYSTEM VIEW' ORDER BY TABLE_SCHEMA;
--> *browse*
SELECT table_name FROM information_schema.tables WHERE table_schema = database() ORDER BY table_name;
--> orders
--> totals
SELECT column_name, data_type FROM information_schema.columns WHERE table_schema = 'browse' AND table_name = 'orders' ORDER BY column_name;
--> at|datetime
--> city|varchar
--> doc|json
--> id|bigint
--> total|decimal

-- A variable, then the macros $__timeGroupAlias, $__timeFilter and $__time.
SELECT DISTINCT city AS __text, lower(city) AS __value FROM browse.orders ORDER BY 1;
--> Lima|lima
--> Oslo|oslo
SELECT UNIX_TIMESTAMP(at) DIV 300 * 300 AS "time", sum(total) AS "total" FROM browse.orders WHERE at BETWEEN FROM_UNIXTIME(1709164800) AND FROM_UNIXTIME(1709251200) AND city IN ('Oslo','Lima') GROUP BY 1 ORDER BY UNIX_TIMESTAMP(at) DIV 300 * 300;
--> 1709208000|30.50
SELECT UNIX_TIMESTAMP(at) as time_sec, total as value, city as metric FROM browse.orders WHERE at > '2024-03-01T00:00:00Z' ORDER BY at ASC LIMIT 50;
--> 1712478600|4.50|Oslo
SELECT count(*) FROM browse.orders WHERE at BETWEEN DATE_ADD(FROM_UNIXTIME(0), INTERVAL -86400 SECOND) AND FROM_UNIXTIME(1709251200);
--> 2
