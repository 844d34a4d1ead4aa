-- Connecting and synchronizing.
SET @@session.time_zone = 'UTC';
SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED;
SELECT @@GLOBAL.time_zone AS global_tz, @@system_time_zone AS system_tz, time_format(timediff(now(), convert_tz(now(), @@session.time_zone, '+00:00')), '%H:%i') AS 'offset';
--> *|*|00:00
SHOW GRANTS FOR CURRENT_USER();
--> *root*
SELECT TRUE AS `_` FROM `browse`.`orders` WHERE 1 <> 1 LIMIT 0;
SELECT `c`.`column_name` AS `name`, `c`.`ordinal_position` - 1 AS `database-position`, UPPER(`c`.`data_type`) AS `database-type`, `c`.`extra` = 'auto_increment' AS `database-is-auto-increment`, `c`.`column_key` = 'PRI' AS `pk?`, NULLIF(`c`.`column_comment`, '') AS `field-comment` FROM `information_schema`.`columns` AS `c` WHERE `c`.`table_schema` = 'browse' AND LOWER(`c`.`table_name`) IN ('orders') ORDER BY `c`.`table_name`, `database-position`;
--> id|0|BIGINT|0|0|NULL
--> city|1|VARCHAR|0|0|where
--> total|2|DECIMAL|0|0|NULL
--> at|3|DATETIME|0|0|NULL
--> doc|4|JSON|0|0|NULL
SELECT `a`.`table_name`, `a`.`column_name`, `a`.`referenced_table_name` FROM `information_schema`.`key_column_usage` AS `a` JOIN `information_schema`.`table_constraints` AS `b` USING (`constraint_schema`, `constraint_name`, `table_name`) WHERE `b`.`constraint_type` = 'FOREIGN KEY' AND `a`.`referenced_table_schema` IS NOT NULL;
SELECT `source`.`s` AS `s` FROM (SELECT SUBSTRING(`orders`.`city`, 1, 1234) AS `s` FROM `orders`) AS `source` GROUP BY `source`.`s` ORDER BY `source`.`s` ASC LIMIT 1000;
--> Lima
--> Oslo

-- Questions by minute, week, month, quarter, year and day of the week.
SELECT STR_TO_DATE(DATE_FORMAT(CAST(`orders`.`at` AS datetime), '%Y-%m-%d %H:%i'), '%Y-%m-%d %H:%i') AS `at` FROM `orders` WHERE `id` = 1;
--> 2024-02-29 12:01:00
SELECT STR_TO_DATE(CONCAT(YEARWEEK(`orders`.`at`), ' Sunday'), '%X%V %W') AS `at`, COUNT(*) AS `count` FROM `orders` GROUP BY STR_TO_DATE(CONCAT(YEARWEEK(`orders`.`at`), ' Sunday'), '%X%V %W') ORDER BY STR_TO_DATE(CONCAT(YEARWEEK(`orders`.`at`), ' Sunday'), '%X%V %W') ASC;
--> 2024-02-25|2
--> 2024-04-07|1
SELECT STR_TO_DATE(CONCAT(DATE_FORMAT(`orders`.`at`, '%Y-%m'), '-01'), '%Y-%m-%d') AS `at`, SUM(`orders`.`total`) AS `sum` FROM `orders` GROUP BY STR_TO_DATE(CONCAT(DATE_FORMAT(`orders`.`at`, '%Y-%m'), '-01'), '%Y-%m-%d') ORDER BY 1 ASC;
--> 2024-02-01|30.50
--> 2024-04-01|4.50
SELECT STR_TO_DATE(CONCAT(YEAR(`orders`.`at`), '-', (QUARTER(`orders`.`at`) * 3) - 2, '-01'), '%Y-%m-%d') AS `at` FROM `orders` WHERE `id` = 3;
--> 2024-04-01
SELECT MAKEDATE(YEAR(`orders`.`at`), 1) AS `at`, COUNT(DISTINCT `orders`.`city`) FROM `orders` GROUP BY MAKEDATE(YEAR(`orders`.`at`), 1);
--> 2024-01-01|2
SELECT COALESCE(NULLIF((DAYOFWEEK(`orders`.`at`) + 6) % 7, 0), 7), WEEK(`orders`.`at`, 3) FROM `orders` WHERE `id` = 3;
--> 7|14

-- Filters, bins and custom columns.
SELECT COUNT(*) FROM `orders` WHERE `orders`.`at` < DATE(DATE_ADD(NOW(6), INTERVAL -30 day)) AND LOWER(`orders`.`city`) LIKE '%sl%' AND `orders`.`at` >= convert_tz('2024-03-01 00:00:00.000', 'UTC', @@session.time_zone);
--> 1
SELECT FLOOR((`orders`.`total` / 15.0)) * 15.0 AS `total`, COUNT(*) AS `count` FROM `orders` GROUP BY FLOOR((`orders`.`total` / 15.0)) * 15.0 ORDER BY FLOOR((`orders`.`total` / 15.0)) * 15.0 ASC;
--> 0.0|2
--> 15.0|1
SELECT CONVERT(JSON_UNQUOTE(JSON_EXTRACT(`orders`.`doc`, '$."n"')), UNSIGNED), REGEXP_SUBSTR(`orders`.`city`, '[a-z]+') FROM `orders` WHERE `id` = 2;
--> 2|ima
SELECT `city`, SUM(COUNT(*)) OVER (ORDER BY `city` ASC ROWS UNBOUNDED PRECEDING) AS `count` FROM `orders` GROUP BY `city` ORDER BY `city` ASC;
--> Lima|1
--> Oslo|3
