// Package cluster runs the chart in the Kubernetes cluster that KUBECONFIG names, under a load
// that never stops: it scales, upgrades, drains and breaks it. At the end of each test
// every acknowledged row has to be there once.
//
// The tests share one release, and each also runs alone. A test that fails prints the pods' logs
// and removes the release, so that the next one starts afresh; KEEP=1 leaves it in place. helm and
// kubectl have to be in PATH, and the addresses of the cluster's nodes have to be reachable.
// NODE_KILL and NODE_START are the commands that kill a machine and start it again.
// The cluster needs three nodes. If they have no zones, TestDeadZone labels them for its duration.
package cluster
