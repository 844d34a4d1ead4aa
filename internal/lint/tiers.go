package lint

// tiers lists the packages of each tier, lowest first. A package imports only
// from lower tiers and from its own folder (the path up to the entry).
var tiers = [][]string{
	0: {"doriserr", "value", "conf", "rpc/metapb", "rpc/fepb", "rpc/bepb", "rpc/objectpb", "internal/batch", "internal/parallel", "internal/bin", "internal/bitmap", "internal/buffer", "internal/egress", "internal/retry", "internal/pace", "internal/fsutil", "internal/fulltext", "internal/version", "internal/profiles", "internal/health", "internal/kube", "internal/latest", "internal/launch", "internal/machine", "internal/metric", "internal/origin", "internal/probe", "internal/pulse", "internal/route", "internal/share", "internal/signer", "internal/spell", "internal/spreadsheet", "internal/tcp", "internal/trust", "internal/turns", "helm"},
	1: {"meta", "block", "rpc/peer", "rpc/schema", "rpc/outside", "internal/gossip", "internal/httpport", "internal/filestore", "internal/filesum", "internal/logmark"},
	2: {"internal/orphan", "internal/iceberg", "internal/s3serve", "internal/autoid", "internal/forward", "query/duck", "sql", "raftfsm", "groupcommit/wal", "fe/reports", "router"},
	3: {"internal/audit", "load", "groupcommit", "storage", "txnmgr", "fe/tabletsched", "query"},
	// query/exec stands above storage, whose snapshots it pins and reads, and load,
	// whose programs it makes.
	4: {"internal/migrate", "query/exec", "query/files", "query/point", "query/scan", "client", "direct"},
	5: {"fe", "be"},
	6: {"standalone", "bench"},
	7: {"cmd/dorisgo", "test", "internal/lint", "examples", "docs"},
}

// basics import nothing of this module, so the other packages of tier 0 may use them too.
var basics = []string{"internal/bin", "internal/bitmap", "internal/latest", "internal/origin", "internal/retry", "internal/spell", "internal/tcp"}

// door is a third-party module that one package alone may import.
type door struct {
	module  string
	doors   []string
	because string
	instead string
}

var doors = []door{
	{"github.com/duckdb/duckdb-go", []string{"query/duck"},
		"its traps are handled in one place, and each test binary that links it costs seconds", "duck.DB"},
	{"github.com/parquet-go", []string{"block/parquet"},
		"the format of rowset files has one home", "parquet.Writer"},
	{"github.com/DataDog/zstd", []string{"block/parquet"},
		"it needs cgo, which only the pages of rowset files are worth", "klauspost/compress/zstd"},
	{"github.com/apache/arrow-go", []string{"block/arrow", "be/flight", "fe/flight"},
		"its reader trusts the sizes in a stream, and types are mapped in one place", "block/arrow or load/arrow"},
	{"github.com/RoaringBitmap/roaring", []string{"value/sets"},
		"its reader trusts its input", "value/sets or internal/bitmap"},
	{"github.com/twmb/murmur3", []string{"query/duck", "value/sets"},
		"it serves SQL functions whose results must be Doris'", "hash/maphash"},
	{"github.com/zeebo/xxh3", []string{"query/duck", "load/influx", "load/prometheus", "load/record"},
		"it serves a SQL function, the ids of series and derived tokens", "hash/maphash"},
	{"github.com/prometheus/prometheus", []string{"load/prometheus", "fe/promql", "bench/peers"},
		"many of its packages bring the SDKs of clouds", "fe/promql"},
	{"github.com/clipperhouse/uax29", []string{"internal/fulltext"},
		"scans and word filters must find the same words", "fulltext.Splitter"},
	{"github.com/hashicorp/raft", []string{"raftfsm"},
		"only one package may decide what an error of raft means", "raftfsm.Node"},
	{"go.etcd.io/bbolt", []string{"raftfsm"},
		"the raft store is raftfsm's", "raftfsm.Node"},
	{"github.com/hashicorp/memberlist", []string{"internal/gossip"},
		"gossip gives hints and nothing else", "gossip.Gossip"},
	{"github.com/cockroachdb/pebble/v2", []string{"storage", "block/extsort", "internal/fsutil", "internal/logmark", "internal/probe", "raftfsm", "groupcommit", "groupcommit/wal", "be", "fe", "standalone", "cmd/dorisgo", "test/testcluster"},
		"Pebble is storage's; the others may use its vfs alone", "storage.Engine"},
	{"github.com/go-mysql-org/go-mysql", []string{"fe/mysql"},
		"the wire protocol is spoken in one place", "mysql.Handler"},
	{"github.com/go-sql-driver/mysql", []string{"client", "bench", "test/e2e", "cmd/dorisgo", "examples"},
		"as a client only", "client"},
	{"software.sslmate.com/src/go-pkcs12", []string{"internal/trust"},
		"there is one way to a TLS configuration", "trust.Open"},
	{"github.com/minio/minio-go", []string{"internal/filestore"},
		"one package decides which credentials are used and what errors reveal", "filestore.OpenS3"},
	{"github.com/twmb/franz-go", []string{"be/kafka"},
		"only backends dial brokers, and one package checks each address", "kafka.Service"},
	{"github.com/twmb/avro", []string{"internal/iceberg"},
		"Iceberg's manifests have one home", "iceberg.NewManifests"},
	{"go.opentelemetry.io/proto", []string{"load/otlp"},
		"its messages take many times the memory of their bytes, which one place accounts for", "otlp.Signals"},
	{"github.com/spf13/cobra", []string{"cmd/dorisgo"},
		"flags are the command line's", "conf"},
	{"github.com/schollz/progressbar", []string{"cmd/dorisgo"},
		"a terminal is the command line's", "bulkload.Events"},
	{"github.com/peterh/liner", []string{"cmd/dorisgo"},
		"a terminal is the command line's", "shell.Terminal"},
	{"golang.org/x/term", []string{"cmd/dorisgo"},
		"a terminal is the command line's", "bulkload.Events"},
	{"google.golang.org/grpc", []string{"doriserr", "rpc", "be", "fe", "txnmgr", "standalone", "test/testcluster"},
		"nodes talk through rpc/peer", "rpc/peer"},
}
