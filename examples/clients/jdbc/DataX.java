import java.sql.Connection;
import java.sql.Date;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The JDBC calls of DataX's mysqlwriter with writeMode "insert". It reads the column types from
 * an empty result and commits each batch. If a batch fails, it rolls back and sends the rows
 * one by one to find the dirty ones, so a half-stored batch would leave duplicates.
 */
public class DataX {
  static final String INSERT = "insert INTO t (id,name,price,born,at) VALUES(?,?,?,?,?)";

  public static void main(String[] args) throws Exception {
    String host = args.length > 0 ? args[0] : "127.0.0.1";
    String port = args.length > 1 ? args[1] : "9030";
    String url = "jdbc:mariadb://" + host + ":" + port + "/?yearIsDateType=false&zeroDateTimeBehavior=convertToNull&tinyInt1isBit=false&rewriteBatchedStatements=true";
    try (Connection conn = DriverManager.getConnection(url, "root", ""); Statement s = conn.createStatement()) {
      s.execute("DROP DATABASE IF EXISTS datax");
      s.execute("CREATE DATABASE datax");
      conn.setCatalog("datax");
      s.execute("CREATE TABLE t (id BIGINT NOT NULL, name VARCHAR(50), price DECIMAL(15,2), born DATE, at DATETIME) "
          + "DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 3 PROPERTIES ('group_commit_interval_ms' = '20')");
      // A dry run checks the privilege this way.
      Metadata.check("the dry run", 0, s.executeUpdate("insert into t(select * from t where 1 = 2)"));
      for (String mode : List.of("off_mode", "sync_mode")) {
        s.execute("truncate table t"); // the job's "preSql"
        s.execute("set group_commit = " + mode); // the job's "session"
        int[] types = types(s); // a VARCHAR is CHAR in results
        Metadata.check("types", Arrays.toString(new int[] {Types.BIGINT, Types.CHAR, Types.DECIMAL, Types.DATE, Types.TIMESTAMP}), Arrays.toString(types));
        int dirty = 0;
        for (int first = 0; first < 100; first += 20) {
          List<String[]> batch = new ArrayList<>();
          for (int i = first; i < first + 20; i++) {
            batch.add(new String[] {i == 50 ? null : "" + i, "name " + i, "1.25", "2024-02-29", "2024-02-29 12:00:00"});
          }
          dirty += write(conn, types, batch);
        }
        Metadata.check("dirty rows in " + mode, 1, dirty);
        Metadata.check("the table in " + mode, List.of("99 4900 123.75"),
            Metadata.rows(s.executeQuery("select count(*) n, sum(id) ids, sum(price) prices from t"), "n", "ids", "prices"));
      }
      s.execute("DROP DATABASE datax");
    }
    System.out.println("datax: every clean row arrived once");
  }

  static int[] types(Statement s) throws SQLException {
    try (ResultSet r = s.executeQuery("select id,name,price,born,at from t where 1=2")) {
      ResultSetMetaData m = r.getMetaData();
      int[] types = new int[m.getColumnCount()];
      for (int i = 0; i < types.length; i++) types[i] = m.getColumnType(i + 1);
      return types;
    }
  }

  /** Returns the number of rows that the server refused. */
  static int write(Connection conn, int[] types, List<String[]> batch) throws SQLException {
    conn.setAutoCommit(false);
    try (PreparedStatement p = conn.prepareStatement(INSERT)) {
      for (String[] row : batch) bind(p, types, row).addBatch();
      p.executeBatch();
      conn.commit();
      return 0;
    } catch (SQLException e) {
      conn.rollback();
    }
    conn.setAutoCommit(true);
    int dirty = 0;
    for (String[] row : batch) {
      try (PreparedStatement p = conn.prepareStatement(INSERT)) {
        bind(p, types, row).execute();
      } catch (SQLException e) {
        dirty++;
      }
    }
    if (dirty == 0) throw new AssertionError("a batch of clean rows failed");
    return dirty;
  }

  static PreparedStatement bind(PreparedStatement p, int[] types, String[] row) throws SQLException {
    for (int i = 0; i < row.length; i++) {
      switch (types[i]) {
        case Types.DATE -> p.setDate(i + 1, Date.valueOf(row[i]));
        case Types.TIMESTAMP -> p.setTimestamp(i + 1, Timestamp.valueOf(row[i]));
        default -> p.setString(i + 1, row[i]); // numbers too
      }
    }
    return p;
  }
}
