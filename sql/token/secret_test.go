package token

import (
	"regexp"
	"testing"
)

// In the statements of these tests, «» enclose what becomes stars.
var marked = regexp.MustCompile(`(?s)«(.*?)»`)

func testMasking(t *testing.T, mask func([]byte) []byte, cases ...string) {
	t.Helper()
	for _, c := range cases {
		if got, want := string(mask([]byte(marked.ReplaceAllString(c, "$1")))), marked.ReplaceAllString(c, stars); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestSecretsAreMasked(t *testing.T) {
	testMasking(t, func(sql []byte) []byte { return WithoutSecrets(sql, false) },
		`/* duplicates identified by the nightly job */ TRUNCATE TABLE t`,
		`/* s3 secret=«' »*/ SELECT a FROM t`,
		"-- password: «x» for now\n# was IDENTIFIED BY «'a b'»\nDROP USER 'u'",
		`SELECT /*+ SET_VAR(password = «'x'», a = 1) */ 1`,
		`CREATE USER IF NOT EXISTS 'boss'@'%' IDENTIFIED WITH 'p' BY '«x»' DEFAULT ROLE 'admin', 'b' COMMENT 'c'`,
		`CREATE USER identified DEFAULT ROLE 'admin'`,
		`CREATE USER 'password' IDENTIFIED BY PASSWORD '«*1F»' PASSWORD_HISTORY 3`,
		`SET PASSWORD FOR 'u' = PASSWORD('«a''b\'c»'); SELECT 'x'`,
		`SELECT PASSWORD(concat('«a»', '«b»')), 'c'`,
		`UPDATE u SET password = _utf8'«x»' '«y»' WHERE name = 'ann'`,
		`SET @s = 'ALTER USER u IDENTIFIED BY «''x''»', @pwd := '«x»'`,
		`SET GLOBAL validate_password_policy = 'NONE', password_history = 0, group_commit_token = 't'`,
		`SELECT 1 FROM t WHERE secret = 'b' AND password = other AND identified = 'c'`,
		`CREATE ENCRYPTKEY k AS '«x»'`,
		`CREATE RESOURCE r PROPERTIES ("s3.endpoint" = "u:«p@ss»@h:9000", "a" = "h:1")`,
		`ADMIN SET FRONTEND CONFIG ("cluster_token" = "«x»", "a" = "b")`,
		"SELECT * FROM s3(`s3.access_key` = -- c\n\"«a»\", 's3.secrt_key' # c\n= \"«b»\", 'uri' = 's3://b/k') JOIN t",
		`SELECT 1 INTO OUTFILE "oss://b" PROPERTIES ("AWS_TOKEN" "«b»", "s3.credentials_provider_type" = "env")`,
		`ALTER ROUTINE LOAD FOR j FROM KAFKA ("property.sasl.password" = "«p»", "property.ssl.key.pem" = "«k»", "property.sasl.jaas.config" = "«j»", "kafka_topic" = "t")`,
		`ALTER ROUTINE LOAD FOR j FROM KAFKA ("pem" = "-----BEGIN EC PRIVATE KEY-----«k»", "property.sasl.username" = "ann")`,
		`SELECT "s3://id:«a/b@c»@bucket/k", 'http://h:9000/a@b', 'http://[::1]:80', 'https://h/k?X-Amz-Signature=«f»&a=1', 'http://u:«cut»`,
	)
}

func TestOnlyKeysAreMaskedInNames(t *testing.T) {
	testMasking(t, WithoutKeys, `password = 'x' OR (SELECT 'token=1' FROM s3("secret_key" = "«x»"))`)
	if got := string(WithoutKeys([]byte(`S3(AWS_TOKEN = abc, 'secret_key' = 'cut`))); got != `S3(AWS_TOKEN = "***", 'secret_key' = "***"` {
		t.Error(got)
	}
}

func TestABrokenStatementIsCut(t *testing.T) {
	testMasking(t, func(sql []byte) []byte { return BeforeSecrets(sql, false) },
		`/* identified by «'x'» */ TRUNCAT TABLE password`,
		`CREATE USER b WITH PASSWORD «x»`,
		`CREATE USER b IDENTIFED BY «'a'x'b'»`,
		`CREATE USER b «'x'»`,
		`CREATE USER 'b IDENTIFIED BY «'x'»`,
		`SET PASSWORD FOR 'u = «'x'»`,
		`SET PASSWORD = «x»`,
		`GRANT ALL ON *.* TO u IDENTIFIED WITH p BY «'x'»`,
		"SELECT 1\nALTER USER e IDENTIFIED BY «x»",
		`PREPARE p FROM 'SET PASSWORD = «\'x\''»`,
		`SELECT * FROM s3("uri = "u", s3.secret_key = «"x")»`,
		`SELECT ' FROM s3("secret_key" = «"x")»`,
		`/* CREATE USER b IDENTIFIED BY «'x'»`,
	)
}

func TestErrorsEchoNoSecret(t *testing.T) {
	sql := []byte(`SELECT * FROM s3("uri" = "http://u:hush@h", "secret_key" = "a long secret")`)
	testMasking(t, func(message []byte) []byte { return []byte(ErrorWithoutSecrets(string(message), sql, false)) },
		`cannot reach u:«hush»@h`, `bad value '«a long sec»...'`, `no such table`)
}
