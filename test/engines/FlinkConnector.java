import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.apache.doris.flink.cfg.DorisExecutionOptions;
import org.apache.doris.flink.cfg.DorisOptions;
import org.apache.doris.flink.sink.DorisSink;
import org.apache.doris.flink.sink.writer.serializer.DorisRecordSerializer;
import org.apache.doris.flink.sink.writer.serializer.JsonDebeziumSchemaSerializer;
import org.apache.doris.flink.sink.writer.serializer.SimpleStringSerializer;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.util.Collector;

/**
 * Doris' connector in a Flink of this process. With "check" and a new database's name it tests the sink and the
 * source. With "write" and a directory for checkpoints it is a writer for TestWriterOutlivesKills.
 */
public final class FlinkConnector {
    private static final String FENODES = System.getenv("FENODES");
    private static String db = "db";
    /** Is told of each batch that the stream begins. */
    private static volatile LongConsumer onBatch;

    private FlinkConnector() {}

    public static void main(String[] args) throws Exception {
        if (args[0].equals("write")) {
            write(Path.of(args[1]));
            return;
        }
        db = args[1];
        try (Connection c = DriverManager.getConnection("jdbc:mysql://127.0.0.1:" + System.getenv("MYSQL_PORT") + "/?user=root")) {
            Checks.run(c, "CREATE DATABASE " + db, "USE " + db);
            restore(c);
            changeData(c);
            sql(c);
        } catch (Exception e) {
            // Flink's threads would keep the process alive.
            e.printStackTrace();
            System.exit(1);
        }
        Checks.exit();
    }

    private static StreamExecutionEnvironment flink(Map<String, String> more) {
        Map<String, String> keys = new HashMap<>(more);
        for (String key : new String[] {"rest.address", "rest.bind-address", "jobmanager.bind-host", "taskmanager.bind-host", "taskmanager.host"}) {
            keys.put(key, "127.0.0.1");
        }
        keys.put("execution.checkpointing.interval", "500ms");
        return StreamExecutionEnvironment.createLocalEnvironment(1, Configuration.fromMap(keys));
    }

    private static DorisOptions table(String name) {
        return DorisOptions.builder().setFenodes(FENODES).setTableIdentifier(db + "." + name).setUsername("root").setPassword("").build();
    }

    private static DorisSink<String> sink(String table, String label, Properties headers, DorisRecordSerializer<String> serializer) {
        DorisExecutionOptions options = DorisExecutionOptions.builder().setLabelPrefix(label).setStreamLoadProp(headers).enable2PC().build();
        return DorisSink.<String>builder().setDorisOptions(table(table)).setDorisExecutionOptions(options).setSerializer(serializer).build();
    }

    /** Starts an endless stream of batches into the table t, through two subtasks. */
    private static JobClient stream(StreamExecutionEnvironment flink) throws Exception {
        flink.fromSequence(0, Integer.MAX_VALUE)
            .map(batch -> {
                onBatch.accept(batch);
                Checks.pause();
                return batch;
            })
            .rebalance()
            .flatMap((Long batch, Collector<String> rows) -> {
                for (long id = batch * 10; id < batch * 10 + 10; id++) {
                    rows.collect(id + "\trow " + id);
                }
            }).returns(Types.STRING).setParallelism(2)
            .sinkTo(sink("t", "stream", new Properties(), new SimpleStringSerializer())).setParallelism(2);
        return flink.executeAsync();
    }

    private static void write(Path checkpoints) throws Exception {
        Map<String, String> keys = new HashMap<>(Map.of("execution.checkpointing.dir", checkpoints.toUri().toString(),
            "restart-strategy.type", "fixed-delay", "restart-strategy.fixed-delay.attempts", "1000"));
        newest(checkpoints).ifPresent(path -> keys.put("execution.state-recovery.path", path.toUri().toString()));
        onBatch = batch -> System.out.println("batch " + batch);
        stream(flink(keys)).getJobExecutionResult().get();
    }

    private static Optional<Path> newest(Path checkpoints) throws IOException {
        try (Stream<Path> files = Files.walk(checkpoints)) {
            return files.filter(file -> file.endsWith("_metadata")).max(Comparator.comparing(file -> file.toFile().lastModified()));
        }
    }

    /** The caller's timeout bounds the wait. */
    private static void await(Callable<Boolean> done) throws Exception {
        while (!done.call()) {
            Checks.pause();
        }
    }

