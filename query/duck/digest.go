package duck

/*
#include <stdbool.h>

bool dorisgo_register_digest(void *connection, void *type);
*/
import "C"

import (
	"errors"

	"github.com/duckdb/duckdb-go/v2/mapping"
)

// registerDigest adds the aggregate function digest_quantile(value, level), which digest.cc describes.
func registerDigest(c *conn) error {
	double := mapping.CreateLogicalType(mapping.TypeDouble)
	defer mapping.DestroyLogicalType(&double)
	if done := C.dorisgo_register_digest(c.raw.Ptr, double.Ptr); !done {
		return errors.New("duck: cannot register function digest_quantile")
	}
	return nil
}
