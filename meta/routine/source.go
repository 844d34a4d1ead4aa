package routine

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dorisgo/doriserr"
)

// The keys of FROM KAFKA that a job keeps. Those of the client have librdkafka's names after a prefix.
const (
	Brokers         = "kafka_broker_list"
	Topic           = "kafka_topic"
	CheckTruncation = "kafka_check_truncation"
	ClientPrefix    = "property."
	protocolKey     = ClientPrefix + "security.protocol"
	mechanismKey    = ClientPrefix + "sasl.mechanism"
	userKey         = ClientPrefix + "sasl.username"
	passwordKey     = ClientPrefix + "sasl.password"
	authorityKey    = ClientPrefix + "ssl.ca.pem"
	certificateKey  = ClientPrefix + "ssl.certificate.pem"
	privateKey      = ClientPrefix + "ssl.key.pem"
	isolationKey    = ClientPrefix + "isolation.level"
	resetKey        = ClientPrefix + "auto.offset.reset"
	groupKey        = ClientPrefix + "group.id"
	clientKey       = ClientPrefix + "client.id"
)

var (
	secretKeys = []string{passwordKey, privateKey}
	publicKeys = []string{Brokers, Topic, CheckTruncation, DefaultOffsets, protocolKey, mechanismKey, userKey, authorityKey, certificateKey, isolationKey, resetKey, groupKey, clientKey}
	aliases    = map[string]string{"kafka_default_offsets": DefaultOffsets, mechanismKey + "s": mechanismKey}
	// alwaysSo are security properties with the value that asks for what every job does.
	alwaysSo = map[string]string{ClientPrefix + "ssl.endpoint.identification.algorithm": "https", ClientPrefix + "enable.ssl.certificate.verification": "true"}
	// To ignore a key with one of these would leave a connection less safe than its user thinks.
	aboutSecurity = regexp.MustCompile(`ssl|sasl|security|oauth|aws`)
	topicName     = regexp.MustCompile(`^[-\w.]{1,249}$`)
)

// Given is a FROM KAFKA clause, sorted by what becomes of its keys.
type Given struct {
	Source, Secrets map[string]string
	// Partitions and Offsets are kafka_partitions and kafka_offsets, which become cursors.
	Partitions, Offsets string
	// Ignored are keys that tune librdkafka.
	Ignored []string
}

// Sort refuses the keys that we neither take nor can ignore.
func Sort(clause map[string]string) (*Given, error) {
	g := &Given{Source: map[string]string{}, Secrets: map[string]string{}}
	for _, key := range slices.Sorted(maps.Keys(clause)) {
		value := clause[key]
		key = cmp.Or(aliases[key], key)
		switch {
		case key == "kafka_partitions":
			g.Partitions = value
		case key == "kafka_offsets":
			g.Offsets = value
		case slices.Contains(secretKeys, key):
			g.Secrets[key] = value
		case slices.Contains(publicKeys, key) && strings.Contains(value, "PRIVATE KEY-----"): // one file often has both
			return nil, invalid("%s has a private key, which SHOW would reveal: give that only in %s", key, privateKey)
		case slices.Contains(publicKeys, key):
			g.Source[key] = value
		case value != "" && strings.EqualFold(value, alwaysSo[key]):
		case !strings.HasPrefix(key, ClientPrefix):
			return nil, invalid("%s is invalid kafka property. Custom property must start with %s", key, ClientPrefix)
		case strings.HasSuffix(key, ".location"):
			return nil, doriserr.New(doriserr.Unsupported, "%s is not supported: put the text of the file into %s, %s or %s", key, authorityKey, certificateKey, privateKey)
		case aboutSecurity.MatchString(key):
			return nil, doriserr.New(doriserr.Unsupported, "%s is not supported: a job logs in by SASL with PLAIN or SCRAM, or by a certificate with an unencrypted key, "+
				"and always verifies the brokers' certificates", key)
		default:
			g.Ignored = append(g.Ignored, key)
		}
	}
	return g, nil
}

// Reset is auto.offset.reset: where a job continues if retention has deleted its next message.
type Reset uint8

// NoReset pauses the job.
const (
	NoReset Reset = iota
	ResetToStart
	ResetToEnd
)

// Source is a topic and the way to it.
type Source struct {
	// Brokers are host:port.
	Brokers []string
	Topic   string
	// TLS is nil for plain text.
	TLS *tls.Config
	// Mechanism is empty without SASL, and otherwise in upper case.
	Mechanism, User, Password string
	// Uncommitted also reads the messages of transactions that are open or aborted.
	Uncommitted       bool
	Reset             Reset
	GroupID, ClientID string
	// CheckTruncation lets the brokers say that a log no longer has the messages that were read.
	CheckTruncation bool
}

// mostBrokers bounds kafka_broker_list, of which one that answers is enough.
const mostBrokers = 100

