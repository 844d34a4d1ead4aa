package conf

// BE is the configuration of a backend. Make one with DefaultBE; it must not
// be copied.
type BE struct {
	Keys

	_ struct{} `section:"Addresses"`

	ListenHost      Text `key:"listen_host" default:"0.0.0.0" doc:"address on which the node listens; without cluster_token the ports between nodes listen on 127.0.0.1 only"`
	AdvertiseHost   Text `key:"advertise_host" default:"" doc:"name or address by which other nodes reach this node; empty chooses by priority_networks"`
	Priority        Text `key:"priority_networks" default:"" doc:"networks in CIDR form, separated by semicolons, from which the node's own address is chosen"`
	WebPort         Int  `key:"webserver_port" default:"8040" range:"0..65535" doc:"port of HTTP: Stream Load, administration, metrics"`
	FlightPort      Int  `key:"arrow_flight_sql_port" default:"-1" range:"-1..65535" doc:"port from which clients of Arrow Flight SQL read their parts of a scan; -1 turns it off, and frontends relay those parts"`
	PublicHost      Text `key:"public_host" default:"" doc:"name or address to which clients of Arrow Flight SQL are sent for this backend, such as that of a load balancer in front of all backends; empty is its own"`
	FlightProxyPort Int  `key:"arrow_flight_sql_proxy_port" default:"-1" range:"-1..65535" doc:"port to which those clients are sent; -1 is arrow_flight_sql_port"`
	Port            Int  `key:"be_port" default:"9060" range:"0..65535" doc:"port of gRPC and messages between nodes"`
	GossipPort      Int  `key:"be_gossip_port" default:"9061" range:"0..65535" doc:"port of gossip, TCP and UDP"`
	HeartbeatPort   Int  `key:"heartbeat_service_port" default:"9050" range:"0..65535" doc:"number that names the backend in ALTER SYSTEM, as in Doris; nothing listens there"`

	_ struct{} `section:"Node and cluster"`

	Frontends    Text `key:"frontends" default:"" doc:"host:rpc_port of the cluster's frontends, separated by commas; one of them is enough to find the others. Empty: gossip finds them"`
	StatefulSet  Bool `key:"in_stateful_set" default:"false" doc:"the node runs in a pod of a Kubernetes StatefulSet: when that is scaled in, the node leaves its cluster before it ends, and empties its directories. Its service account has to be allowed to get the StatefulSet"`
	GossipSeeds  Text `key:"gossip_seeds" default:"" doc:"host:gossip_port of some nodes, separated by commas, that help this one find the others"`
	ClusterToken Text `key:"cluster_token" default:"" secret:"true" file:"file with tokens in place of cluster_token, one a line: all are accepted, the first is used" doc:"secret shared by all nodes of the cluster, 20 characters or more; without it the ports between nodes listen on 127.0.0.1 only"`
	PeerTLS      Text `key:"peer_tls" default:"off" choices:"off,prefer,require" doc:"TLS between nodes: off, prefer (encrypt, and take connections that are not) or require"`
	PeerCert     Text `key:"peer_tls_cert" default:"" doc:"PEM file with this node's certificate for other nodes and its chain; empty makes one at each start"`
	PeerKey      Text `key:"peer_tls_key" default:"" doc:"PEM file with the private key of peer_tls_cert; empty if that has it too"`
	PeerCA       Text `key:"peer_tls_ca" default:"" doc:"PEM file with the authorities that other nodes' certificates have to come from; empty verifies none"`

	_ struct{} `section:"Security"`

	HTTPS   Bool `key:"enable_https" default:"false" doc:"serve HTTPS in place of HTTP on webserver_port, and TLS on arrow_flight_sql_port. Set it alike on every node"`
	Cert    Text `key:"ssl_certificate_path" default:"" doc:"PEM file with the certificate for clients and its chain"`
	CertKey Text `key:"ssl_private_key_path" default:"" doc:"PEM file with the private key of ssl_certificate_path; empty if that has it too"`

	_ struct{} `section:"Storage"`

	Roots        Text `key:"storage_root_path" default:"storage" doc:"storage directories, separated by semicolons"`
	InlineLimit  Int  `key:"inline_rowset_max_bytes" default:"1048576" range:"0..67108864" doc:"rowsets up to this size are kept in the key-value store until a flush, in bytes; larger ones become Parquet files at once. 0 means the default, and 1 makes a file of every rowset"`
	FlushBytes   Int  `key:"tablet_flush_bytes" default:"33554432" range:"65536..4294967296" doc:"size of a tablet's inline rowsets that starts a flush, in bytes"`
	FlushRowsets Int  `key:"tablet_flush_rowsets" default:"256" range:"2..100000" doc:"number of a tablet's inline rowsets that starts a flush"`
	CompactFiles Int  `key:"compaction_min_files" default:"8" range:"2..64" doc:"number of neighbouring files of similar size in a tablet that starts a compaction"`
	CompactBytes Int  `key:"compaction_max_bytes" default:"0" range:"0..1099511627776" doc:"largest output of a compaction, in bytes of rows; files larger than half of it are not compacted again. 0 is 256 MiB for UNIQUE and AGGREGATE tables, and up to 64 GiB for DUPLICATE tables, by their columns and flush_memory_limit"`
	MaxVersions  Int  `key:"max_tablet_version_num" default:"2000" range:"10..1000000" doc:"rowsets of a tablet above which loads into it are refused"`
	TrashSeconds Int  `key:"trash_file_expire_time_sec" default:"86400" range:"0..2147483647" mutable:"true" doc:"how long files stay in the trash directory of a disk that has room, in seconds"`
	FloodLeft    Int  `key:"storage_flood_stage_left_capacity_bytes" default:"1073741824" range:"0..1099511627776" doc:"free space of a disk at which loads are refused, in bytes"`
	Ballast      Int  `key:"storage_ballast_bytes" default:"0" range:"-1..1099511627776" doc:"emergency reserve on each disk (file BALLAST), in bytes; 0 chooses 64 MiB to 1 GiB, at most a hundredth of the disk; -1 turns it off"`
	FloodPercent Int  `key:"storage_flood_stage_usage_percent" default:"90" range:"1..100" doc:"disk usage, in percent, above which a disk gets no new tablets while another one of the backend has room"`
	StringLimit  Int  `key:"string_type_length_soft_limit_bytes" default:"10485760" range:"1..2147483647" mutable:"true" doc:"longest value of a STRING column, in bytes"`

	_ struct{} `section:"Group commit"`

	WALPath        Text `key:"group_commit_wal_path" default:"" doc:"WAL directories, separated by semicolons, absolute; empty is wal in each storage directory"`
	WALSync        Bool `key:"group_commit_wal_sync" default:"true" doc:"sync a load's WAL record to disk before it is acknowledged; false trusts the page cache, as Doris does"`
	WALDisk        Size `key:"group_commit_wal_max_disk_limit" default:"10%" doc:"space that WALs may take in each directory, in bytes or in percent of the free space"`
	WALNum         Int  `key:"group_commit_max_wal_num_per_table" default:"10" range:"0..1000000" mutable:"true" doc:"WALs of a table waiting for replay above which its async loads are refused; 0 is no limit"`
	QueueMem       Int  `key:"group_commit_queue_mem_limit" default:"67108864" range:"1048576..1099511627776" mutable:"true" doc:"memory of all open groups, in bytes. A group that uses half of it is sealed; above the limit, the largest is sealed and loads wait"`
	BodyMem        Int  `key:"group_commit_body_mem_limit" default:"268435456" range:"1048576..1099511627776" doc:"memory of all bodies that are still arriving, in bytes; above it senders are slowed, then refused. Direct writes have half as much again"`
	Forward        Bool `key:"enable_group_commit_streamload_be_forward" default:"false" mutable:"true" doc:"pass Stream Loads on to the backend that their frontend chose, for clients that reach backends through a load balancer; needs LOAD on all databases, and the key of the same name on frontends"`
	FilterRows     Int  `key:"group_commit_memory_rows_for_max_filter_ratio" default:"10000" range:"0..2147483647" mutable:"true" doc:"rows of a load above which max_filter_ratio is not enforced in group commit"`
	ReplayThreads  Int  `key:"group_commit_relay_wal_threads" default:"10" range:"1..1024" doc:"WALs that are replayed at a time"`
	ReplayRetries  Int  `key:"group_commit_replay_wal_retry_num" default:"10" range:"1..1000" doc:"number of replay attempts with growing pauses; later ones use the longest pause"`
	ReplayPause    Int  `key:"group_commit_replay_wal_retry_interval_seconds" default:"5" range:"1..86400" doc:"first pause between replay attempts, in seconds"`
	ReplayPauseMax Int  `key:"group_commit_replay_wal_retry_interval_max_seconds" default:"1800" range:"1..86400" doc:"longest pause between replay attempts, in seconds"`
	WaitInternal   Bool `key:"wait_internal_group_commit_finish" default:"false" mutable:"true" doc:"make every group commit load wait until its group is visible"`

	_ struct{} `section:"Stream Load"`

	MaxMB         Int  `key:"streaming_load_max_mb" default:"102400" range:"1..1048576" mutable:"true" doc:"largest body of a Stream Load, in MiB"`
	MaxJSONMB     Int  `key:"streaming_load_json_max_mb" default:"100" range:"1..1048576" mutable:"true" doc:"largest body of a Stream Load of JSON that is read as one value, and of a direct write, in MiB"`
	LoadTimeout   Int  `key:"stream_load_default_timeout_second" default:"259200" range:"1..2147483647" mutable:"true" doc:"time for a Stream Load without header timeout, in seconds"`
	MaxTimeout    Int  `key:"max_stream_load_timeout_second" default:"259200" range:"1..2147483647" mutable:"true" doc:"longest header timeout of a Stream Load, in seconds"`
	MinTimeout    Int  `key:"min_load_timeout_second" default:"1" range:"1..2147483647" mutable:"true" doc:"shortest header timeout of a Stream Load, in seconds"`
	ErrorLogHours Int  `key:"load_error_log_reserve_hours" default:"48" range:"1..8760" doc:"how long error logs are kept, in hours"`
	ErrorLogBytes Int  `key:"load_error_log_limit_bytes" default:"209715200" range:"1..1099511627776" mutable:"true" doc:"largest part of an error log that ErrorURL returns, in bytes"`
	CommitRPC     Int  `key:"txn_commit_rpc_timeout_ms" default:"180000" range:"1000..3600000" doc:"timeout of one commit request to a frontend, in milliseconds"`
	RecordLoads   Bool `key:"enable_stream_load_record" default:"true" mutable:"true" doc:"remember finished Stream Loads for SHOW STREAM LOAD"`
	RecordNum     Int  `key:"max_stream_load_record_size" default:"5000" range:"1..1000000" doc:"number of finished Stream Loads to remember, in memory"`
	RowBytes      Int  `key:"max_row_bytes" default:"104857600" range:"1024..1073741824" mutable:"true" doc:"largest row that a write may make, in bytes; unless it is set, at most a sixteenth of mem_limit"`
	LineBytes     Int  `key:"csv_max_line_bytes" default:"104857600" range:"1024..1073741824" mutable:"true" doc:"longest line of a CSV body and largest batch of an Arrow body, in bytes; unless it is set, at most a sixteenth of mem_limit"`

	_ struct{} `section:"Queries"`

	ProcessMemory Size `key:"mem_limit" default:"90%" doc:"memory of the whole process, in bytes or in percent of the machine's (of its control group's, if that has less): a query or load that needs more fails. The defaults of the other keys for memory shrink with it. 0 is no limit"`
	QueryMemory   Size `key:"query_memory_limit" default:"40%" doc:"memory of all queries, in bytes or in percent of the machine's"`
	SpoolBytes    Int  `key:"load_spool_limit" default:"10737418240" range:"1048576..1099511627776000" mutable:"true" doc:"disk space for Parquet bodies while they are loaded, in bytes; loads that exceed it are refused"`
	LoadMemory    Size `key:"load_memory_limit" default:"10%" doc:"memory of expressions and of Parquet in loads, in bytes or in percent of the machine's"`
	PageCache     Size `key:"storage_page_cache_limit" default:"5%" doc:"memory that caches key indexes, row stores and small rowsets, in bytes or in percent of the machine's"`
	FlushMemory   Size `key:"flush_memory_limit" default:"15%" doc:"memory of flushes and compactions, in bytes or in percent of the machine's"`
	QueryThreads  Int  `key:"query_threads" default:"0" range:"0..1024" doc:"threads of one query; 0 is the number of processors, or the CPU quota of the container"`
	QueryNum      Int  `key:"query_max_concurrency" default:"16" range:"1..1024" doc:"queries at a time; more wait"`
	QueueTimeout  Int  `key:"query_queue_timeout_second" default:"300" range:"1..86400" mutable:"true" doc:"how long a query waits for a slot before it fails"`
	SpillBytes    Int  `key:"query_spill_limit" default:"107374182400" range:"1048576..1099511627776000" doc:"disk space for what queries cannot keep in memory, in bytes; no more than is free at the start"`
	ResultBytes   Int  `key:"query_spool_limit" default:"10737418240" range:"0..1099511627776000" mutable:"true" doc:"disk space for results that clients have not read yet, in bytes; above it slow clients slow down their queries"`
	SpillPath     Text `key:"spill_storage_root_path" default:"" doc:"directory for what does not fit into memory; empty is the first storage directory with .spill appended"`
	UserFiles     Text `key:"user_files_secure_path" default:"" doc:"the only directory for local(), INTO OUTFILE and backups, absolute; empty allows no local files. A standalone has files in its data directory"`

	_ struct{} `section:"Files for Iceberg readers"`

	PinKeep    Int  `key:"pinned_file_keep_second" default:"600" range:"1..86400" mutable:"true" doc:"how long the files of a snapshot stay readable after it was last opened, read or renewed"`
	PinMaxKeep Int  `key:"pinned_file_max_keep_second" default:"21600" range:"1..604800" mutable:"true" doc:"longest time that reads and renewals keep the files of a snapshot"`
	PinFiles   Int  `key:"pinned_files_per_user" default:"200000" range:"1..100000000" mutable:"true" doc:"files that one user may pin; above it the user loses idle snapshots, and then gets no new ones"`
	PinBytes   Size `key:"pinned_bytes_per_user" default:"10%" mutable:"true" doc:"the same limit for replaced files that only the user's pins keep, in bytes or in percent of the disks"`

	_ struct{} `section:"Logs"`

	LogLevel  Text `key:"sys_log_level" default:"INFO" choices:"DEBUG,INFO,WARN,ERROR,FATAL" mutable:"true" doc:"lowest level that is logged"`
	LogFormat Text `key:"sys_log_format" default:"text" choices:"text,json" doc:"form of log lines"`
	Profiles  Bool `key:"enable_pprof" default:"false" doc:"serve profiles at /debug/pprof on the HTTP port, to users with ADMIN privilege"`
	LogFile   Text `key:"sys_log_file" default:"" doc:"file for the log; empty is standard error"`
	LogSizeMB Int  `key:"log_roll_size_mb" default:"1024" range:"1..1048576" doc:"size at which log files are rotated, in MB"`
	LogNum    Int  `key:"sys_log_roll_num" default:"10" range:"1..10000" doc:"rotated log files to keep"`
}

// DefaultBE is the configuration of a backend without a file.
func DefaultBE() *BE {
	c := &BE{}
	c.bind("BE", c)
	return c
}
