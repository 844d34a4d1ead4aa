package fsutil

import (
	"bytes"
	"fmt"
	"hash/crc32"
)

// checksumKey begins the last key of a JSON file that has a checksum.
const checksumKey = `,"crc":`

// WithChecksum returns the content of a file for a JSON object. The object gets a last key, "crc", with the CRC32 (IEEE)
// of the text before that key's comma.
func WithChecksum(object []byte) []byte {
	return closeWithChecksum(bytes.TrimSpace(bytes.TrimSuffix(object, []byte("}"))))
}

func closeWithChecksum(keys []byte) []byte {
	return fmt.Appendf(nil, "%s%s\"%08x\"}\n", keys, checksumKey, crc32.ChecksumIEEE(keys))
}

// FailsChecksum reports whether a JSON file has changed since WithChecksum. Older files have no checksum, and pass.
func FailsChecksum(file []byte) bool {
	keys, _, found := bytes.Cut(file, []byte(checksumKey))
	return found && !bytes.Equal(file, closeWithChecksum(keys))
}
