package translate

// Functions of texts that are bytes, and of network addresses. DuckDB's ip_hex and
// ip_text are ours (package duck).

var binaryFuncs = map[string]function{
	"hex": {1, 1, func(t *translator, a []expr) (expr, error) {
		if c := a[0].class(); c == integer || c == boolean {
			return result(stringType, "hex(", t.bits(a[0]), ")")
		}
		return result(stringType, hexDigits(t, a[0]))
	}},
	// An odd number of digits gives an empty text.
	"unhex": {1, 1, func(t *translator, a []expr) (expr, error) {
		s := t.text(a[0])
		return ofDigits("(CASE WHEN regexp_full_match(" + s + ", '([0-9A-Fa-f]{2})*') THEN upper(" + s + ") WHEN " + s + " IS NOT NULL THEN '' END)"), nil
	}},
	"to_base64": {1, 1, func(t *translator, a []expr) (expr, error) {
		return result(stringType, "to_base64(unhex(", hexDigits(t, a[0]), "))")
	}},
	"from_base64": {1, 1, func(t *translator, a []expr) (expr, error) {
		s := "regexp_replace(" + t.text(a[0]) + `, '\s', '', 'g')` // MySQL and MIME break long lines
		return ofDigits("(CASE WHEN regexp_full_match(" + s + ", '([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?') THEN hex(from_base64(" + s + ")) END)"), nil
	}},
	"compress":            {1, 1, recoded("compress_hex")},
	"uncompress":          {1, 1, recoded("uncompress_hex")},
	"uncompressed_length": formula(bigType, "'0x0' || regexp_replace(regexp_extract($1, '^(.{8}).', 1), '(..)(..)(..)(..)', '\\4\\3\\2\\1')", infallible(hexDigits)),

	"is_ipv4":        {1, 1, isAddress("8")},
	"is_ipv6":        {1, 1, isAddress("32")},
	"is_ipv4_string": {1, 1, isAddress("8")},
	"is_ipv6_string": {1, 1, isAddress("32")},
	"inet_aton":      {1, 1, addressNumber("NULL")}, "ipv4_string_to_num_or_null": {1, 1, addressNumber("NULL")},
	"ipv4_string_to_num_or_default": {1, 1, func(t *translator, a []expr) (expr, error) {
		n, err := addressNumber("NULL")(t, a)
		return n.with("COALESCE(" + n.sql + ", 0)"), err
	}},
	"ipv4_string_to_num": {1, 1, orFailure(addressNumber, "'Invalid IPv4 value'")},
	"inet_ntoa":          {1, 1, numberAddress}, "ipv4_num_to_string": {1, 1, numberAddress},
	"inet6_aton": {1, 1, addressBytes("NULL")}, "ipv6_string_to_num_or_null": {1, 1, addressBytes("NULL")},
	"ipv6_string_to_num": {1, 1, orFailure(addressBytes, "'Invalid IPv6 value'")},
	"inet6_ntoa":         {1, 1, bytesAddress}, "ipv6_num_to_string": {1, 1, bytesAddress},
	"is_ipv4_mapped": {1, 1, func(t *translator, a []expr) (expr, error) {
		return result(boolType, "regexp_full_match(", hexDigits(t, a[0]), ", '", mappedAddress, "[0-9A-F]{8}')")
	}},
	"is_ipv4_compat": {1, 1, func(t *translator, a []expr) (expr, error) {
		return result(boolType, expand("(regexp_full_match($1, '0{24}[0-9A-F]{8}') AND $1 <> repeat('0', 32))", hexDigits(t, a[0])))
	}},
}

// mappedAddress are the digits in front of an IPv4 address as one of IPv6.
const mappedAddress = "00000000000000000000FFFF"

// ofDigits is the text whose bytes SQL gives as hexadecimal digits.
func ofDigits(sql string) expr {
	sql = mark(sql)
	return expr{sql: "decode(unhex(" + sql + "))", typ: stringType, digits: sql}
}

// hexDigits are the bytes of a text as hexadecimal digits.
func hexDigits(t *translator, x expr) string {
	if x.digits != "" {
		return x.digits
	}
	return "hex(" + t.text(x) + ")"
}

// recoded calls a function that takes and gives hexadecimal digits.
func recoded(name string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		return ofDigits(name + "(" + hexDigits(t, a[0]) + ")"), nil
	}
}

func isAddress(digits string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		s := t.text(a[0])
		return result(boolType, "(CASE WHEN ", s, " IS NOT NULL THEN COALESCE(length(ip_hex(", s, ")) = ", digits, ", FALSE) END)")
	}
}

// addressNumber is an IPv4 address as a number, or other for a text that is none.
func addressNumber(other string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		s := t.text(a[0])
		return result(bigType, "(CASE WHEN length(ip_hex(", s, ")) = 8 THEN CAST('0x' || ip_hex(", s, ") AS BIGINT) WHEN ", s, " IS NOT NULL THEN ", other, " END)")
	}
}

// orFailure makes a reader of addresses fail with a message for a text that is none.
func orFailure(reader func(other string) func(*translator, []expr) (expr, error), message string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) { return reader(t.failure(message))(t, a) }
}

func numberAddress(t *translator, a []expr) (expr, error) {
	n := t.long(a[0])
	return result(stringType, "(CASE WHEN ", n, " BETWEEN 0 AND 4294967295 THEN ip_text(lpad(hex(", n, "), 8, '0')) END)")
}

// addressBytes are the 16 bytes of an address, or other for a text that is none.
func addressBytes(other string) func(*translator, []expr) (expr, error) {
	return func(t *translator, a []expr) (expr, error) {
		s := t.text(a[0])
		return ofDigits("(CASE length(ip_hex(" + s + ")) WHEN 32 THEN ip_hex(" + s + ") WHEN 8 THEN '" + mappedAddress + "' || ip_hex(" + s + ") ELSE CASE WHEN " +
			s + " IS NOT NULL THEN " + other + " END END)"), nil
	}
}

func bytesAddress(t *translator, a []expr) (expr, error) {
	return result(stringType, "ip_text(", hexDigits(t, a[0]), ")")
}
