#include <cstdint>

extern "C" void duckdb_vector_assign_string_element_len(void *vector, uint64_t row, const char *text, uint64_t size);
extern "C" int duckdb_list_vector_reserve(void *vector, uint64_t size);
extern "C" int duckdb_list_vector_set_size(void *vector, uint64_t size);

// dorisgo_assign reports whether there was memory for the text. DuckDB throws if there is
// none, and an exception that reaches Go's frames ends the process.
extern "C" bool dorisgo_assign(void *vector, uint64_t row, const char *text, uint64_t size) {
	try {
		duckdb_vector_assign_string_element_len(vector, row, text, size);
		return true;
	} catch (...) {
		return false;
	}
}

// dorisgo_assign_all is dorisgo_assign for texts that follow one another. places has the row and the size of each.
extern "C" bool dorisgo_assign_all(void *vector, const char *texts, const uint32_t *places, uint64_t count) {
	for (; count > 0; count--, texts += places[1], places += 2) {
		if (!dorisgo_assign(vector, places[0], texts, places[1])) {
			return false;
		}
	}
	return true;
}

// dorisgo_resize_list sets the number of members of a vector of lists, and reports whether there was memory for them.
extern "C" bool dorisgo_resize_list(void *vector, uint64_t size) {
	try {
		return duckdb_list_vector_reserve(vector, size) == 0 && duckdb_list_vector_set_size(vector, size) == 0;
	} catch (...) {
		return false;
	}
}