// ParseSource reads what a job keeps of its FROM KAFKA clause. Errors quote no secret.
func ParseSource(source, secrets map[string]string) (s *Source, err error) {
	s = &Source{Topic: strings.TrimSpace(source[Topic]), GroupID: source[groupKey], ClientID: cmp.Or(source[clientKey], "dorisgo")}
	if s.Brokers, err = parseBrokers(source[Brokers]); err != nil {
		return nil, err
	}
	if !topicName.MatchString(s.Topic) {
		return nil, invalid("%s must be the name of one topic, not %.300q", Topic, s.Topic)
	}
	var isolation, check string
	if check, err = oneOf(source, CheckTruncation, "true", "false"); err != nil {
		return nil, err
	}
	if isolation, err = oneOf(source, isolationKey, "read_committed", "read_uncommitted"); err != nil {
		return nil, err
	}
	s.Uncommitted, s.CheckTruncation = isolation == "read_uncommitted", check == "true"
	switch reset, err := oneOf(source, resetKey, "error", "none", "earliest", "smallest", "beginning", "latest", "largest", "end"); reset {
	case "":
		return nil, err
	case "earliest", "smallest", "beginning":
		s.Reset = ResetToStart
	case "latest", "largest", "end":
		s.Reset = ResetToEnd
	}
	return s, s.secure(Merged(source, secrets))
}

// oneOf is a property's value in lower case. The first choice is its default.
func oneOf(source map[string]string, key string, choices ...string) (string, error) {
	value := cmp.Or(strings.ToLower(source[key]), choices[0])
	if !slices.Contains(choices, value) {
		return "", invalid("%s = %.100q is not supported: it takes %s", key, source[key], strings.Join(choices, ", "))
	}
	return value, nil
}

func parseBrokers(list string) ([]string, error) {
	brokers := Items(list)
	if len(brokers) == 0 || len(brokers) > mostBrokers {
		return nil, invalid("%s is a required property, with 1 to %d brokers", Brokers, mostBrokers)
	}
	for _, b := range brokers {
		host, port, _ := net.SplitHostPort(b)
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || host == "" || strings.ContainsAny(host, " /@") {
			return nil, invalid("%s must be host:port, separated by commas, and has %.300q", Brokers, b)
		}
	}
	return brokers, nil
}

// Items splits a list at its commas.
func Items(list string) (out []string) {
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.TrimSpace(item); item != "" {
			out = append(out, item)
		}
	}
	return out
}

func (s *Source) secure(all map[string]string) error {
	protocol, err := oneOf(all, protocolKey, "plaintext", "ssl", "sasl_plaintext", "sasl_ssl")
	if err != nil {
		return err
	}
	if strings.HasPrefix(protocol, "sasl") {
		mechanism, err := oneOf(all, mechanismKey, "plain", "scram-sha-256", "scram-sha-512")
		if err != nil {
			return err
		}
		s.Mechanism, s.User, s.Password = strings.ToUpper(mechanism), all[userKey], all[passwordKey]
		if s.User == "" || s.Password == "" {
			return invalid("%s = %s needs %s and %s", protocolKey, protocol, userKey, passwordKey)
		}
	} else if all[userKey] != "" {
		return invalid("%s needs %s = sasl_ssl or sasl_plaintext", userKey, protocolKey)
	}
	if strings.HasSuffix(protocol, "ssl") {
		s.TLS, err = tlsConfig(all)
	} else if all[authorityKey]+all[certificateKey] != "" {
		return invalid("certificates need %s = ssl or sasl_ssl", protocolKey)
	}
	return err
}

func tlsConfig(all map[string]string) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if pem := all[authorityKey]; pem != "" {
		c.RootCAs = x509.NewCertPool()
		if !c.RootCAs.AppendCertsFromPEM([]byte(pem)) {
			return nil, invalid("%s has no certificate: it takes the text of a PEM file", authorityKey)
		}
	}
	if all[certificateKey]+all[privateKey] != "" {
		pair, err := tls.X509KeyPair([]byte(all[certificateKey]), []byte(all[privateKey]))
		if err != nil {
			return nil, invalid("%s and %s must be the texts of a certificate and of its unencrypted key: %s", certificateKey, privateKey, err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}

// CheckListed refuses a broker that kafka_broker_white_list lacks, unless that is empty. An entry
// without a port stands for all ports of its host.
func CheckListed(whiteList, broker string) error {
	list := Items(whiteList)
	host, _, _ := net.SplitHostPort(broker)
	listed := slices.ContainsFunc(list, func(entry string) bool { return strings.EqualFold(entry, broker) || strings.EqualFold(entry, host) })
	if len(list) > 0 && !listed {
		return doriserr.New(doriserr.Analysis, "broker %s is not in kafka_broker_white_list", broker)
	}
	return nil
}
