package function

import (
	"cmp"
	"dorisgo/doriserr"
	"dorisgo/sql/expr"
	"dorisgo/sql/syntax"
	"dorisgo/value"
)

// Functions of texts that are bytes, and of network addresses. DuckDB's ip_hex and
// ip_text are ours (package duck).

var binaryFuncs = map[string]entry{
	"hex": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		if c := a[0].Class(); c == IntegerClass || c == BooleanClass {
			return Typed(StringType, "hex($1)", t.Bits(a[0])), nil
		}
		return Value{Node: hexDigits(t, a[0]), Type: StringType}, nil
	}),
	// An odd number of digits gives an empty text.
	"unhex": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		valid := expr.SQL("regexp_full_match($1, '([0-9A-Fa-f]{2})*')", AsText(a[0]))
		t.Conversions.substitute(expr.SQL("NOT $1", valid))
		return ofDigits(expr.SQL("(CASE WHEN $2 THEN upper($1) WHEN $1 IS NOT NULL THEN '' END)", AsText(a[0]), valid)), nil
	}).with(Parses),
	// As texts, since 64 bits without a sign are beyond BIGINT.
	"conv":      formula(StringType, "conv($1, CAST($2 AS VARCHAR), CAST($3 AS VARCHAR))", aText, aCount, aCount).with(Parses),
	"to_base64": bare(StringType, "to_base64(unhex($1))", hexDigits),
	"from_base64": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		s := expr.SQL(`regexp_replace($1, '\s', '', 'g')`, AsText(a[0])) // MySQL and MIME break long lines
		return ofDigits(expr.SQL("(CASE WHEN regexp_full_match($1, '([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?') THEN hex(from_base64($1)) END)", s)), nil
	}).with(Parses),
	"compress":            takes(1, 1, recoded("compress_hex")),
	"uncompress":          takes(1, 1, recoded("uncompress_hex")).with(Parses),
	"uncompressed_length": formula(BigType, "'0x0' || regexp_replace(regexp_extract($1, '^(.{8}).', 1), '(..)(..)(..)(..)', '\\4\\3\\2\\1')", hexDigits),

	"is_ip_address_in_range": takes(2, 2, addressInRange),

	"is_ipv4":        isAddress("8"),
	"is_ipv6":        isAddress("32"),
	"is_ipv4_string": isAddress("8"),
	"is_ipv6_string": isAddress("32"),
	"inet_aton":      takes(1, 1, addressNumber(Null.Node)).with(Parses), "ipv4_string_to_num_or_null": takes(1, 1, addressNumber(Null.Node)),
	"ipv4_string_to_num_or_default": takes(1, 1, func(t *Translator, a []Value) (Value, error) {
		n, err := addressNumber(Null.Node)(t, a)
		return n.With(expr.SQL("COALESCE($1, 0)", n.Node)), err
	}),
	"ipv4_string_to_num": takes(1, 1, orFailure(addressNumber, "Invalid IPv4 value")).with(Parses),
	"inet_ntoa":          numberAddress, "ipv4_num_to_string": numberAddress,
	"inet6_aton": takes(1, 1, addressBytes(Null.Node)).with(Parses), "ipv6_string_to_num_or_null": takes(1, 1, addressBytes(Null.Node)),
	"ipv6_string_to_num": takes(1, 1, orFailure(addressBytes, "Invalid IPv6 value")).with(Parses),
	"inet6_ntoa":         bytesAddress, "ipv6_num_to_string": bytesAddress,
	"is_ipv4_mapped": bare(BoolType, "regexp_full_match($1, '"+mappedAddress+"[0-9A-F]{8}')", hexDigits),
	"is_ipv4_compat": bare(BoolType, "(regexp_full_match($1, '0{24}[0-9A-F]{8}') AND $1 <> repeat('0', 32))", hexDigits),
}

// mappedAddress are the digits in front of an IPv4 address as one of IPv6.
const mappedAddress = "00000000000000000000FFFF"

// ofDigits is the text whose bytes SQL gives as hexadecimal digits.
func ofDigits(sql *expr.Node) Value {
	sql = expr.New(expr.Node{Kind: expr.Part}, sql)
	return Value{Node: expr.SQL("decode(unhex($1))", sql), Type: StringType, Digits: sql}
}

// hexDigits are the bytes of a text as hexadecimal digits.
func hexDigits(_ *Translator, x Value) *expr.Node {
	if x.Digits != nil {
		return x.Digits
	}
	return expr.SQL("hex($1)", AsText(x))
}

// recoded calls a function that takes and gives hexadecimal digits.
func recoded(name string) rule {
	return func(t *Translator, a []Value) (Value, error) {
		return ofDigits(expr.SQL("$1($2)", name, hexDigits(t, a[0]))), nil
	}
}

