package conf

// Hosts are the keys for the addresses of either role.
type Hosts struct {
	ListenHost    Text `key:"listen_host" default:"0.0.0.0" doc:"address on which the node listens. Without any of cluster_token, advertise_host and priority_networks, the ports between nodes listen on 127.0.0.1 only"`
	AdvertiseHost Text `key:"advertise_host" default:"" doc:"name or address by which other nodes and clients reach this node. If empty, an address is chosen by priority_networks, or else by the route to the other nodes"`
	Priority      Text `key:"priority_networks" default:"" doc:"networks in CIDR form, separated by semicolons, from which the node's own address is chosen"`
}

// Member has the keys by which either role finds its cluster, and knows whom to trust.
type Member struct {
	StatefulSet  Bool `key:"in_stateful_set" default:"false" advanced:"true" doc:"set this if the node runs in a Kubernetes StatefulSet. When a scale-in removes its pod, the node then leaves the cluster and empties its directories. The pod's service account needs permission to get the StatefulSet"`
	Zone         Text `key:"zone" default:"" doc:"the node's [zone](operations.md#zones), such as an availability zone or a rack"`
	Machine      Text `key:"machine" default:"" doc:"name of the physical host or Kubernetes node, for nodes with different addresses that share one. If empty, the node's own address is used"`
	ZoneService  Text `key:"zone_service" default:"" advanced:"true" doc:"name of a Kubernetes Service that selects this node's pod. If zone is empty, the node reads its zone from that Service's EndpointSlices when it starts. machine must be the name of the Kubernetes node, and the pod's service account needs permission to list EndpointSlices"`
	ZoneCache    Text `key:"zone_cache_file" default:"" advanced:"true" doc:"file in which the node keeps the zone that it read from zone_service, for starts at which Kubernetes does not answer. Put it outside the node's data directories"`
	GossipSeeds  Text `key:"gossip_seeds" default:"" doc:"host:gossip_port of some nodes, separated by commas, through which this node finds the others"`
	ClusterToken Text `key:"cluster_token" default:"" secret:"true" file:"file to use instead of cluster_token, with one token per line. The node accepts all of them, and uses the first for its own connections" doc:"secret shared by all nodes of the cluster, 20 characters or more. If empty, the nodes of one user [share a generated one](security.md#the-cluster-token)"`
	Passwordless Text `key:"passwordless_from" default:"" doc:"addresses or networks, separated by commas, from which everybody may use an account without a password. The word gateway is the default gateway, where a container sees its host"`
	PlainHTTP    Text `key:"plain_http_from" default:"" doc:"public addresses or networks, separated by commas, that may send passwords unencrypted. Private ones always may"`
	PeerCert     Text `key:"peer_tls_cert" default:"" doc:"PEM file with the certificate and chain that this node shows to other nodes. If empty, the node generates a certificate at each start"`
	PeerKey      Text `key:"peer_tls_key" default:"" doc:"PEM file with the private key, unless peer_tls_cert contains it"`
	PeerCA       Text `key:"peer_tls_ca" default:"" doc:"PEM file with the certificate authorities that must have signed other nodes' certificates. If empty, certificates are not verified"`
}

// Logs are the keys for the logs of either role.
type Logs struct {
	LogLevel  Text `key:"sys_log_level" default:"INFO" choices:"DEBUG,INFO,WARN,ERROR,FATAL" mutable:"true" doc:"lowest level that is logged: DEBUG, INFO, WARN, ERROR or FATAL"`
	LogFormat Text `key:"sys_log_format" default:"text" choices:"text,json" doc:"format of log lines: text or json"`
	LogFile   Text `key:"sys_log_file" default:"" doc:"log file. If empty, the node logs to standard error"`
	LogSizeMB Int  `key:"log_roll_size_mb" default:"1024" range:"1..1048576" doc:"size at which log files are rotated, in MB"`
	LogNum    Int  `key:"sys_log_roll_num" default:"10" range:"1..10000" doc:"number of rotated log files to keep"`
	Profiles  Bool `key:"enable_pprof" default:"false" doc:"serve profiles at /debug/pprof on the HTTP port, to users with ADMIN_PRIV"`
	AuditFile Text `key:"audit_log_file" default:"" doc:"file for the audit log. Each node needs a file of its own; empty writes no file"`
	AuditNum  Int  `key:"audit_log_roll_num" default:"10" range:"1..10000" doc:"number of rotated audit log files to keep"`
	AuditOut  Bool `key:"audit_log_to_stdout" default:"false" doc:"write the audit log to standard output, with or without audit_log_file"`
	AuditRate Int  `key:"audit_log_lines_per_second" default:"100" range:"1..1000000" doc:"how many of one user's loads get a line of their own in the audit log each second"`
}
