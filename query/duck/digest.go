package duck

/*
#include <stdbool.h>

bool dorisgo_register_digest(void *connection, void *number, void *text);
*/
import "C"

import (
	"errors"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// registerDigest adds the aggregate functions that digest.cc describes.
func registerDigest(c *conn) error {
	double := mapping.CreateLogicalType(mapping.TypeDouble)
	defer mapping.DestroyLogicalType(&double)
	text := mapping.CreateLogicalType(mapping.TypeVarchar)
	defer mapping.DestroyLogicalType(&text)
	if done := C.dorisgo_register_digest(c.raw.Ptr, double.Ptr, text.Ptr); !done {
		return errors.New("duck: cannot register the functions of digests")
	}
	return nil
}