func isAddress(digits expr.Template) entry {
	return bare(BoolType, "(CASE WHEN $1 IS NOT NULL THEN COALESCE(length(ip_hex($1)) = "+digits+", FALSE) END)", aText)
}

// addressInRange compares the leading bits of two addresses of one family. It is false if the address or the range is invalid.
func addressInRange(_ *Translator, a []Value) (Value, error) {
	address := a[0].Digits
	if address == nil {
		address = expr.SQL("ip_hex($1)", AsText(a[0]))
	}
	bitsOf := func(digits *expr.Node) *expr.Node {
		return expr.SQL("CAST(CAST(unhex(nullif($1, '')) AS BIT) AS VARCHAR)", digits)
	}
	network := expr.SQL("ip_hex(split_part($1, '/', 1))", AsText(a[1]))
	length := expr.SQL("TRY_CAST(regexp_extract($1, '^[^/]*/([0-9]{1,3})$', 1) AS INTEGER)", AsText(a[1]))
	within := expr.Let("__s", expr.SQL("row($1, $2, $3)", bitsOf(address), bitsOf(network), length),
		expr.SQL("COALESCE(length(__s[1]) = length(__s[2]) AND __s[3] <= length(__s[2]) AND left(__s[1], __s[3]) = left(__s[2], __s[3]), FALSE)"))
	return strict(Value{Node: within, Type: BoolType}, Value{Node: cmp.Or(a[0].Digits, a[0].Node)}, a[1]), nil
}

// addressNumber is an IPv4 address as a number, or other for a text that is none.
func addressNumber(other *expr.Node) rule {
	return func(t *Translator, a []Value) (Value, error) {
		return Typed(BigType, "(CASE WHEN length(ip_hex($1)) = 8 THEN CAST('0x' || ip_hex($1) AS BIGINT) WHEN $1 IS NOT NULL THEN $2 END)", AsText(a[0]), other), nil
	}
}

// orFailure makes a reader of addresses fail with a message for a text that is none.
func orFailure(reader func(other *expr.Node) rule, message string) rule {
	return func(t *Translator, a []Value) (Value, error) { return reader(t.Failure(expr.Quote(message)))(t, a) }
}

var (
	numberAddress = bare(StringType, "(CASE WHEN $1 BETWEEN 0 AND 4294967295 THEN ip_text(lpad(hex($1), 8, '0')) END)", aLong)
	bytesAddress  = bare(StringType, "ip_text($1)", hexDigits)
)

// addressBytes are the 16 bytes of an address, or other for a text that is none.
func addressBytes(other *expr.Node) rule {
	return func(t *Translator, a []Value) (Value, error) {
		s := AsText(a[0])
		return ofDigits(expr.SQL("(CASE length(ip_hex($1)) WHEN 32 THEN ip_hex($1) WHEN 8 THEN '"+mappedAddress+"' || ip_hex($1) "+
			"ELSE CASE WHEN $1 IS NOT NULL THEN $2 END END)", s, other)), nil
	}
}

// hashFuncs use digest, which package duck defines, for the algorithms that DuckDB lacks.
var hashFuncs = map[string]entry{
	"md5":  bare(StringType, "md5($1)", aText),
	"sha1": bare(StringType, "sha1($1)", aText),
	"sha":  bare(StringType, "sha1($1)", aText),
	"sha2": orNull(StringType, takes(2, 2, func(t *Translator, a []Value) (Value, error) {
		switch bits := LiteralText(a[1]); bits {
		case "0", "256":
			return Typed(StringType, "sha256($1)", AsText(a[0])), nil
		case "224", "384", "512":
			return digest("sha"+bits, "0", StringType)(t, a[:1])
		}
		return Value{}, doriserr.New(doriserr.Analysis, "the length of sha2 must be one of the constants 224, 256, 384 and 512")
	})),
	"md5sum": takes(1, many, func(t *Translator, a []Value) (Value, error) {
		all, err := t.Call("concat", a)
		return Typed(StringType, "md5($1)", all.Node), err
	}),
	"crc32":           takes(1, 1, digest("crc32", "0", BigType)),
	"murmur_hash3_32": takes(1, syntax.MaxDepth, digest("murmur3", "104729", IntType)),
	"xxhash_64":       takes(1, syntax.MaxDepth, digest("xxh3", "0", BigType)),
}

// digest hashes each argument with the hash of the previous ones as its seed.
func digest(algorithm, seed string, typ value.Type) rule {
	return func(t *Translator, a []Value) (Value, error) {
		sum := expr.Quote(seed)
		for _, x := range a {
			sum = expr.SQL("digest($1, $2, $3)", expr.Quote(algorithm), AsText(x), sum)
		}
		return Typed(typ, "CAST($1 AS $2)", sum, typ), nil
	}
}
