#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

// These are in meter_linux.cc.
extern "C" void duck_meter_begin(void *client);
extern "C" int64_t duck_meter_end(void *client);

// DuckDB checks for an interruption between operators, but a join stays in its own loop until it finds a match, which
// can take hours. This file adds a check to three methods, one of which each such loop calls. The linker cannot wrap
// calls within DuckDB's one object file, so these definitions replace DuckDB's: the linker takes the first that it meets.
// The link does not fail if a method is renamed or inlined, but TestCancelJoinWithoutMatches does.
namespace duckdb {
template <class T, bool safe = true> struct optional_ptr {
	T *pointer;
};
template <class T, bool safe = true, class Allocator = std::allocator<T>> struct vector : std::vector<T> {};
enum class DebugVerificationMode : uint8_t;
struct DatabaseInstance;
struct Expression;
struct SelectionVector;
struct TupleDataLayout;
struct Vector {
	char opaque[24];
};
struct TupleDataVectorFormat {
	char opaque[168];
};
struct ClientContext {
	bool IsInterrupted() const;
	void InterruptCheck() const;
};
struct TaskNotifier {
	explicit TaskNotifier(optional_ptr<ClientContext> context);
	~TaskNotifier();
	ClientContext *outer; // a task may run other tasks
};
struct ExpressionExecutor {
	void Verify(const Expression &, Vector &, uint64_t);
};
struct DataChunk { // the start of the class
	void VerifyInternal(DebugVerificationMode, optional_ptr<DatabaseInstance>);
	vector<Vector> data;
};
struct MatchFunction {
	uint64_t (*function)(Vector &, const TupleDataVectorFormat &, SelectionVector &, uint64_t, const TupleDataLayout &,
		Vector &, uint64_t, const vector<MatchFunction> &, SelectionVector *, uint64_t &);
	vector<MatchFunction> children;
};
struct RowMatcher { // the start of the class
	uint64_t Match(DataChunk &, const vector<TupleDataVectorFormat> &, SelectionVector &, uint64_t, Vector &, SelectionVector *, uint64_t &);
	const TupleDataLayout *layout;
	vector<uint64_t> columns;
	vector<MatchFunction> functions;
};

using Clock = std::chrono::steady_clock;

// grace lets a task end at one of DuckDB's own checks, as nearly all tasks do.
constexpr std::chrono::milliseconds grace(50);

// client owns the task that the thread runs. deadline is zero until that task is interrupted.
static thread_local ClientContext *client;
static thread_local Clock::time_point deadline;

// checkInterrupt throws DuckDB's own exception, so the query ends as after any other interruption.
static void checkInterrupt() {
	if (!client || !client->IsInterrupted())
		return;
	if (deadline == Clock::time_point())
		deadline = Clock::now() + grace;
	if (Clock::now() >= deadline)
		client->InterruptCheck();
}

// A TaskNotifier lives while a task runs. DuckDB's version calls OnTaskStart and OnTaskStop, which nothing overrides.
TaskNotifier::TaskNotifier(optional_ptr<ClientContext> context) : outer(std::exchange(client, context.pointer)) { duck_meter_begin(client); }

TaskNotifier::~TaskNotifier() {
	duck_meter_end(client);
	client = outer;
	deadline = {};
}

// These two follow each expression, and each chunk that a nested loop reads. DuckDB's versions act only under debug settings.
void ExpressionExecutor::Verify(const Expression &, Vector &, uint64_t) { checkInterrupt(); }

void DataChunk::VerifyInternal(DebugVerificationMode, optional_ptr<DatabaseInstance>) { checkInterrupt(); }

// Match compares keys with the rows of a hash table. Apart from the check, it does the same as DuckDB's version.
uint64_t RowMatcher::Match(DataChunk &keys, const vector<TupleDataVectorFormat> &formats, SelectionVector &matches,
	uint64_t count, Vector &rows, SelectionVector *misses, uint64_t &missCount) {
	checkInterrupt();
	for (size_t i = 0; i < functions.size(); i++) {
		const auto column = columns.at(i);
		count = functions[i].function(keys.data.at(column), formats.at(column), matches, count, *layout,
			rows, column, functions[i].children, misses, missCount);
	}
	return count;
}
}
