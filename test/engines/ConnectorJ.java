import java.net.InetSocketAddress;
import java.net.Socket;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.List;

/** MySQL's Connector/J with the options that change what it sends. The arguments are a port and a new database's name. */
public final class ConnectorJ {
    /** The options in the URL of Doris' manual. */
    static final String MANUAL = "useServerPrepStmts=true&useLocalSessionState=true&rewriteBatchedStatements=true&cachePrepStmts=true"
        + "&prepStmtCacheSqlLimit=99999&prepStmtCacheSize=500&sessionVariables=group_commit=async_mode,enable_nereids_planner=false";

    private static String server;
    private static String db;

    private ConnectorJ() {}

    private static Connection connect(String options) throws SQLException {
        return DriverManager.getConnection(server + db + "?user=root&socketTimeout=10000&" + options);
    }

    public static void main(String[] args) throws SQLException {
        server = "jdbc:mysql://127.0.0.1:" + args[0] + "/";
        db = args[1];
        try (Connection c = DriverManager.getConnection(server + "?user=root")) {
            Checks.run(c, "CREATE DATABASE " + db, "USE " + db,
                "CREATE TABLE u (id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20), n INT NOT NULL, at DATETIME(6))",
                "INSERT INTO u (id, name, n) VALUES (1, 'a', 1), (2, 'b', 2), (3, 'c', 3)",
                "CREATE TABLE log (id INT, name VARCHAR(20)) DISTRIBUTED BY HASH(id) BUCKETS 1");
        }
        for (String options : List.of("useServerPrepStmts=false", "useServerPrepStmts=true")) {
            parameters(options);
            columns(options);
            charsets(options);
        }
        for (String options : List.of("useInformationSchema=false", "useInformationSchema=true")) {
            catalog(options);
        }
        cursors();
        groupCommit();
        firstFrontendDown(args[0]);
        Checks.exit();
    }

    /** The URL of docs/services.md. Without loadbalance, the connection would be read-only. */
    private static void firstFrontendDown(String port) {
        Checks.expect("an INSERT while the first frontend is down", "1", () -> {
            try (Socket down = new Socket()) {
                down.bind(new InetSocketAddress("127.0.0.1", 0));
                String url = "jdbc:mysql:loadbalance://127.0.0.1:" + down.getLocalPort() + ",127.0.0.1:" + port + "/" + db + "?user=root";
                try (Connection c = DriverManager.getConnection(url)) {
                    return Checks.ask(c, "INSERT INTO log VALUES (-2, 'balanced')");
                }
            }
        });
    }

    private static void parameters(String options) throws SQLException {
        try (Connection c = connect(options)) {
            Checks.expect("only NULLs, " + options, "[3]", () -> Checks.ask(c, "SELECT count(*) FROM u WHERE ? IS NULL OR name = ?", null, null));
            Checks.expect("an UPDATE to NULL, " + options, "1", () -> Checks.ask(c, "UPDATE u SET at = ? WHERE id = 1", (Object) null));
            Checks.expect("an INSERT of NULLs, then of values, " + options, "2", () -> {
                try (PreparedStatement s = c.prepareStatement("INSERT INTO log VALUES (?, ?)")) {
                    s.setObject(1, null);
                    s.setObject(2, null);
                    int rows = s.executeUpdate();
                    s.setInt(1, -1);
                    return rows + s.executeUpdate();
                }
            });
        }
    }

    private static String describe(ResultSetMetaData m, int i) throws SQLException {
        return m.getTableName(i) + " " + m.isNullable(i) + " " + m.isAutoIncrement(i) + " " + m.getPrecision(i);
    }

    private static void columns(String options) throws SQLException {
        try (Connection c = connect(options)) {
            Checks.expect("columns, " + options, "[u 0 true 19, u 1 false 26, u 1 false 10]", () -> {
                try (ResultSet rows = c.prepareStatement("SELECT x.id, x.at, y.n FROM u x LEFT JOIN u y ON y.id = x.id + 1").executeQuery()) {
                    ResultSetMetaData m = rows.getMetaData();
                    return List.of(describe(m, 1), describe(m, 2), describe(m, 3));
                }
            });
            Checks.expect("an updatable result, " + options, "[changed]", () -> {
                String sql = "SELECT * FROM u x WHERE id > 2";
                try (ResultSet rows = c.prepareStatement(sql, ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_UPDATABLE).executeQuery()) {
                    rows.next();
                    rows.updateString("name", "changed");
                    rows.updateRow();
                }
                Object name = Checks.ask(c, "SELECT name FROM u WHERE id = 3");
                Checks.run(c, "UPDATE u SET name = 'c' WHERE id = 3");
                return name;
            });
        }
    }

