// Package mend checks the files of a Pebble, and makes them readable again where they are
// damaged. It knows Pebble's formats and nothing of what the keys mean.
//
// Invariants:
//
//   - A flipped bit is put back in place: the checksum shows which it is. Nothing is lost,
//     and the Pebble may be open meanwhile. In a block that is large or partly blank the
//     checksum proves too little, and the bit counts as other damage.
//   - Any other damage to a table becomes a Gap. Outside the gaps every key has its value;
//     inside it may be missing, or have an older value.
//   - Any other damage to a log takes the Pebble back to an earlier state, as a whole.
//   - An error that does not come from the file's content is never taken for damage, unless the caller
//     asks for that with AcceptBadSectors.
//
// Start with table.go, then logs.go.
package mend
