import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;

/** What BI tools ask a JDBC driver for before they send a query. */
public class Metadata {
  public static void main(String[] args) throws Exception {
    String host = args.length > 0 ? args[0] : "127.0.0.1";
    int port = args.length > 1 ? Integer.parseInt(args[1]) : 9030;
    try (Connection conn = DriverManager.getConnection("jdbc:mariadb://" + host + ":" + port + "/", "root", "")) {
      try (Statement s = conn.createStatement()) {
        s.execute("CREATE DATABASE IF NOT EXISTS jdbc_meta");
        s.execute("DROP TABLE IF EXISTS jdbc_meta.t");
        s.execute("CREATE TABLE jdbc_meta.t (id INT NOT NULL, name VARCHAR(50) DEFAULT 'x' COMMENT 'who', price DECIMAL(20,4), born DATE, "
            + "at DATETIME(6), ratio DOUBLE, big BIGINT, ok BOOLEAN, note STRING) DUPLICATE KEY(id) COMMENT 'all types' "
            + "DISTRIBUTED BY HASH(id) BUCKETS 1 PROPERTIES (\"replication_num\" = \"1\")");
      }
      DatabaseMetaData m = conn.getMetaData();
      check("getCatalogs", true, rows(m.getCatalogs(), "TABLE_CAT").contains("jdbc_meta"));
      check("getSchemas", 0, rows(m.getSchemas(), "TABLE_SCHEM").size());
      check("getTableTypes", true, rows(m.getTableTypes(), "TABLE_TYPE").contains("TABLE"));
      check("getTables", "[jdbc_meta t TABLE all types]",
          rows(m.getTables("jdbc_meta", null, "%", new String[] {"TABLE"}), "TABLE_CAT", "TABLE_NAME", "TABLE_TYPE", "REMARKS").toString());
      check("getTables of information_schema", true, rows(m.getTables("information_schema", null, "col%", null), "TABLE_NAME").contains("columns"));
      String[] want = {
        "id " + Types.INTEGER + " 10 NO 1", "name " + Types.VARCHAR + " 50 YES 2", "price " + Types.DECIMAL + " 20 YES 3", "born " + Types.DATE + " 10 YES 4",
        "at " + Types.TIMESTAMP + " 26 YES 5", "ratio " + Types.DOUBLE + " 22 YES 6", "big " + Types.BIGINT + " 19 YES 7", "ok " + Types.BIT + " 3 YES 8",
        "note " + Types.VARCHAR + " 2147483643 YES 9",
      };
      check("getColumns", List.of(want).toString(),
          rows(m.getColumns("jdbc_meta", null, "t", "%"), "COLUMN_NAME", "DATA_TYPE", "COLUMN_SIZE", "IS_NULLABLE", "ORDINAL_POSITION").toString());
      check("a column's comment and default", "[who x]", rows(m.getColumns("jdbc_meta", null, "t", "name"), "REMARKS", "COLUMN_DEF").toString());
      // Keys of a DUPLICATE KEY table are not unique, and there are no indexes.
      check("getPrimaryKeys", 0, rows(m.getPrimaryKeys("jdbc_meta", null, "t"), "COLUMN_NAME").size());
      check("getIndexInfo", 0, rows(m.getIndexInfo("jdbc_meta", null, "t", false, true), "COLUMN_NAME").size());
      check("getImportedKeys", 0, rows(m.getImportedKeys("jdbc_meta", null, "t"), "FKCOLUMN_NAME").size());
      check("getExportedKeys", 0, rows(m.getExportedKeys("jdbc_meta", null, "t"), "FKCOLUMN_NAME").size());
      check("getBestRowIdentifier", 0, rows(m.getBestRowIdentifier("jdbc_meta", null, "t", 0, true), "COLUMN_NAME").size());
      check("getTypeInfo", true, rows(m.getTypeInfo(), "TYPE_NAME").contains("BIGINT"));
      check("getProcedures", 0, rows(m.getProcedures("jdbc_meta", null, "%"), "PROCEDURE_NAME").size());
      check("getFunctions", 0, rows(m.getFunctions("jdbc_meta", null, "%"), "FUNCTION_NAME").size());
      rows(m.getTablePrivileges("jdbc_meta", null, "%"), "PRIVILEGE");
      rows(m.getColumnPrivileges("jdbc_meta", null, "t", "%"), "PRIVILEGE");
      try (Statement s = conn.createStatement()) {
        s.execute("DROP DATABASE jdbc_meta");
      }
    }
    System.out.println("jdbc: metadata agrees");
  }

  static List<String> rows(ResultSet r, String... columns) throws SQLException {
    List<String> out = new ArrayList<>();
    try (r) {
      while (r.next()) {
        List<String> row = new ArrayList<>();
        for (String c : columns) row.add(r.getString(c));
        out.add(String.join(" ", row));
      }
    }
    return out;
  }

  static void check(String what, Object want, Object got) {
    if (!want.equals(got)) throw new AssertionError(what + ": " + got + ", want " + want);
  }
}
