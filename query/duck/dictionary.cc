#include <cstdint>
#include <cstring>

// DuckDB's C interface can slice a vector, but cannot tell the size of the dictionary, without which
// GROUP BY hashes each row. Its handles point to these classes. The link fails if the method changes.
namespace duckdb {
struct SelectionVector;
struct Vector {
	void Dictionary(uint64_t dictionary_size, const SelectionVector &codes, uint64_t count);
};
}

extern "C" {

duckdb::SelectionVector *duckdb_create_selection_vector(uint64_t size);
uint32_t *duckdb_selection_vector_get_data_ptr(duckdb::SelectionVector *selection);
void duckdb_destroy_selection_vector(duckdb::SelectionVector *selection);

// dorisgo_set_codes makes the first values of a vector its dictionary. It reports whether there was memory for that.
bool dorisgo_set_codes(void *vector, uint64_t values, const int32_t *codes, uint64_t count) {
	duckdb::SelectionVector *selection = nullptr;
	bool done = true;
	try {
		selection = duckdb_create_selection_vector(count);
		memcpy(duckdb_selection_vector_get_data_ptr(selection), codes, count * sizeof *codes);
		static_cast<duckdb::Vector *>(vector)->Dictionary(values, *selection, count);
	} catch (...) {
		done = false;
	}
	duckdb_destroy_selection_vector(selection); // the vector shares its memory
	return done;
}

}
