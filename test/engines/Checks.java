import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;

/** What the programs for JDBC drivers share. */
final class Checks {
    private static int failures;

    private Checks() {}

    /** Compares the text of an answer. A wanted "error: x" is an exception whose message has x. */
    static void expect(String name, String want, Callable<Object> answer) {
        String got;
        try {
            got = String.valueOf(answer.call());
        } catch (Exception e) {
            got = "error: " + e;
        }
        boolean refused = want.startsWith("error: ") && got.startsWith("error: ") && got.contains(want.substring(7));
        if (!got.equals(want) && !refused) {
            failures++;
            System.out.println(name + ": got " + got + ", want " + want);
        }
    }

    static void exit() {
        System.exit(failures == 0 ? 0 : 1);
    }

    /** Keeps a loop from using all of the machine. */
    static void pause() {
        LockSupport.parkNanos(50_000_000);
    }

    /** Makes the tables of a connector that copies the rows with a positive id from original to copied. */
    static void typedTables(Connection c) throws SQLException {
        run(c, "CREATE TABLE original (id INT, ok BOOLEAN, big BIGINT, ratio DOUBLE, price DECIMAL(20, 4), name VARCHAR(20), born DATE,"
                + " seen DATETIME(6), tags ARRAY<INT>) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 2",
            "CREATE TABLE copied LIKE original",
            "INSERT INTO original VALUES (1, true, 9223372036854775807, 0.125, -12.3456, 'it''s 😀', '2024-02-29', '2024-02-29 23:59:58.123456', [1, 2])",
            "INSERT INTO original (id) VALUES (0), (2)");
    }

    static void expectCopy(Connection c) throws SQLException {
        String rows = "SELECT concat_ws('|', id, ok, big, ratio, price, name, born, seen, CAST(tags AS STRING)) FROM ";
        expect("the copy", ask(c, rows + "original WHERE id > 0 ORDER BY id").toString(), () -> ask(c, rows + "copied ORDER BY id"));
    }

    static void run(Connection c, String... statements) throws SQLException {
        try (Statement s = c.createStatement()) {
            for (String sql : statements) {
                s.execute(sql);
            }
        }
    }

    /** Runs a prepared statement, and returns its first column or the count of changed rows. */
    static Object ask(Connection c, String sql, Object... parameters) throws SQLException {
        try (PreparedStatement s = c.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                s.setObject(i + 1, parameters[i]);
            }
            return sql.startsWith("SELECT") ? column(s.executeQuery(), 1) : s.executeUpdate();
        }
    }

    static List<Object> column(ResultSet rows, int column) throws SQLException {
        List<Object> values = new ArrayList<>();
        try (rows) {
            while (rows.next()) {
                values.add(rows.getObject(column));
            }
        }
        return values;
    }
}
