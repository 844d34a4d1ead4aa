/* Prepared statements with MariaDB's C library: what went in must come out, at once
 * and by a cursor, between whose rows the connection serves other statements.
 *
 * cc prepared.c $(mariadb_config --cflags --libs) && ./a.out 127.0.0.1 9030 */
#include <mysql.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ROWS = 100 };

static MYSQL *conn;

static void check(int ok, const char *what, const char *why) {
  if (!ok) {
    fprintf(stderr, "%s: %s\n", what, why);
    exit(1);
  }
}

static void run(const char *sql) {
  check(!mysql_query(conn, sql), sql, mysql_error(conn));
  mysql_free_result(mysql_store_result(conn));
}

static void insert(void) {
  const char *sql = "INSERT INTO prepared VALUES (?, ?, ?)";
  MYSQL_STMT *s = mysql_stmt_init(conn);
  check(!mysql_stmt_prepare(s, sql, strlen(sql)), sql, mysql_stmt_error(s));
  int id;
  char price[32];
  unsigned long length;
  my_bool null = 1;
  MYSQL_BIND b[3] = {
      {.buffer_type = MYSQL_TYPE_LONG, .buffer = &id},
      {.buffer_type = MYSQL_TYPE_STRING, .buffer = price, .length = &length},
      {.buffer_type = MYSQL_TYPE_NULL, .is_null = &null},
  };
  check(!mysql_stmt_bind_param(s, b), sql, mysql_stmt_error(s));
  for (id = 0; id < ROWS; id++) {
    length = sprintf(price, "%d.25", id);
    check(!mysql_stmt_execute(s), sql, mysql_stmt_error(s));
  }
  mysql_stmt_close(s);
}

static void read_back(unsigned long cursor) {
  const char *sql = "SELECT id, price, note FROM prepared WHERE id >= ? ORDER BY id";
  MYSQL_STMT *s = mysql_stmt_init(conn);
  check(!mysql_stmt_prepare(s, sql, strlen(sql)), sql, mysql_stmt_error(s));
  check(mysql_stmt_field_count(s) == 3, sql, "PREPARE announces no columns");
  unsigned long prefetch = 7;
  mysql_stmt_attr_set(s, STMT_ATTR_CURSOR_TYPE, &cursor);
  mysql_stmt_attr_set(s, STMT_ATTR_PREFETCH_ROWS, &prefetch);
  int from = 0, id;
  char price[32], want[32];
  unsigned long length;
  my_bool null;
  MYSQL_BIND in = {.buffer_type = MYSQL_TYPE_LONG, .buffer = &from};
  MYSQL_BIND out[3] = {
      {.buffer_type = MYSQL_TYPE_LONG, .buffer = &id},
      {.buffer_type = MYSQL_TYPE_NEWDECIMAL, .buffer = price, .buffer_length = sizeof price, .length = &length},
      {.buffer_type = MYSQL_TYPE_STRING, .is_null = &null},
  };
  check(!mysql_stmt_bind_param(s, &in) && !mysql_stmt_bind_result(s, out) && !mysql_stmt_execute(s), sql, mysql_stmt_error(s));
  for (int i = 0; i < ROWS; i++) {
    check(!mysql_stmt_fetch(s), sql, mysql_stmt_error(s));
    sprintf(want, "%d.2500", i);
    check(id == i && length == strlen(want) && !memcmp(price, want, length) && null, sql, "a row changed on its way");
    if (cursor != CURSOR_TYPE_NO_CURSOR) run("SELECT 1");
  }
  check(mysql_stmt_fetch(s) == MYSQL_NO_DATA, sql, "more rows than were written");
  mysql_stmt_close(s);
}

int main(int argc, char **argv) {
  check(argc == 3, argv[0], "call it with a host and a port");
  conn = mysql_init(NULL);
  check(mysql_real_connect(conn, argv[1], "root", "", NULL, atoi(argv[2]), NULL, 0) != NULL, "connect", mysql_error(conn));
  run("CREATE DATABASE IF NOT EXISTS db");
  run("USE db");
  run("DROP TABLE IF EXISTS prepared");
  run("CREATE TABLE prepared (id INT NOT NULL, price DECIMAL(20,4), note VARCHAR(50)) DUPLICATE KEY(id) "
      "DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES (\"replication_num\" = \"1\", \"group_commit_interval_ms\" = \"20\")");
  run("SET group_commit = sync_mode");
  insert();
  read_back(CURSOR_TYPE_NO_CURSOR);
  read_back(CURSOR_TYPE_READ_ONLY);
  MYSQL_RES *fields = mysql_list_fields(conn, "prepared", NULL);
  check(fields && mysql_num_fields(fields) == 3, "mysql_list_fields", "the table has 3 columns");
  mysql_free_result(fields);
  mysql_close(conn);
  puts("C: prepared statements passed");
}
