-- Connecting, through MySQL Connector/J.
/* mysql-connector-j-8.2.0 */SELECT @@session.auto_increment_increment AS auto_increment_increment, @@character_set_client AS character_set_client, @@character_set_connection AS character_set_connection, @@character_set_results AS character_set_results, @@character_set_server AS character_set_server, @@collation_server AS collation_server, @@collation_connection AS collation_connection, @@init_connect AS init_connect, @@interactive_timeout AS interactive_timeout, @@license AS license, @@lower_case_table_names AS lower_case_table_names, @@max_allowed_packet AS max_allowed_packet, @@net_write_timeout AS net_write_timeout, @@performance_schema AS performance_schema, @@query_cache_size AS query_cache_size, @@query_cache_type AS query_cache_type, @@sql_mode AS sql_mode, @@system_time_zone AS system_time_zone, @@time_zone AS time_zone, @@transaction_isolation AS transaction_isolation, @@wait_timeout AS wait_timeout;
--> 1|utf8*|READ-COMMITTED|28800
SET character_set_results = NULL;
SET autocommit=1;
SELECT @@session.transaction_read_only;
--> 0
/* ApplicationName=DBeaver - Main */ SELECT DATABASE();
--> browse
SHOW ENGINES;
--> OLAP|YES|*
SHOW CHARSET;
--> *utf8mb4*
SHOW COLLATION;
--> *utf8mb4*
SELECT @@GLOBAL.character_set_server,@@GLOBAL.collation_server;
--> utf8*|utf8*
SHOW PLUGINS;
SHOW VARIABLES LIKE 'lower_case_table_names';
--> lower_case_table_names|0|*

-- The navigator.
/* ApplicationName=DBeaver - Metadata */ SHOW DATABASES;
--> *browse*
SELECT * FROM information_schema.TABLES t WHERE t.TABLE_SCHEMA = 'information_schema' AND t.TABLE_NAME = 'CHECK_CONSTRAINTS';
SELECT * FROM information_schema.SCHEMATA WHERE SCHEMA_NAME='browse';
--> *|browse|utf8*
SELECT TABLE_SCHEMA, SUM(DATA_LENGTH + INDEX_LENGTH) FROM information_schema.TABLES GROUP BY TABLE_SCHEMA;
--> *browse|*
SHOW FULL TABLES FROM browse;
--> orders|BASE TABLE*
--> totals|VIEW*
SHOW CREATE VIEW browse.totals;
--> totals|CREATE *VIEW *
SHOW TABLE STATUS FROM browse LIKE 'orders';
--> orders|*|sales
SELECT * FROM information_schema.COLUMNS WHERE TABLE_SCHEMA='browse' AND TABLE_NAME='orders' ORDER BY ORDINAL_POSITION;
--> *|orders|id|1|*
--> *|orders|city|2|*|where|*
--> *|orders|total|3|*
--> *|orders|at|4|*
--> *|orders|doc|5|*
SELECT kc.CONSTRAINT_NAME,kc.TABLE_NAME,kc.COLUMN_NAME,kc.ORDINAL_POSITION FROM INFORMATION_SCHEMA.KEY_COLUMN_USAGE kc WHERE kc.TABLE_SCHEMA='browse' AND kc.REFERENCED_TABLE_NAME IS NULL AND kc.TABLE_NAME='orders' ORDER BY kc.CONSTRAINT_NAME,kc.ORDINAL_POSITION;
SELECT * FROM information_schema.STATISTICS WHERE TABLE_SCHEMA='browse' AND TABLE_NAME='orders' ORDER BY TABLE_NAME,INDEX_NAME,SEQ_IN_INDEX;
SELECT * FROM information_schema.PARTITIONS WHERE TABLE_SCHEMA='browse' AND TABLE_NAME='orders' ORDER BY PARTITION_ORDINAL_POSITION,SUBPARTITION_ORDINAL_POSITION;
--> *
SELECT * FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA='browse' AND ROUTINE_TYPE IN ('PROCEDURE','FUNCTION') ORDER BY ROUTINE_NAME;
SELECT * FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = 'browse';
SELECT * FROM information_schema.EVENTS WHERE EVENT_SCHEMA='browse';
SHOW CREATE TABLE browse.orders;
--> orders|CREATE TABLE `orders` *

-- The data tab. JDBC's setMaxRows becomes SQL_SELECT_LIMIT.
SELECT o.id, o.city FROM browse.orders AS o WHERE city LIKE 'O%' ORDER BY o.id DESC LIMIT 0, 200;
--> 3|Oslo
--> 1|Oslo
SET SQL_SELECT_LIMIT=2;
SELECT id FROM browse.orders ORDER BY id;
--> 1
--> 2
SET SQL_SELECT_LIMIT=DEFAULT;
SELECT COUNT(*) FROM browse.orders o;
--> 3
SHOW WARNINGS;

-- Administration.
SHOW FULL PROCESSLIST;
--> *root*
SHOW GLOBAL STATUS;
--> *
SHOW GLOBAL VARIABLES;
--> *max_allowed_packet|*
SHOW PRIVILEGES;
--> *
