#include <algorithm>
#include <cstdint>
#include <ctime>
#include <mutex>
#include <unordered_map>

// This file measures a query on all threads that work for it. DuckDB's own profiler slows each operator down,
// and knows only the memory of the whole instance. jemalloc counts what each thread takes and frees anyway.
extern "C" int duckdb_je_mallctl(const char *name, void *old, size_t *oldlen, void *set, size_t setlen);

namespace {
struct Usage {
	int64_t cpu, held, peak;
};

std::mutex mu;
// byClient is never destroyed, since DuckDB's threads may outlast main.
auto &byClient = *new std::unordered_map<void *, Usage>;

// Only the outermost of a thread's measurements counts.
thread_local int depth;
thread_local bool wanted;
thread_local Usage begun;

bool isMetered(void *client) {
	const std::lock_guard lock(mu);
	return byClient.count(client);
}

int64_t counter(const char *name) {
	uint64_t value = 0;
	size_t size = sizeof value;
	duckdb_je_mallctl(name, &value, &size, nullptr, 0);
	return value;
}

Usage ofThread() {
	timespec t;
	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return {t.tv_sec * 1000000000 + t.tv_nsec, counter("thread.allocated") - counter("thread.deallocated"), counter("thread.peak.read")};
}
}

// duck_meter_begin starts a measurement for a ClientContext that is metered, or for none.
extern "C" void duck_meter_begin(void *client) {
	if (depth++ > 0)
		return;
	wanted = !client || isMetered(client);
	if (!wanted)
		return;
	duckdb_je_mallctl("thread.peak.reset", nullptr, nullptr, nullptr, 0);
	begun = ofThread();
}

// duck_meter_end adds to the usage of the ClientContext, and returns the nanoseconds.
extern "C" int64_t duck_meter_end(void *client) {
	if (--depth > 0 || !wanted)
		return 0;
	const Usage now = ofThread();
	const std::lock_guard lock(mu);
	if (const auto found = byClient.find(client); found != byClient.end()) {
		Usage &sum = found->second;
		sum.cpu += now.cpu - begun.cpu;
		sum.peak = std::max(sum.peak, sum.held + now.peak);
		sum.held += now.held - begun.held;
	}
	return now.cpu - begun.cpu;
}

extern "C" void duck_meter_open(void *client) {
	const std::lock_guard lock(mu);
	byClient[client] = {};
}

extern "C" void duck_meter_close(void *client, int64_t *cpu, int64_t *peak) {
	const std::lock_guard lock(mu);
	const Usage sum = byClient.extract(client).mapped();
	*cpu = sum.cpu;
	*peak = sum.peak;
}
