// Package show answers SHOW and DESCRIBE, makes the rows of information_schema, and finds the
// cluster's problems. It changes nothing, and returns rows as texts.
//
// Start with show.go, which lists the forms of SHOW. Each other file answers those of one topic;
// schema_tables.go lists the tables of information_schema.
package show