    private static void charsets(String options) throws SQLException {
        try (Connection c = connect(options + "&characterEncoding=GBK")) {
            // Its GBK bytes are also UTF-8, of other characters.
            Checks.expect("GBK, " + options, "error: character set gbk", () -> Checks.ask(c, "INSERT INTO log VALUES (-2, ?)", "女士"));
            Checks.expect("ASCII in GBK, " + options, "[1]", () -> Checks.ask(c, "SELECT id FROM u WHERE name = ? AND n < ?", "a", 200));
        }
        try (Connection c = connect(options + "&characterEncoding=UTF-8")) {
            Checks.expect("UTF-8, " + options, "[女士]", () -> Checks.ask(c, "SELECT concat(?, '')", "女士"));
        }
    }

    private static void catalog(String options) throws SQLException {
        try (Connection c = connect(options)) {
            DatabaseMetaData m = c.getMetaData();
            Checks.expect("getTables, " + options, "[log, u]", () -> Checks.column(m.getTables(db, null, "%", new String[] {"TABLE"}), 3));
            Checks.expect("getColumns, " + options, "[id, name, n, at]", () -> Checks.column(m.getColumns(db, null, "u", "%"), 4));
            Checks.expect("getPrimaryKeys, " + options, "[id]", () -> Checks.column(m.getPrimaryKeys(db, null, "u"), 4));
            Checks.expect("getIndexInfo, " + options, "[id]", () -> Checks.column(m.getIndexInfo(db, null, "u", true, false), 9));
            Checks.expect("getImportedKeys, " + options, "[]", () -> Checks.column(m.getImportedKeys(db, null, "u"), 1));
            Checks.expect("getExportedKeys, " + options, "[]", () -> Checks.column(m.getExportedKeys(db, null, "u"), 1));
            Checks.expect("getVersionColumns, " + options, "[]", () -> Checks.column(m.getVersionColumns(db, null, "u"), 1));
            Checks.expect("getProcedures, " + options, "[]", () -> Checks.column(m.getProcedures(db, null, "%"), 1));
            Checks.expect("getProcedureColumns, " + options, "[]", () -> Checks.column(m.getProcedureColumns(db, null, "%", "%"), 1));
            Checks.expect("getFunctions, " + options, "[]", () -> Checks.column(m.getFunctions(db, null, "%"), 1));
            Checks.expect("getFunctionColumns, " + options, "[]", () -> Checks.column(m.getFunctionColumns(db, null, "%", "%"), 1));
        }
    }

    private static void cursors() throws SQLException {
        try (Connection c = connect("useCursorFetch=true&defaultFetchSize=2")) {
            Checks.expect("a cursor without rows", "[]", () -> Checks.ask(c, "SELECT id FROM u WHERE n > ?", 77));
            Checks.expect("a cursor with rows", "[1, 2, 3]", () -> Checks.ask(c, "SELECT id FROM u WHERE n > ? ORDER BY id", 0));
            Checks.expect("one statement with and without rows", "[][1][][2]", () -> {
                StringBuilder found = new StringBuilder();
                try (PreparedStatement s = c.prepareStatement("SELECT id FROM u WHERE id = ?")) {
                    for (int id : new int[] {77, 1, 78, 2}) {
                        s.setInt(1, id);
                        found.append(Checks.column(s.executeQuery(), 1));
                    }
                }
                return found;
            });
        }
    }

    private static void groupCommit() throws SQLException {
        try (Connection c = connect(MANUAL + ",read_own_writes=strict"); PreparedStatement s = c.prepareStatement("INSERT INTO log VALUES (?, ?)")) {
            Checks.expect("a batch in async_mode", "[1000]", () -> {
                for (int id = 0; id < 1000; id++) {
                    s.setInt(1, id);
                    s.setString(2, "row " + id);
                    s.addBatch();
                }
                s.executeBatch();
                return Checks.ask(c, "SELECT count(*) FROM log WHERE id >= 0");
            });
        }
    }
}
