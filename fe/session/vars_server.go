package session

import "regexp"

// Version texts of the server: what clients parse, and what people read.
const (
	Version = "5.7.99"
	// DorisRelease is the release that tools should take the server for.
	DorisRelease = "doris-2.1.0"
	// VersionComment begins as Doris' does: tools read from it which SQL they may send.
	VersionComment = "Doris version " + DorisRelease + " (dorisgo), a Doris-compatible ingestion database"
)

// versionForm is what drivers can parse in a greeting. With any other text, nobody could connect to set it back.
var versionForm = regexp.MustCompile(`^([5-9]|[1-9][0-9])\.[0-9]{1,2}\.[0-9]{1,3}(-[ -~]{1,48})?$`)

func checkVersion(name, text string) (string, error) {
	if !versionForm.MatchString(text) {
		return "", errWrongValue(name, text, "a version of MySQL 5 or later, which drivers need, such as '8.0.33' or '8.0.33-dorisgo'")
	}
	return text, nil
}

// Charset and Collation are those of all texts.
const (
	Charset   = "utf8mb4"
	Collation = "utf8mb4_0900_bin"
)

// serverVars describe the server to drivers and tools.
var serverVars = []*Variable{
	readOnly(text("system_time_zone", SystemZone())),
	readOnly(text("character_set_system", "utf8mb3")),
	readOnly(text("license", "Apache License, Version 2.0")),
	readOnly(integer("lower_case_table_names", 0)),
	readOnly(onOff("lower_case_file_system", false)),
	readOnly(text("have_query_cache", "NO")),
	readOnly(text("have_ssl", "DISABLED")),
	readOnly(text("have_openssl", "DISABLED")),
	readOnly(text("have_profiling", "NO")),
	readOnly(text("have_compress", "NO")),
	readOnly(onOff("performance_schema", false)),
	readOnly(text("version_comment", VersionComment)),
	readOnly(text("version_compile_os", "Linux")),
	readOnly(text("version_compile_machine", "x86_64")),
	readOnly(text("protocol_version", "10")),
	readOnly(text("language", "/dorisgo/share/english/")),
	readOnly(text("hostname", "localhost")),
	readOnly(integer("port", 9030)),
	readOnly(text("socket", "")),
	readOnly(text("datadir", "")),
	readOnly(text("basedir", "")),
	readOnly(integer("server_id", 0)),
	readOnly(text("server_uuid", "")),
	readOnly(onOff("log_bin", false)),
	readOnly(text("gtid_mode", "OFF")),
	readOnly(onOff("read_only", false)),
	readOnly(onOff("super_read_only", false)),
	readOnly(onOff("local_infile", true)),
	readOnly(text("secure_file_priv", "NULL")),
	readOnly(integer("innodb_read_only", 0)),
	readOnly(text("event_scheduler", "OFF")),
	readOnly(integer("warning_count", 0)),
	readOnly(integer("error_count", 0)),
}
