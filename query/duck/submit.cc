#include <memory>
#include <string>

// DuckDB's first C interface streams only prepared statements, and a statement that reads a table function
// is then bound twice. Its handles point to these classes. The link fails if the parameters of Submit change.
namespace duckdb {
struct QueryResult;
struct ResultFormat;
template <class T, bool safe> struct shared_ptr {
	std::shared_ptr<T> pointer;
};
struct OwnedResult {
	QueryResult *pointer;
	~OwnedResult() {} // like a unique_ptr, it is returned in memory
};
struct Connection {
	OwnedResult Submit(const std::string &query, shared_ptr<ResultFormat, true> format);
};
struct PendingStatementWrapper {
	QueryResult *statement;
	bool allow_streaming;
};
}

static thread_local bool planning;

// dorisgo_is_planning reports whether the calling thread is within dorisgo_submit.
extern "C" bool dorisgo_is_planning() { return planning; }

// dorisgo_submit starts a SELECT on a duckdb_connection. It returns a duckdb_pending_result, which
// may hold an error, or NULL if there is no memory.
extern "C" void *dorisgo_submit(void *connection, const char *sql, size_t size) {
	struct Planning {
		Planning() { planning = true; }
		~Planning() { planning = false; }
	} scope;
	try {
		auto pending = std::make_unique<duckdb::PendingStatementWrapper>();
		*pending = {static_cast<duckdb::Connection *>(connection)->Submit(std::string(sql, size), {}).pointer, true};
		return pending.release();
	} catch (...) {
		return nullptr;
	}
}
