import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Map;
import org.apache.spark.sql.SparkSession;

/**
 * Doris' connector in a Spark of this process. With "check" and a new database's name it tests the catalog, the sink
 * and the source. With "write" it is a writer for TestWriterOutlivesKills.
 */
public final class SparkConnector {
    private static final Map<String, String> LOGIN = Map.of("doris.fenodes", System.getenv("FENODES"), "doris.user", "root", "doris.password", "");

    private SparkConnector() {}

    public static void main(String[] args) throws SQLException {
        SparkSession spark = SparkSession.builder().master("local[2]").config("spark.ui.enabled", false)
            .config("spark.driver.host", "127.0.0.1").config("spark.driver.bindAddress", "127.0.0.1")
            .config("spark.sql.warehouse.dir", System.getProperty("java.io.tmpdir")).getOrCreate();
        spark.sparkContext().setLogLevel("ERROR");
        if (args[0].equals("write")) {
            write(spark);
        }
        try (spark; Connection c = DriverManager.getConnection("jdbc:mysql://127.0.0.1:" + System.getenv("MYSQL_PORT") + "/?user=root")) {
            Checks.run(c, "CREATE DATABASE " + args[1], "USE " + args[1]);
            check(spark, c, args[1]);
        }
        Checks.exit();
    }

    private static void write(SparkSession spark) {
        for (long batch = Long.parseLong(System.getenv("FIRST_BATCH")); ; batch++) {
            try {
                spark.range(batch * 10, batch * 10 + 10, 1, 1).selectExpr("id", "concat('row ', id) AS name").write().format("doris")
                    .options(LOGIN).option("doris.table.identifier", "db.t").option("doris.sink.enable-2pc", true).mode("append").save();
                System.out.println("batch " + batch);
            } catch (Exception e) {
                System.err.println(e);
            }
            Checks.pause();
        }
    }

    private static void check(SparkSession spark, Connection c, String db) throws SQLException {
        Checks.typedTables(c);
        String catalog = "spark.sql.catalog.doris";
        spark.conf().set(catalog, "org.apache.doris.spark.catalog.DorisTableCatalog");
        LOGIN.forEach((key, value) -> spark.conf().set(catalog + "." + key, value));
        spark.conf().set(catalog + ".doris.query.port", System.getenv("MYSQL_PORT"));
        spark.conf().set(catalog + ".doris.read.mode", "arrow");
        spark.conf().set(catalog + ".doris.read.arrow-flight-sql.port", System.getenv("FLIGHT_PORT"));
        spark.sql("USE doris." + db);
        Checks.expect("tables", "[[copied], [original]]", () -> spark.sql("SHOW TABLES").select("tableName").sort("tableName").collectAsList());
        Checks.expect("a count", "[[3]]", () -> spark.sql("SELECT count(*) FROM original").collectAsList());
        Checks.expect("a filter and a limit", "[[1]]",
            () -> spark.sql("SELECT id FROM original WHERE name LIKE 'it%' AND born = DATE '2024-02-29' AND id IN (1, 5) LIMIT 1").collectAsList());
        for (String format : new String[] {"csv", "json"}) {
            System.out.println("a copy as " + format);
            spark.table("original").where("id > 0").write().format("doris").options(LOGIN).option("doris.table.identifier", db + ".copied")
                .option("doris.query.port", System.getenv("MYSQL_PORT")).option("doris.sink.properties.format", format).mode("overwrite").save();
            Checks.expectCopy(c);
        }
    }
}