    /** The job fails once after a commit, and goes back to its last checkpoint. */
    private static void restore(Connection c) throws Exception {
        Checks.run(c, "CREATE TABLE t (id BIGINT, name STRING) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 2");
        AtomicBoolean fail = new AtomicBoolean();
        AtomicLong failedAt = new AtomicLong();
        onBatch = batch -> {
            if (fail.getAndSet(false)) {
                failedAt.set(batch);
                throw new IllegalStateException("this failure is part of the test");
            }
        };
        JobClient job = stream(flink(Map.of()));
        await(() -> !Checks.ask(c, "SELECT id FROM t LIMIT 1").toString().equals("[]"));
        fail.set(true);
        await(() -> failedAt.get() > 0);
        long rows = (failedAt.get() + 2) * 10;
        // Each subtask has one of the last two batches, and commits its batches in order.
        await(() -> Checks.ask(c, "SELECT count(DISTINCT id) FROM t WHERE id IN (?, ?)", rows - 11, rows - 1).toString().equals("[2]"));
        job.cancel();
        Checks.expect("rows and ids after a restore", "[" + rows + " " + rows + "]",
            () -> Checks.ask(c, "SELECT concat(count(*), ' ', count(DISTINCT id)) FROM t WHERE id < ?", rows));
    }

    private static String event(String fields) {
        return ("{'source': {'connector': 'mysql', 'db': 'shop', 'table': 'items'}, " + fields + "}").replace('\'', '"');
    }

    private static void apply(String label, String... events) throws Exception {
        StreamExecutionEnvironment flink = flink(Map.of("restart-strategy.type", "none"));
        flink.fromData(events).sinkTo(sink("items", label, DorisExecutionOptions.defaultsProperties(),
            JsonDebeziumSchemaSerializer.builder().setDorisOptions(table("items")).setExecutionOptions(DorisExecutionOptions.defaults()).build()));
        flink.execute();
    }

    /** The events are in Debezium's format. The new column arrives while a load is open. */
    private static void changeData(Connection c) throws Exception {
        Checks.run(c, "CREATE TABLE items (id INT, name VARCHAR(30)) UNIQUE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 2");
        apply("before",
            event("'op': 'c', 'after': {'id': 1, 'name': 'tea'}"),
            event("'op': 'c', 'after': {'id': 2, 'name': 'milk'}"),
            event("'op': 'u', 'before': {'id': 1, 'name': 'tea'}, 'after': {'id': 1, 'name': '茶'}"),
            event("'op': 'd', 'before': {'id': 2, 'name': 'milk'}"),
            event("'ddl': 'ALTER TABLE items ADD COLUMN stock INT DEFAULT 7', 'tableChanges': [{'type': 'ALTER', 'table': {'columns': ["
                + "{'name': 'id', 'typeName': 'INT'}, {'name': 'name', 'typeName': 'VARCHAR', 'length': 10}, "
                + "{'name': 'stock', 'typeName': 'INT', 'defaultValueExpression': '7'}]}}]"));
        apply("after", event("'op': 'c', 'after': {'id': 3, 'name': 'rice', 'stock': 8}"));
        Checks.expect("change data", "[1 茶 7, 3 rice 8]", () -> Checks.ask(c, "SELECT concat_ws(' ', id, name, stock) FROM items ORDER BY id"));
    }

    /** Flink SQL copies a table: the source reads by Flight SQL. */
    private static void sql(Connection c) throws Exception {
        Checks.typedTables(c);
        StreamTableEnvironment tables = StreamTableEnvironment.create(flink(Map.of("restart-strategy.type", "none")));
        for (String name : new String[] {"original", "copied"}) {
            tables.executeSql("CREATE TABLE " + name + " (id INT, ok BOOLEAN, big BIGINT, ratio DOUBLE, price DECIMAL(20, 4), name STRING,"
                + " born DATE, seen TIMESTAMP(6), tags ARRAY<INT>) WITH ('connector' = 'doris', 'fenodes' = '" + FENODES + "',"
                + " 'table.identifier' = '" + db + "." + name + "', 'username' = 'root', 'password' = '', 'sink.label-prefix' = 'sql',"
                + " 'source.use-flight-sql' = 'true', 'source.flight-sql-port' = '" + System.getenv("FLIGHT_PORT") + "')");
        }
        tables.executeSql("INSERT INTO copied SELECT * FROM original WHERE id > 0").await();
        Checks.expectCopy(c);
    }
}
