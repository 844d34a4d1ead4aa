package conf

// FE is the configuration of a frontend. Make one with DefaultFE; it must not
// be copied.
type FE struct {
	Keys

	_ struct{} `section:"Addresses"`

	Hosts
	QueryPort   Int `key:"query_port" default:"9030" range:"0..65535" doc:"port of the MySQL protocol"`
	HTTPPort    Int `key:"http_port" default:"8030" range:"0..65535" doc:"HTTP port, for Stream Load redirects, administration and metrics"`
	HTTPSPort   Int `key:"https_port" default:"8050" range:"0..65535" doc:"HTTPS port, used if enable_https is true"`
	FlightPort  Int `key:"arrow_flight_sql_port" default:"-1" range:"-1..65535" doc:"port of Arrow Flight SQL; -1 turns it off"`
	RPCPort     Int `key:"rpc_port" default:"9020" range:"0..65535" doc:"port for gRPC and other messages between nodes"`
	EditLogPort Int `key:"edit_log_port" default:"9010" range:"0..65535" doc:"port for Raft, by which frontends replicate the metadata"`
	GossipPort  Int `key:"fe_gossip_port" default:"9011" range:"0..65535" doc:"TCP and UDP port for gossip, by which nodes find each other"`

	_ struct{} `section:"Node and cluster"`

	Frontends Text `key:"frontends" default:"" doc:"host:rpc_port of the cluster's frontends, separated by commas. Give every frontend the same list; an empty list means a single frontend. A name may resolve to several addresses"`
	Expected  Int  `key:"frontends_expected" default:"0" range:"0..5" doc:"how many frontends must be running to form a new cluster; 0 means as many as the setting frontends lists"`
	Role      Text `key:"fe_role" default:"follower" choices:"follower,observer" doc:"follower or observer. An observer serves clients, but does not vote"`
	MetaDir   Text `key:"meta_dir" default:"doris-meta" doc:"directory for the metadata: the Raft log, its snapshots and the frontend's identity"`
	Member
	RootPassword Text `key:"initial_root_password" default:"" secret:"true" doc:"password that root gets at a start, unless it has one, as text or as a hash for IDENTIFIED BY PASSWORD"`
	Heartbeat    Int  `key:"heartbeat_interval_second" default:"1" range:"1..3600" advanced:"true" doc:"pause between heartbeats to a backend"`
	HeartbeatTry Int  `key:"max_backend_heartbeat_failure_tolerance_count" default:"3" range:"1..1000" doc:"missed heartbeats after which a backend counts as dead"`
	Election     Int  `key:"election_timeout_ms" default:"500" range:"500..5000" doc:"how long the leader may be silent before the frontends elect another; set the same value on all. Raise it if machines or networks stall for longer. A failover takes up to three times as long"`
	Snapshot     Int  `key:"edit_log_roll_num" default:"50000" range:"100..100000000" advanced:"true" doc:"number of Raft log entries between two snapshots of the metadata"`
	HoldLevel    Bool `key:"hold_feature_level" default:"false" mutable:"cluster" doc:"do not raise the feature level after an upgrade, so that you can [go back](upgrading.md#going-back)"`
	LevelAfter   Int  `key:"feature_level_delay_second" default:"600" range:"1..31536000" advanced:"true" doc:"how long all nodes must have supported a new feature level before the cluster raises it"`
	Compare      Int  `key:"metadata_compare_interval_second" default:"3600" range:"1..31536000" advanced:"true" doc:"how often the frontends compare their metadata. A frontend stops if its metadata differs while the others agree"`

	_ struct{} `section:"Security"`

	SSL           Text `key:"enable_ssl" default:"auto" choices:"auto,true,false" doc:"which MySQL clients are offered TLS: all (true), none (false), or all but those on a loopback address (auto). If true, Flight SQL demands TLS"`
	WebPage       Bool `key:"enable_web_page" default:"true" doc:"serve the [web page](page.md), with its SQL box, on the HTTP port"`
	HTTPQuery     Bool `key:"enable_sql_over_http" default:"true" doc:"run statements that are sent to /api/query on the HTTP port, and answer PromQL there. Connectors change schemas through /api/query"`
	Iceberg       Bool `key:"enable_iceberg_catalog" default:"true" doc:"offer the tables to other engines through an Iceberg REST catalog at /iceberg on the HTTP port"`
	Tickets       Bool `key:"enable_redirect_ticket" default:"true" mutable:"true" doc:"put a short-lived [ticket](security.md#tickets) into the address to which a load is redirected, for clients that drop their login on a redirect"`
	RequireTLS    Bool `key:"require_secure_transport" default:"false" doc:"refuse unencrypted connections to the MySQL port, Flight SQL, the web page, the Iceberg catalog and SQL over HTTP"`
	HTTPS         Bool `key:"enable_https" default:"false" doc:"serve HTTPS on https_port too, and redirect plain HTTP there, except for health checks and metrics. Set the same value on every node"`
	Cert          Text `key:"ssl_certificate_path" default:"" doc:"PEM file with the certificate and chain that the node shows to clients. If empty, [the cluster makes one](security.md#encryption)"`
	CertKey       Text `key:"ssl_private_key_path" default:"" doc:"PEM file with the private key, unless ssl_certificate_path contains it"`
	MySQLCert     Text `key:"mysql_ssl_default_server_certificate" default:"" doc:"file with the certificate and private key for MySQL clients, PKCS #12 or PEM. If empty, ssl_certificate_path is used"`
	MySQLCertPass Text `key:"mysql_ssl_default_server_certificate_password" default:"doris" secret:"true" doc:"password of mysql_ssl_default_server_certificate, if that is a PKCS #12 file"`
	MySQLCA       Text `key:"mysql_ssl_default_ca_certificate" default:"" doc:"file with the certificate authorities against which ssl_force_client_auth verifies MySQL clients, PKCS #12 or PEM"`
	MySQLCAPass   Text `key:"mysql_ssl_default_ca_certificate_password" default:"doris" secret:"true" doc:"password of mysql_ssl_default_ca_certificate, if that is a PKCS #12 file"`
	ForceCert     Bool `key:"ssl_force_client_auth" default:"false" doc:"require a client certificate from MySQL clients that use TLS"`

	AuthPlugin Text `key:"mysql_auth_plugin" default:"mysql_native_password" choices:"mysql_native_password,caching_sha2_password" doc:"authentication method that MySQL clients are offered first: mysql_native_password or caching_sha2_password"`

	SkipRootLock Bool `key:"skip_root_lock_check" default:"false" mutable:"true" doc:"let root log in to this frontend's MySQL port with the right password even if the account is locked"`
	// SkipLocalAuth is not mutable, or else ADMIN_PRIV would be enough to become root.
	SkipLocalAuth Bool `key:"skip_localhost_auth_check" default:"false" doc:"let root log in from this machine with any password, to [reset a lost one](security.md#reset-the-root-password)"`

	_ struct{} `section:"MySQL connections and queries"`

	MaxConnections Int `key:"qe_max_connection" default:"1024" range:"1..1000000" mutable:"true" doc:"maximum number of connections of one user to this frontend. Others have [a reserve](limits.md#connections)"`
	MaxPrepared    Int `key:"max_prepared_stmt_count" default:"1000000" range:"1..100000000" doc:"maximum number of prepared statements, over all connections"`
	StatementMem   Int `key:"mysql_statement_mem_limit" default:"1073741824" range:"16777216..1099511627776" mutable:"true" doc:"memory that all MySQL connections together may use for packets and variables over 16 KiB, prepared statements, open transactions and PromQL queries, in bytes. Statements that need more are refused. The default is capped at a third of the machine's memory, or of a standalone's mem_limit"`

	_ struct{} `section:"Group commit"`

	IntervalMs   Int  `key:"group_commit_interval_ms_default_value" default:"10000" range:"1..2147483647" auto:"true" mutable:"true" doc:"group_commit_interval_ms of new tables that do not set it: a number of milliseconds, or [auto](group-commit.md#choose-an-interval). Set the same value on every frontend"`
	DataBytes    Int  `key:"group_commit_data_bytes_default_value" default:"67108864" range:"1..2147483647" mutable:"true" doc:"group_commit_data_bytes of new tables that do not set it"`
	BEForward    Bool `key:"enable_group_commit_streamload_be_forward" default:"false" mutable:"true" doc:"set this if clients reach the backends through a load balancer (a public or private endpoint). Set the backends' key of this name too"`
	ToFollowers  Bool `key:"enable_forward_group_commit_stream_load_to_follower" default:"false" mutable:"true" advanced:"true" doc:"have the followers take turns to redirect group commit Stream Loads, which takes work off the leader"`
	WaitInternal Bool `key:"wait_internal_group_commit_finish" default:"false" mutable:"true" advanced:"true" doc:"answer every group commit load only when its rows are visible, even in async_mode"`
	TokenSeconds Int  `key:"group_commit_token_seconds" default:"600" range:"1..604800" mutable:"cluster" doc:"how long a load's [token](contract.md#retry-with-a-token) is remembered"`
	MaxTokens    Int  `key:"group_commit_max_tokens" default:"10000000" range:"1..1000000000" mutable:"cluster" doc:"maximum number of load tokens that the frontends remember, at about 45 bytes each. Beyond it, new loads with a token are refused"`

	_ struct{} `section:"Loads and transactions"`

	StreamKeep     Int  `key:"streaming_label_keep_max_second" default:"43200" range:"1..2147483647" mutable:"cluster" doc:"how long labels of finished Stream Loads and INSERTs are remembered; a group's label stays as long as its WAL"`
	LabelNum       Int  `key:"label_num_threshold" default:"2000" range:"1..10000000" mutable:"cluster" advanced:"true" doc:"how many finished loads a database lists, separately for labels that clients chose and labels that dorisgo generated. The chosen label of an older load stays in use"`
	MaxTxns        Int  `key:"max_running_txn_num_per_db" default:"10000" range:"1..1000000" mutable:"cluster" doc:"maximum number of running transactions in a database; the groups of async_mode do not count"`
	Precommit      Int  `key:"stream_load_default_precommit_timeout_second" default:"3600" range:"1..2147483647" mutable:"cluster" doc:"how long a two-phase load waits for its commit before it is aborted"`
	LostHeartbeat  Int  `key:"abort_txn_after_lost_heartbeat_time_second" default:"300" range:"1..86400" mutable:"cluster" advanced:"true" doc:"how long a backend may be silent before the transactions that it runs are aborted. The groups of async_mode are never aborted this way"`
	RedirectPolicy Text `key:"streamload_redirect_policy" default:"" choices:",direct,random-be,public,private,public-private,same-host,proxy" mutable:"true" doc:"which of a backend's addresses a Stream Load is [redirected](stream-load.md#redirects) to"`
	DrainBytes     Int  `key:"stream_load_redirect_bounded_drain_max_bytes" default:"1073741824" range:"0..1099511627776" mutable:"true" advanced:"true" doc:"largest body that a frontend reads and discards, so that a client which does not wait for the redirect still sees it. 0 turns this off"`
	DrainIdle      Int  `key:"stream_load_redirect_bounded_drain_max_idle_time_ms" default:"1000" range:"1..3600000" mutable:"true" advanced:"true" doc:"how long a client may pause while its body is being discarded"`
	DisableLoad    Bool `key:"disable_load_job" default:"false" mutable:"cluster" doc:"refuse every load"`

	_ struct{} `section:"Tables"`

	Replicas     Int `key:"default_replication_num" default:"3" range:"1..7" mutable:"true" doc:"replication_num of new tables that do not set it; in a standalone the default is 1"`
	MaxBuckets   Int `key:"max_bucket_num_per_partition" default:"768" range:"1..65536" mutable:"true" doc:"maximum number of buckets in a partition"`
	TrashSeconds Int `key:"catalog_trash_expire_second" default:"86400" range:"0..2147483647" mutable:"cluster" doc:"how long the data of dropped databases, tables and partitions is kept for RECOVER"`

	MetadataMemory Size `key:"metadata_memory_limit" default:"40%" mutable:"true" doc:"memory that tables, tablets and other [metadata](limits.md#the-size-of-the-metadata) may take on a node, in bytes or as a percentage of the smallest node's memory (a backend's mem_limit). 0 means no limit"`

	MaxAutoPartitions Int  `key:"max_auto_partition_num" default:"2000" range:"1..131072" mutable:"true" doc:"loads create no more automatic partitions once a table has this many partitions"`
	DynamicPartitions Bool `key:"dynamic_partition_enable" default:"true" mutable:"true" doc:"whether the leader adds and drops partitions by time"`
	DynamicSeconds    Int  `key:"dynamic_partition_check_interval_seconds" default:"60" range:"1..86400" mutable:"true" advanced:"true" doc:"how often the leader checks for partitions to add or drop by time"`

	MaxAutoDatabases Int `key:"max_auto_database_num" default:"100" range:"0..1000000" mutable:"true" doc:"direct writes create no more databases once the cluster has this many"`
	MaxAutoTables    Int `key:"max_auto_table_num" default:"1000" range:"0..1000000" mutable:"true" doc:"direct writes create no more tables once a database has this many"`
	MaxAutoColumns   Int `key:"max_auto_column_num" default:"1000" range:"0..4096" mutable:"true" doc:"direct writes add no more columns once a table has this many"`

	OutfileToLocal Bool `key:"enable_outfile_to_local" default:"false" doc:"let every user write query results into user_files_secure_path of the backends with INTO OUTFILE"`
	S3Endpoints    Text `key:"s3_load_endpoint_white_list" default:"" doc:"the only endpoints that s3() and INTO OUTFILE may use, as host or host:port, separated by commas. If empty, administrators may use any endpoint, and other users none"`

	MaxRoutineLoads Int  `key:"max_routine_load_job_num" default:"100" range:"0..10000" mutable:"true" doc:"maximum number of Routine Load jobs that are running or paused"`
	KafkaBrokers    Text `key:"kafka_broker_white_list" default:"" doc:"the only brokers that Routine Load may connect to, as host or host:port, separated by commas. If empty, administrators may use any broker, and other users none"`

	_ struct{} `section:"Replicas"`

	RepairDelay      Int  `key:"tablet_repair_delay_factor_second" default:"60" range:"1..86400" mutable:"true" doc:"how long a backend may be away before its replicas are rebuilt on others"`
	ZoneDelay        Int  `key:"zone_repair_delay_second" default:"1800" range:"0..604800" mutable:"true" doc:"how long all backends of a zone may be away before their replicas are rebuilt in other zones. Tablets without a majority wait only for tablet_repair_delay_factor_second"`
	CloneSlots       Int  `key:"schedule_slot_num_per_hdd_path" default:"4" range:"1..100" mutable:"true" doc:"maximum number of replicas that are copied to or from one backend at the same time"`
	MaxBalancing     Int  `key:"max_balancing_tablets" default:"100" range:"1..100000" mutable:"true" doc:"maximum number of tablets that are moved at the same time to balance the backends"`
	HighWatermark    Int  `key:"storage_high_watermark_usage_percent" default:"85" range:"1..100" mutable:"true" doc:"disk usage above which a backend gets no more replicas, and some of its own move to backends that have room"`
	DisableScheduler Bool `key:"disable_tablet_scheduler" default:"false" mutable:"true" doc:"neither repair nor move replicas"`
	DisableBalance   Bool `key:"disable_balance" default:"false" mutable:"true" doc:"do not move replicas to balance the backends, or to spread them over zones and machines"`
	CheckStart       Int  `key:"consistency_check_start_time" default:"23" range:"0..23" mutable:"true" doc:"hour of the day, by the frontend's clock, from which the replicas of tablets are compared with each other"`
	CheckEnd         Int  `key:"consistency_check_end_time" default:"4" range:"0..23" mutable:"true" doc:"hour of the day until which replicas are compared. To turn the comparison off, set it to consistency_check_start_time"`
	PublishLog       Int  `key:"publish_log_max_versions_per_partition" default:"10000" range:"100..10000000" mutable:"cluster" advanced:"true" doc:"how many commits to a partition a backend may miss before its replicas must be copied from others"`

	_ struct{} `section:"Logs"`

	Logs
}

// DefaultFE is the configuration of a frontend without a file.
func DefaultFE() *FE {
	c := &FE{}
	c.bind("FE", c)
	return c
}
