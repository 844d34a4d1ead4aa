package token

import "testing"

func TestKeysAreMasked(t *testing.T) {
	for sql, want := range map[string]string{
		`select * from s3("uri"="u", "s3.access_key" = "a", 's3.secret_key'='b''c\'d') t`: `select * from s3("uri"="u", "s3.access_key" = "***", 's3.secret_key'="***") t`,
		`insert into t select * from S3(AWS_TOKEN = abc)`:                                 `insert into t select * from S3(AWS_TOKEN = "***")`,
		`desc function s3("session_token" /* c */ = "cut of`:                              `desc function s3("session_token" /* c */ = "***"`,
		`select 1 into outfile "oss://b" ("secret_key" "b", "s3.secrt_key" = "c")`:        `select 1 into outfile "oss://b" ("secret_key" "***", "s3.secrt_key" = "***")`,
		`select ' from s3("secret_key" = "b")`:                                            `select ' from s3("secret_key" = "***")`,
		"s3('secret_key' = -- c\n'b', 'access_key' # c\n= 'a')":                           "s3('secret_key' = -- c\n\"***\", 'access_key' # c\n= \"***\")",
		"s3(`s3.secret_key` = 'b')":                                                       "s3(`s3.secret_key` = \"***\")",
		`alter routine load for j from kafka ("property.sasl.password" = "p")`:            `alter routine load for j from kafka ("property.sasl.password ***`,
		`create routine load j on t from kafka ("property.ssl.key.pem" = "k")`:            `create routine load j on t from kafka ("property.ssl.key.pem ***`,
		`alter routine load for j from kafka ("pem" = "-----BEGIN EC PRIVATE KEY-----k")`: `alter routine load for j from kafka ("pem" = "-----BEGIN EC PRIVATE KEY----- ***`,
		`alter resource r properties ("secret_key" = "b")`:                                `alter resource r properties ("secret_key" = "***")`,
		`select 1 from t where secret = 'b'`:                                              `select 1 from t where secret = 'b'`,
	} {
		if got := string(WithoutSecrets([]byte(sql))); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
