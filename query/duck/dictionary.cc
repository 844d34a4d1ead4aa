#include <cstdint>
#include <cstring>
#include <memory>

// DuckDB's C interface can slice a vector, but cannot tell the size of a dictionary or share one among
// chunks, without which GROUP BY hashes each row. Its handles point to these classes. The link fails
// if the parameters of a method change.
namespace duckdb {
struct LogicalType;
struct SelectionVector;
struct DictionaryEntry;
template <class T, bool safe> struct shared_ptr {
	std::shared_ptr<T> pointer;
};
using Shared = shared_ptr<DictionaryEntry, true>;
struct DictionaryVector {
	static Shared CreateReusableDictionary(const LogicalType &type, const uint64_t &size);
};
struct Vector {
	void Dictionary(Shared dictionary, const SelectionVector &codes, uint64_t count);
};
}

extern "C" {

duckdb::SelectionVector *duckdb_create_selection_vector(uint64_t size);
uint32_t *duckdb_selection_vector_get_data_ptr(duckdb::SelectionVector *selection);
void duckdb_destroy_selection_vector(duckdb::SelectionVector *selection);

// dorisgo_new_dictionary returns NULL if there is no memory.
void *dorisgo_new_dictionary(void *type, uint64_t size) {
	try {
		return new duckdb::Shared(duckdb::DictionaryVector::CreateReusableDictionary(*static_cast<duckdb::LogicalType *>(type), size));
	} catch (...) {
		return nullptr;
	}
}

void dorisgo_free_dictionary(void *shared) { delete static_cast<duckdb::Shared *>(shared); }

// dorisgo_dictionary_values returns the vector with which a DictionaryEntry begins.
void *dorisgo_dictionary_values(void *shared) { return static_cast<duckdb::Shared *>(shared)->pointer.get(); }

// dorisgo_set_codes makes a vector name values of a dictionary. It reports whether there was memory for that.
bool dorisgo_set_codes(void *vector, void *shared, const int32_t *codes, uint64_t count) {
	duckdb::SelectionVector *selection = nullptr;
	bool done = true;
	try {
		selection = duckdb_create_selection_vector(count);
		memcpy(duckdb_selection_vector_get_data_ptr(selection), codes, count * sizeof *codes);
		static_cast<duckdb::Vector *>(vector)->Dictionary(*static_cast<duckdb::Shared *>(shared), *selection, count);
	} catch (...) {
		done = false;
	}
	duckdb_destroy_selection_vector(selection); // the vector shares its memory
	return done;
}

}
