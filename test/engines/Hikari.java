import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/** A writer for TestWriterOutlivesKills: Connector/J behind HikariCP, with the URL of Doris' manual. */
public final class Hikari {
    private static final int THREADS = 3;

    private Hikari() {}

    public static void main(String[] args) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl("jdbc:mysql://127.0.0.1:" + System.getenv("MYSQL_PORT") + "/db?" + ConnectorJ.MANUAL);
        pool.setUsername("root");
        long first = Long.parseLong(System.getenv("FIRST_BATCH"));
        for (int i = 0; i < THREADS; i++) {
            long own = first + i;
            new Thread(() -> write(pool, own)).start();
        }
    }

    private static void write(HikariDataSource pool, long first) {
        for (long batch = first; ; batch += THREADS) {
            try (Connection c = pool.getConnection(); PreparedStatement s = c.prepareStatement("INSERT INTO t VALUES (?, ?)")) {
                for (long id = batch * 10; id < batch * 10 + 10; id++) {
                    s.setLong(1, id);
                    s.setString(2, "row " + id);
                    s.addBatch();
                }
                s.executeBatch();
                System.out.println("batch " + batch);
            } catch (SQLException e) {
                System.err.println(e);
            }
            Checks.pause();
        }
    }
}
