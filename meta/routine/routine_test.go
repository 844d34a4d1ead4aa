package routine

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// pairs reads "a=b;c=d".
func pairs(text string) map[string]string {
	m := map[string]string{}
	for pair := range strings.SplitSeq(text, ";") {
		if key, value, ok := strings.Cut(pair, "="); ok {
			m[key] = value
		}
	}
	return m
}

// parse reads a FROM KAFKA clause as a statement does.
func parse(clause string) (*Source, Start, error) {
	g, err := Sort(pairs("kafka_broker_list=a:1, [::1]:2;kafka_topic=t;" + clause))
	if err != nil {
		return nil, Start{}, err
	}
	start, err := ParseStart(g, time.FixedZone("", 3600))
	if err != nil {
		return nil, start, err
	}
	source, err := ParseSource(g.Source, g.Secrets)
	return source, start, err
}

const sasl = "property.security.protocol=SASL_SSL;property.sasl.username=u;property.sasl.password=hush;"

func TestSources(t *testing.T) {
	for clause, want := range map[string]string{
		"":                                       "[a:1 [::1]:2] false  0 {[] [] {0 0}}",
		"property.session.timeout.ms=1":          "{[] [] {0 0}}",
		"property.auto.offset.reset=end":         "false  2 {",
		sasl:                                     "true PLAIN",
		"kafka_default_offsets=offset_beginning": "{[] [] {1 0}}",
		"property.kafka_default_offsets=1970-01-01 01:00:02": "{3 2000}",
		"kafka_partitions=2, 0;kafka_offsets=7, OFFSET_END":  "{[2 0] [{2 7} {0 0}]",
		sasl + "property.sasl.mechanisms=scram-sha-512":      "true SCRAM-SHA-512",
		"kafka_broker_list=":                  "kafka_broker_list is a required property",
		"kafka_broker_list=PLAINTEXT://a:1":   "must be host:port",
		"kafka_broker_list=a":                 "must be host:port",
		"kafka_topic=a,b":                     "the name of one topic",
		"group.id=g":                          "must start with property.",
		"kafka_partitions=0,0":                "must be different numbers",
		"kafka_partitions=-1":                 "must be different numbers",
		"kafka_offsets=1":                     "kafka_partitions has 0, kafka_offsets 1",
		"kafka_partitions=0;kafka_offsets=-2": "is not an offset",
		"kafka_partitions=0;kafka_offsets=1;kafka_default_offsets=2":      "Only one of",
		"property.ssl.ca.location=FILE:ca.pem":                            "put the text of the file into property.ssl.ca.pem",
		"property.sasl.kerberos.keytab=/x":                                "property.sasl.kerberos.keytab is not supported",
		"property.enable.ssl.certificate.verification=false":              "always verifies",
		"property.sasl.username=u;property.sasl.password=hush":            "needs property.security.protocol",
		"property.security.protocol=sasl_plaintext":                       "needs property.sasl.username and",
		"property.ssl.certificate.pem=-----BEGIN PRIVATE KEY-----hush":    "has a private key",
		"property.ssl.ca.pem=x":                                           "certificates need",
		sasl + "property.sasl.mechanism=GSSAPI":                           `"GSSAPI" is not supported`,
		sasl + "property.ssl.ca.pem=FILE:ca.pem":                          "has no certificate",
		sasl + "property.ssl.certificate.pem=x;property.ssl.key.pem=hush": "unencrypted key",
	} {
		source, start, err := parse(clause)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%v %t %s %d %v", source.Brokers, source.TLS != nil, source.Mechanism, source.Reset, start)
		}
		if !strings.Contains(got, want) || strings.Contains(got, "hush") {
			t.Errorf("%s: got %s, want %s", clause, got, want)
		}
	}
}

func TestSettings(t *testing.T) {
	for properties, want := range map[string]string{
		"": "{256 1m0s 20000000 1073741824 -1 1 false false} <nil>",
		"max_error_number=0;max_batch_interval=2;max_filter_ratio=0.5;format=JSON": "{256 2s 20000000 1073741824 0 0.5 false false} <nil>",
		"workload_group=g":     "workload_group is invalid property",
		"format=avro":          `format "avro" is not supported`,
		"max_batch_interval=0": "max_batch_interval must be a number from 1",
		"max_batch_size=1GB":   "max_batch_size must be a number",
		"max_filter_ratio=NaN": "max_filter_ratio must be a number from 0 to 1",
	} {
		if got := fmt.Sprint(ParseSettings(pairs(properties))); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", properties, got, want)
		}
	}
}

func TestCheckListed(t *testing.T) {
	for broker, want := range map[string]bool{
		"a.example:9092": true, "A.example:1": true, "b.example:9092": true, "[::1]:5": true,
		"b.example:9093": false, "xa.example:9092": false, "a.example.org:9092": false, ":9092": false,
	} {
		if err := CheckListed("a.example, b.example:9092,,::1", broker); (err == nil) != want {
			t.Errorf("%s: %v", broker, err)
		}
	}
}

func FuzzSource(f *testing.F) {
	f.Add(sasl + "kafka_partitions=0,1;kafka_offsets=2026-01-02 03:04:05,7")
	f.Fuzz(func(t *testing.T, clause string) {
		if _, start, err := parse(clause); err == nil && start.Places != nil && len(start.Places) != len(start.Partitions) {
			t.Errorf("%+v", start)
		}
	})
}
