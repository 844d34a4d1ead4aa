package conf

// BE is the configuration of a backend. Make one with DefaultBE; it must not
// be copied.
type BE struct {
	Keys

	_ struct{} `section:"Addresses"`

	Hosts
	WebPort         Int  `key:"webserver_port" default:"8040" range:"0..65535" doc:"HTTP port, for Stream Load, administration and metrics"`
	FlightPort      Int  `key:"arrow_flight_sql_port" default:"-1" range:"-1..65535" doc:"port of Arrow Flight SQL; -1 turns it off"`
	PublicHost      Text `key:"public_host" default:"" doc:"name or address to which clients of Arrow Flight SQL are sent for this backend, such as that of a load balancer in front of all backends. If empty, the backend's own address is used"`
	FlightProxyPort Int  `key:"arrow_flight_sql_proxy_port" default:"-1" range:"-1..65535" doc:"port that clients of Arrow Flight SQL are told to use for this backend, such as a load balancer's port; -1 means arrow_flight_sql_port"`
	Port            Int  `key:"be_port" default:"9060" range:"0..65535" doc:"port for gRPC and other messages between nodes"`
	GossipPort      Int  `key:"be_gossip_port" default:"9061" range:"0..65535" doc:"TCP and UDP port for gossip, by which nodes find each other"`
	HeartbeatPort   Int  `key:"heartbeat_service_port" default:"9050" range:"0..65535" doc:"port number in the backend's name, host:port. Nothing listens on it"`

	_ struct{} `section:"Node and cluster"`

	Frontends Text `key:"frontends" default:"" doc:"host:rpc_port of the cluster's frontends, separated by commas; one of them is enough to find the others. If empty, the backend finds them by gossip"`
	Member

	_ struct{} `section:"Security"`

	HTTPS   Bool `key:"enable_https" default:"false" doc:"refuse plain HTTP on webserver_port, and demand TLS on arrow_flight_sql_port. Set the same value on every node"`
	Cert    Text `key:"ssl_certificate_path" default:"" doc:"PEM file with the certificate and chain that the node shows to clients. If empty, [the cluster makes one](security.md#encryption)"`
	CertKey Text `key:"ssl_private_key_path" default:"" doc:"PEM file with the private key, unless ssl_certificate_path contains it"`

	_ struct{} `section:"Storage"`

	Roots        Text `key:"storage_root_path" default:"storage" doc:"storage directories, separated by semicolons"`
	InlineLimit  Int  `key:"inline_rowset_max_bytes" default:"1048576" range:"0..67108864" advanced:"true" doc:"rowsets up to this size are kept in the key-value store until a flush; larger ones become Parquet files at once. 0 means the default, and 1 makes a file of every rowset"`
	FlushBytes   Int  `key:"tablet_flush_bytes" default:"33554432" range:"65536..4294967296" advanced:"true" doc:"a flush starts when a tablet's rowsets in the key-value store reach this size"`
	FlushRowsets Int  `key:"tablet_flush_rowsets" default:"256" range:"2..100000" advanced:"true" doc:"a flush starts when a tablet has this many rowsets in the key-value store"`
	CompactFiles Int  `key:"compaction_min_files" default:"8" range:"2..64" advanced:"true" doc:"a compaction starts when a tablet has this many neighbouring files of similar size"`
	CompactBytes Int  `key:"compaction_max_bytes" default:"0" range:"0..1099511627776" advanced:"true" doc:"largest output of a compaction, in bytes of rows; files larger than half of it are not compacted again. 0 means 256 MiB for UNIQUE and AGGREGATE tables, and up to 64 GiB for DUPLICATE tables, depending on their columns and flush_memory_limit"`
	MaxVersions  Int  `key:"max_tablet_version_num" default:"2000" range:"10..1000000" doc:"maximum number of rowsets in a tablet. Beyond it, loads into the tablet are refused"`
	TrashSeconds Int  `key:"trash_file_expire_time_sec" default:"86400" range:"0..2147483647" mutable:"true" doc:"how long files stay in a storage directory's trash. They are removed earlier if the disk is nearly full"`
	FloodLeft    Int  `key:"storage_flood_stage_left_capacity_bytes" default:"1073741824" range:"0..1099511627776" doc:"loads are refused when a disk has less free space than this"`
	Ballast      Int  `key:"storage_ballast_bytes" default:"0" range:"-1..1099511627776" advanced:"true" doc:"size of the file BALLAST, which reserves space on each disk for when it is full. 0 chooses a size from 64 MiB to 1 GiB, but at most a hundredth of the disk; -1 turns the file off"`
	FloodPercent Int  `key:"storage_flood_stage_usage_percent" default:"90" range:"1..100" advanced:"true" doc:"disk usage above which a disk gets no new tablets as long as another disk of the backend has room"`
	StringLimit  Int  `key:"string_type_length_soft_limit_bytes" default:"10485760" range:"1..2147483647" mutable:"true" doc:"longest value of a STRING column"`

	_ struct{} `section:"Group commit"`

	WALPath        Text `key:"group_commit_wal_path" default:"" doc:"absolute paths of the WAL directories, separated by semicolons. If empty, the folder wal in each storage directory is used"`
	WALSync        Bool `key:"group_commit_wal_sync" default:"true" doc:"sync a load's WAL record to disk before it is acknowledged; false trusts the page cache, as Doris does"`
	WALDisk        Size `key:"group_commit_wal_max_disk_limit" default:"10%" doc:"space that WALs may take in each directory, in bytes or in percent of the free space"`
	WALNum         Int  `key:"group_commit_max_wal_num_per_table" default:"10" range:"0..1000000" mutable:"true" doc:"a table's async loads are refused while at least this many of its WALs wait for replay; 0 means no limit"`
	QueueMem       Int  `key:"group_commit_queue_mem_limit" default:"67108864" range:"1048576..1099511627776" mutable:"true" doc:"memory of all open groups, in bytes. A group that uses half of it is committed early. Above it, new loads wait"`
	BodyMem        Int  `key:"group_commit_body_mem_limit" default:"268435456" range:"1048576..1099511627776" doc:"memory for the bodies of all loads that are still arriving, in bytes. Above it, senders are slowed down and then refused. Direct writes have an additional budget of 5/8 of this size"`
	Forward        Bool `key:"enable_group_commit_streamload_be_forward" default:"false" mutable:"true" doc:"forward each Stream Load to the backend that the frontend chose, for clients that reach backends through a load balancer. Set this key on the frontends too. Users then need LOAD_PRIV on all databases"`
	FilterRows     Int  `key:"group_commit_memory_rows_for_max_filter_ratio" default:"-1" range:"-1..2147483647" mutable:"true" doc:"in group commit, a load with more rows than this skips its bad rows whatever max_filter_ratio says; -1 means no limit"`
	ReplayThreads  Int  `key:"group_commit_relay_wal_threads" default:"10" range:"1..1024" advanced:"true" doc:"maximum number of WALs that are replayed at the same time"`
	ReplayRetries  Int  `key:"group_commit_replay_wal_retry_num" default:"10" range:"1..1000" advanced:"true" doc:"number of failed replays of a WAL after which the pause stops growing"`
	ReplayPause    Int  `key:"group_commit_replay_wal_retry_interval_seconds" default:"5" range:"1..86400" advanced:"true" doc:"first pause between replay attempts"`
	ReplayPauseMax Int  `key:"group_commit_replay_wal_retry_interval_max_seconds" default:"60" range:"1..86400" advanced:"true" doc:"longest pause between replay attempts"`
	WaitInternal   Bool `key:"wait_internal_group_commit_finish" default:"false" mutable:"true" advanced:"true" doc:"answer every group commit load only when its rows are visible, even in async_mode"`

	_ struct{} `section:"Stream Load"`

	MaxMB         Int  `key:"streaming_load_max_mb" default:"102400" range:"1..1048576" mutable:"true" doc:"largest body of a Stream Load, in MiB"`
	MaxJSONMB     Int  `key:"streaming_load_json_max_mb" default:"100" range:"1..1048576" mutable:"true" doc:"largest body of a direct write, or of a Stream Load whose JSON is read as one value, in MiB"`
	LoadTimeout   Int  `key:"stream_load_default_timeout_second" default:"259200" range:"1..2147483647" mutable:"true" doc:"time limit of a Stream Load that has no timeout header"`
	MaxTimeout    Int  `key:"max_stream_load_timeout_second" default:"259200" range:"1..2147483647" mutable:"true" advanced:"true" doc:"largest value that a Stream Load's timeout header may have"`
	MinTimeout    Int  `key:"min_load_timeout_second" default:"1" range:"1..2147483647" mutable:"true" advanced:"true" doc:"smallest value that a Stream Load's timeout header may have"`
	ErrorLogHours Int  `key:"load_error_log_reserve_hours" default:"48" range:"1..8760" doc:"how long error logs are kept"`
	ErrorLogBytes Int  `key:"load_error_log_limit_bytes" default:"209715200" range:"1..1099511627776" mutable:"true" advanced:"true" doc:"largest part of an error log that ErrorURL returns"`
	CommitRPC     Int  `key:"txn_commit_rpc_timeout_ms" default:"180000" range:"1000..3600000" advanced:"true" doc:"timeout of one commit request to a frontend"`
	RecordLoads   Bool `key:"enable_stream_load_record" default:"true" mutable:"true" advanced:"true" doc:"remember finished Stream Loads for SHOW STREAM LOAD"`
	RecordNum     Int  `key:"max_stream_load_record_size" default:"5000" range:"1..1000000" advanced:"true" doc:"number of finished Stream Loads to remember, in memory"`
	RowBytes      Int  `key:"max_row_bytes" default:"104857600" range:"1024..1073741824" mutable:"true" doc:"largest row that a write may produce; the default is capped at a sixteenth of mem_limit"`
	LineBytes     Int  `key:"csv_max_line_bytes" default:"104857600" range:"1024..1073741824" mutable:"true" doc:"longest line of a CSV body and largest batch of an Arrow body; the default is capped at a sixteenth of mem_limit"`

	PartitionDaysAhead Int `key:"max_auto_partition_days_ahead" default:"366" range:"1..100000" mutable:"true" doc:"direct writes create no partition for a row that is more than this many days in the future"`
	HistoryPartitions  Int `key:"max_auto_history_partition_num" default:"1500" range:"0..1000000" mutable:"true" doc:"once a table has this many partitions, direct writes create more only for rows within a week of now. From a quarter of this number on, old rows get a partition for each month"`

	_ struct{} `section:"Queries"`

	ProcessMemory Size `key:"mem_limit" default:"90%" doc:"memory limit of the whole process, in bytes or as a percentage of the machine's memory (or of the container's, if that is less). A query or load that needs more fails. The defaults of the other memory keys shrink with it. 0 means no limit"`
	QueryMemory   Size `key:"query_memory_limit" default:"40%" doc:"memory of all queries"`
	SpoolBytes    Int  `key:"load_spool_limit" default:"10737418240" range:"1048576..1099511627776000" mutable:"true" doc:"disk space for Parquet bodies while they are loaded, and for direct writes that find no memory while they arrive, in bytes; loads that exceed it are refused"`
	LoadMemory    Size `key:"load_memory_limit" default:"10%" doc:"memory that loads use to evaluate expressions and to read Parquet"`
	PageCache     Size `key:"storage_page_cache_limit" default:"5%" doc:"memory that caches key indexes, row stores and small rowsets"`
	FlushMemory   Size `key:"flush_memory_limit" default:"15%" doc:"memory of flushes and compactions"`
	QueryThreads  Int  `key:"query_threads" default:"0" range:"0..1024" doc:"number of threads for one query; 0 means the number of processors, or the CPU quota of the container"`
	QueryNum      Int  `key:"query_max_concurrency" default:"16" range:"1..1024" doc:"maximum number of queries that run at the same time; further queries wait. Other users have [a reserve](limits.md#sharing-a-cluster)"`
	QueueTimeout  Int  `key:"query_queue_timeout_second" default:"300" range:"1..86400" mutable:"true" doc:"how long a query may wait because of query_max_concurrency before it fails"`
	SpillBytes    Int  `key:"query_spill_limit" default:"107374182400" range:"1048576..1099511627776000" doc:"disk space for what queries cannot keep in memory, in bytes. It is capped at the space that is free when the backend starts"`
	ResultBytes   Int  `key:"query_spool_limit" default:"10737418240" range:"0..1099511627776000" mutable:"true" doc:"disk space for results that clients have not read yet, in bytes; above it, a query runs only as fast as its client reads"`
	SpillPath     Text `key:"spill_storage_root_path" default:"" doc:"directory for what does not fit into memory. If empty, it is beside the first storage directory"`
	UserFiles     Text `key:"user_files_secure_path" default:"" doc:"absolute path of the only directory that local(), INTO OUTFILE and backups may use. If empty, no local files are allowed. A standalone uses the folder files in its data directory"`
	PodIdentity   Bool `key:"enable_s3_pod_identity" default:"false" doc:"let administrators reach S3 with the pod's identity (a web identity token, or EKS Pod Identity) in place of stored keys"`

	_ struct{} `section:"Files for Iceberg readers"`

	PinKeep    Int  `key:"pinned_file_keep_second" default:"600" range:"1..86400" mutable:"true" doc:"how long the files of an Iceberg snapshot stay [pinned](lakehouse.md#pins) after an engine last used them"`
	PinMaxKeep Int  `key:"pinned_file_max_keep_second" default:"21600" range:"1..604800" mutable:"true" doc:"longest time that reads and renewals can keep the files of a snapshot pinned"`
	PinFiles   Int  `key:"pinned_files_per_user" default:"200000" range:"1..100000000" mutable:"true" doc:"maximum number of files that one user may pin. At the limit, the user's idle snapshots are released, and then new snapshots are refused"`
	PinBytes   Size `key:"pinned_bytes_per_user" default:"10%" mutable:"true" doc:"maximum size of the files that are kept only because one user has pinned them, in bytes or as a percentage of the disks. It is enforced like pinned_files_per_user"`

	_ struct{} `section:"Logs"`

	Logs
}

// DefaultBE is the configuration of a backend without a file.
func DefaultBE() *BE {
	c := &BE{}
	c.bind("BE", c)
	return c
}
