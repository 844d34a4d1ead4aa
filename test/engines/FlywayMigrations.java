import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.configuration.FluentConfiguration;

/** Flyway with its default settings. The arguments are a new database's name and an empty directory. */
public final class FlywayMigrations {
    private static String url;
    private static Path scripts;

    private FlywayMigrations() {}

    public static void main(String[] args) throws Exception {
        String server = "jdbc:mysql://127.0.0.1:" + System.getenv("MYSQL_PORT") + "/";
        url = server + args[0];
        scripts = Path.of(args[1]);
        try (Connection c = DriverManager.getConnection(server, "root", "")) {
            Checks.run(c, "CREATE DATABASE " + args[0], "USE " + args[0]);
            migrations(c);
            failure(c);
            cleanAndRace(c);
            failedJob(c);
        }
        Checks.exit();
    }

    private static FluentConfiguration configured() {
        return Flyway.configure().dataSource(url, "root", "").locations("filesystem:" + scripts);
    }

    private static Flyway flyway() {
        return configured().load();
    }

    private static void script(String name, String... statements) throws Exception {
        Files.writeString(scripts.resolve(name + ".sql"), String.join(";\n", statements) + ";\n");
    }

    private static List<String> states() {
        return Arrays.stream(flyway().info().all()).map(m -> m.getVersion() + " " + m.getState()).toList();
    }

    private static void migrations(Connection c) throws Exception {
        script("V1__tables",
            "CREATE TABLE device (id BIGINT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(40) NOT NULL)",
            "CREATE TABLE reading (at DATETIME NOT NULL, device BIGINT, celsius DOUBLE) DUPLICATE KEY(at) DISTRIBUTED BY HASH(device) BUCKETS 2");
        script("V2__rows",
            "INSERT INTO device (name) VALUES ('attic'), ('cellar')",
            "INSERT INTO reading VALUES ('2026-01-01', 1, 20.5), ('2026-01-01', 2, -300)");
        script("R__names", "CREATE OR REPLACE VIEW labels AS SELECT name FROM device");
        Checks.expect("info at first", "[1 PENDING, 2 PENDING, null PENDING]", FlywayMigrations::states);
        Checks.expect("migrate", "3", () -> flyway().migrate().migrationsExecuted);
        Checks.expect("migrate again", "0", () -> flyway().migrate().migrationsExecuted);

        script("V3__places",
            "ALTER TABLE device ADD COLUMN place VARCHAR(20) DEFAULT 'home'",
            "CREATE INDEX by_place ON device (place)",
            "UPDATE device SET place = 'shed' WHERE name = 'cellar'",
            "DELETE FROM reading WHERE device = 2");
        script("R__names", "CREATE OR REPLACE VIEW labels AS SELECT concat(name, '@', place) AS name FROM device");
        Checks.expect("a later migration", "2", () -> flyway().migrate().migrationsExecuted);
        Checks.expect("validate", "true", () -> flyway().validateWithResult().validationSuccessful);
        Checks.expect("the view", "[attic@home, cellar@shed]", () -> Checks.ask(c, "SELECT name FROM labels ORDER BY 1"));
        Checks.expect("the readings", "[20.5]", () -> Checks.ask(c, "SELECT celsius FROM reading"));
    }

    private static void failure(Connection c) throws Exception {
        script("V4__more", "INSERT INTO device (name) VALUES ('roof')", "INSERT INTO missing VALUES (1)");
        Checks.expect("a bad migration", "error: missing", () -> flyway().migrate());
        Checks.expect("its rollback", "[2]", () -> Checks.ask(c, "SELECT count(*) FROM device"));
        Checks.expect("its state", "true", () -> states().contains("4 FAILED"));
        script("V4__more", "INSERT INTO device (name) VALUES ('roof')");
        Checks.expect("migrate before repair", "error: repair", () -> flyway().migrate());
        Checks.expect("repair", "1", () -> flyway().repair().migrationsRemoved.size());
        Checks.expect("migrate after repair", "1", () -> flyway().migrate().migrationsExecuted);

        script("V4__more", "INSERT INTO device (name) VALUE ('roof')");
        Checks.expect("validate an edited script", "false", () -> flyway().validateWithResult().validationSuccessful);
        Checks.expect("repair its checksum", "1", () -> flyway().repair().migrationsAligned.size());
        Checks.expect("validate after repair", "true", () -> flyway().validateWithResult().validationSuccessful);
    }

    private static void cleanAndRace(Connection c) throws Exception {
        configured().cleanDisabled(false).load().clean();
        Checks.expect("clean", "[]", () -> Checks.ask(c, "SELECT table_name FROM information_schema.tables WHERE table_schema = database()"));
        CompletableFuture<Integer> rival = CompletableFuture.supplyAsync(() -> flyway().migrate().migrationsExecuted);
        Checks.expect("two at once", "5", () -> flyway().migrate().migrationsExecuted + rival.get());
        Checks.expect("each ran once", "[attic, cellar, roof]", () -> Checks.ask(c, "SELECT name FROM device ORDER BY 1"));

        Checks.run(c, "DROP TABLE flyway_schema_history");
        Checks.expect("baseline", "true", () -> configured().baselineVersion("4").load().baseline().successfullyBaselined);
        Checks.expect("migrate after baseline", "1", () -> flyway().migrate().migrationsExecuted);
    }

    /** Only a session with autocommit off gets the error of a plain table's job. */
    private static void failedJob(Connection c) throws Exception {
        Checks.run(c, "CREATE TABLE words (k INT, w TEXT)", "INSERT INTO words VALUES (1, 'one')");
        script("V5__numbers", "ALTER TABLE words MODIFY w INT");
        Checks.expect("a change that the rows do not allow", "error: the schema change was cancelled", () -> flyway().migrate());
    }
}
