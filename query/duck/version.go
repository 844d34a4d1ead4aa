package duck

import "fmt"

// libraryVersion is the only release of DuckDB that this package works with. Its C++ files replace some of DuckDB's
// methods and copy private layouts, which any other release may change without an error from the compiler or the linker.
// Check them against the new source before you change it (docs/internals/dependencies.md).
const libraryVersion = "v2.0.1"

func checkLibrary(linked string) error {
	if linked != libraryVersion {
		return fmt.Errorf("this program was built with DuckDB %s, but dorisgo works only with %s: use the versions of DuckDB's modules in dorisgo's go.mod", linked, libraryVersion)
	}
	return nil
}
