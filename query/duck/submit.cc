#include <memory>
#include <string>

// DuckDB's first C interface streams only prepared statements, which take longer to start.
// Its handles point to these classes. The link fails if the parameters of Submit change.
namespace duckdb {
struct ClientContext;
struct ResultFormat;
struct Task;
struct QueryResult {
	bool IsOpen();
};
template <class T, bool safe> struct shared_ptr {
	std::shared_ptr<T> pointer;
};
struct OwnedResult {
	QueryResult *pointer;
	~OwnedResult() {} // like a unique_ptr, it is returned in memory
};
struct Connection { // the start of the class
	OwnedResult Submit(const std::string &query, shared_ptr<ResultFormat, true> format);
	shared_ptr<ClientContext, true> context;
};
struct Executor {
	static Executor &Get(ClientContext &);
	void AddToBeRescheduled(shared_ptr<Task, true> &);
	bool ExecutionIsFinished();
	void PushTaskError(const char *message);
};
struct PendingStatementWrapper {
	QueryResult *statement;
	bool allow_streaming;
};

// The library's own definition is weak, and has each run of a prepared statement plan it again if it reads a table function of
// the C interface. The only such function is feed, whose plan stays valid. TestPreparedPlansOnce fails if this loses its effect.
struct CTableBindData {
	bool SupportStatementCache() const;
};
bool CTableBindData::SupportStatementCache() const { return true; }
}

// failOnCancel makes the executor record an error when its query is interrupted or closed early. DuckDB then discards
// the queued tasks, and a recursive CTE on another thread would wait for them for ever: only an error ends that wait.
//
// The hook is the deleter of a placeholder among the blocked tasks. Executor::CancelTasks drops those first, while it
// holds no lock. Nothing wakes the placeholder, so DuckDB uses only its address.
static void failOnCancel(duckdb::Executor &executor) {
	const auto fail = [&executor](duckdb::Task *) {
		if (!executor.ExecutionIsFinished())
			executor.PushTaskError("the query was cancelled");
	};
	try {
		duckdb::shared_ptr<duckdb::Task, true> placeholder{{reinterpret_cast<duckdb::Task *>(&executor), fail}};
		executor.AddToBeRescheduled(placeholder);
	} catch (const std::bad_alloc &) { // the deleter has run, so the query reports an error
	}
}

static thread_local bool planning;

// dorisgo_is_planning reports whether the calling thread is within dorisgo_submit.
extern "C" bool dorisgo_is_planning() { return planning; }

// dorisgo_submit starts a SELECT on a duckdb_connection. It returns a duckdb_pending_result, which
// may hold an error, or NULL if there is no memory.
extern "C" void *dorisgo_submit(void *handle, const char *sql, size_t size) {
	struct Planning {
		Planning() { planning = true; }
		~Planning() { planning = false; }
	} scope;
	try {
		auto pending = std::make_unique<duckdb::PendingStatementWrapper>();
		const auto connection = static_cast<duckdb::Connection *>(handle);
		const std::string query(sql, size);
		*pending = {connection->Submit(query, {}).pointer, true};
		// Other queries get no placeholder, since a blocked task makes an idle fetch sleep.
		if (query.find("WITH RECURSIVE") != std::string::npos && pending->statement->IsOpen())
			failOnCancel(duckdb::Executor::Get(*connection->context.pointer));
		return pending.release();
	} catch (...) {
		return nullptr;
	}
}
