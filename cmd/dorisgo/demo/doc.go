// Package demo is the command dorisgo demo: a cluster of real processes on one machine, a light load, and a
// console at which the user kills and restarts nodes. It uses the cluster only as any client does.
package demo
