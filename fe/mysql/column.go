package mysql

import (
	"cmp"
	"encoding/binary"

	proto "github.com/go-mysql-org/go-mysql/mysql"

	"dorisgo/fe/result"
	"dorisgo/value"
	"dorisgo/value/sets"
)

// charset is the collation id of texts (utf8mb4_general_ci). With Doris' utf8_general_ci, mysql2 garbles
// characters of four bytes. Numbers and times have binaryCharset: clients would divide their lengths by charBytes.
const charset, binaryCharset = 45, 63

// wireType is how a type is announced to clients: its code and the length of its
// longest text, in bytes of the character set.
type wireType struct {
	code   byte
	length uint32
}

// charBytes is what a character of the character set may take.
const charBytes = 4

// wireTypes has the types as Doris announces them, and the lengths of those whose
// columns all have the same. Clients make room by them.
var wireTypes = [...]wireType{
	value.Invalid:  {proto.MYSQL_TYPE_STRING, 255},
	value.Boolean:  {proto.MYSQL_TYPE_TINY, 1},
	value.TinyInt:  {proto.MYSQL_TYPE_TINY, 4},
	value.SmallInt: {proto.MYSQL_TYPE_SHORT, 6},
	value.Int:      {proto.MYSQL_TYPE_LONG, 11},
	value.BigInt:   {proto.MYSQL_TYPE_LONGLONG, 20},
	value.LargeInt: {proto.MYSQL_TYPE_STRING, 40 * charBytes},
	value.Float:    {proto.MYSQL_TYPE_FLOAT, 12},
	value.Double:   {proto.MYSQL_TYPE_DOUBLE, 22},
	value.Decimal:  {proto.MYSQL_TYPE_NEWDECIMAL, 0},
	value.Date:     {proto.MYSQL_TYPE_DATE, 10},
	value.DateTime: {proto.MYSQL_TYPE_DATETIME, 19},
	value.Char:     {proto.MYSQL_TYPE_STRING, 255},
	value.VarChar:  {proto.MYSQL_TYPE_STRING, 255},
	value.String:   {proto.MYSQL_TYPE_BLOB, value.MaxStringLength},
	value.JSON:     {proto.MYSQL_TYPE_JSON, value.MaxStringLength},
	value.Time:     {proto.MYSQL_TYPE_TIME, 10},
	value.Array:    {proto.MYSQL_TYPE_STRING, value.MaxStringLength},
	value.Map:      {proto.MYSQL_TYPE_STRING, value.MaxStringLength},
	value.Variant:  {proto.MYSQL_TYPE_STRING, value.MaxStringLength},
	value.Bitmap:   {proto.MYSQL_TYPE_STRING, sets.MaxBytes},
	value.HLL:      {proto.MYSQL_TYPE_STRING, sets.MaxBytes},
	value.Struct:   {proto.MYSQL_TYPE_STRING, value.MaxStringLength},
}

// writeColumns writes a packet with the definition of each column.
func (w *wire) writeColumns(cols []result.Column, fieldList bool) error {
	for i := range cols {
		w.begin()
		w.out = appendColumn(w.out, &cols[i], fieldList)
		if err := w.end(); err != nil {
			return err
		}
	}
	return nil
}

// appendColumn appends a column definition's payload. fieldList adds the
// default value's place, which only COM_FIELD_LIST has.
func appendColumn(b []byte, c *result.Column, fieldList bool) []byte {
	if c.Type.ShowsOffset() { // as in Doris: the protocol's times have no offset
		c = new(*c)
		c.Type = value.Type{Kind: value.VarChar}
	}
	wt := wireTypes[value.Invalid]
	if int(c.Type.Kind) < len(wireTypes) {
		wt = wireTypes[c.Type.Kind]
	}
	var decimals byte
	switch c.Type.Kind {
	case value.Float, value.Double:
		decimals = 31
	case value.Decimal:
		// A sign and a point.
		if wt.length, decimals = uint32(c.Type.Precision)+1, c.Type.Scale; decimals > 0 {
			wt.length++
		}
	case value.DateTime, value.Time:
		if decimals = c.Type.Scale; decimals > 0 {
			wt.length += 1 + uint32(decimals)
		}
	case value.Char, value.VarChar:
		if c.Type.Length > 0 {
			wt.length = c.Type.Length * charBytes
		}
	}
	var flags uint16
	if c.NotNull {
		flags = proto.NOT_NULL_FLAG
	}
	if c.Key {
		flags |= proto.PRI_KEY_FLAG
	}
	if c.AutoIncrement {
		flags |= proto.AUTO_INCREMENT_FLAG
	}
	collation := byte(binaryCharset)
	if wt.code == proto.MYSQL_TYPE_STRING || wt.code == proto.MYSQL_TYPE_BLOB || wt.code == proto.MYSQL_TYPE_JSON {
		collation = charset
	}
	b = appendLenString(b, "def")
	b = appendLenString(b, c.Schema)
	b = appendLenString(b, c.Table)
	b = appendLenString(b, cmp.Or(c.OrgTable, c.Table))
	b = appendLenString(b, c.Name)
	b = appendLenString(b, cmp.Or(c.OrgName, c.Name))
	b = append(b, 0x0c, collation, 0)
	b = binary.LittleEndian.AppendUint32(b, wt.length)
	b = append(b, wt.code, byte(flags), byte(flags>>8), decimals, 0, 0)
	if fieldList {
		b = append(b, 0xfb)
	}
	return b
}

// parameterDefinition is the payload that defines a `?`.
var parameterDefinition = []byte{3, 'd', 'e', 'f', 0, 0, 0, 1, '?', 0, 0x0c, binaryCharset, 0, 0, 0, 0, 0, proto.MYSQL_TYPE_VAR_STRING, 0, 0, 0, 0, 0}
