// Package admin runs the statements that change the catalog or the cluster: DDL, accounts, ALTER
// SYSTEM and backups. Most become one meta.Command (server.go). Nothing here runs in the background.
//
// CREATE VIEW and CREATE TABLE AS run a query, so fe/exec prepares them.
package admin
