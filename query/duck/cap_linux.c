// This file sees what DuckDB asks of its allocators (duck_cap_allocators) and of operator new
// (new_linux.cc). DuckDB answers a NULL or a bad_alloc with an error of the query that asked.

#include <fcntl.h>
#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

// allocator is the start of the class duckdb::Allocator. DuckDB's library is one object file, so the
// linker cannot wrap its calls of jemalloc. The link fails if the parameters of these methods change.
struct allocator {
	void *(*allocate)(void *data, size_t n);
	void (*release)(void *data, void *p, size_t n);
	void *(*reallocate)(void *data, void *p, size_t old, size_t n);
};
struct allocator *default_allocator(void) __asm__("_ZN6duckdb9Allocator16DefaultAllocatorEv");
struct allocator *instance_allocator(void *client) __asm__("_ZN6duckdb9Allocator3GetERNS_13ClientContextE");
void *default_allocate(void *data, size_t n) __asm__("_ZN6duckdb9Allocator15DefaultAllocateEPNS_20PrivateAllocatorDataEm");
void *default_reallocate(void *data, void *p, size_t old, size_t n) __asm__("_ZN6duckdb9Allocator17DefaultReallocateEPNS_20PrivateAllocatorDataEPhmm");

int duckdb_je_mallctl(const char *name, void *old, size_t *oldlen, void *new, size_t newlen);

// What is smaller is counted and never refused: code that cleans up needs little.
#define SMALL ((size_t)64 << 10)
// How much a thread takes before it looks again at what the process has.
#define STEP ((size_t)1 << 20)

static _Atomic int64_t cap;
static int statm = -1;
static _Thread_local int passes, raises;

void duck_cap(int64_t bytes) {
	if (statm < 0)
		statm = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
	atomic_store(&cap, bytes);
}

void duck_pass_cap(int more) { passes += more; }

void duck_raise_cap(int more) { raises += more; }

// Pages that were freed stay resident for a while. All arenas (4096) give them back.
void duck_release(void) {
	duckdb_je_mallctl("arena.4096.purge", NULL, NULL, NULL, 0);
#ifdef __GLIBC__
	malloc_trim(0);
#endif
}

// resident is the memory that the kernel would have to find: without pages of files.
static int64_t resident(void) {
	char text[128];
	ssize_t n = pread(statm, text, sizeof text - 1, 0);
	if (n <= 0)
		return 0;
	text[n] = 0;
	char *at = text;
	strtoll(at, &at, 10); // the address space
	int64_t pages = strtoll(at, &at, 10);
	return (pages - strtoll(at, &at, 10)) * sysconf(_SC_PAGESIZE);
}

// duck_over_cap reports whether an allocation is refused.
int duck_over_cap(size_t n) {
	static _Thread_local size_t since;
	int64_t limit = atomic_load_explicit(&cap, memory_order_relaxed);
	since += n;
	if (limit == 0 || n < SMALL || since < STEP || passes)
		return 0;
	since = 0;
	if (raises)
		limit += limit / 16;
	if (n <= INT64_MAX / 2 && resident() + (int64_t)n <= limit)
		return 0;
	duck_release();
	return n > INT64_MAX / 2 || resident() + (int64_t)n > limit;
}

static void *capped_allocate(void *data, size_t n) { return duck_over_cap(n) ? NULL : default_allocate(data, n); }

static void *capped_reallocate(void *data, void *p, size_t old, size_t n) { return duck_over_cap(n) ? NULL : default_reallocate(data, p, old, n); }

static int cap_allocator(struct allocator *a) {
	if (a->allocate == default_allocate && a->reallocate == default_reallocate)
		a->allocate = capped_allocate, a->reallocate = capped_reallocate;
	return a->allocate == capped_allocate && a->reallocate == capped_reallocate;
}

// duck_cap_allocators caps the allocator of a client's instance, and the one that all instances use for
// texts. It reports whether both had the expected layout. client is a duckdb_client_context.
int duck_cap_allocators(void *client) {
	static pthread_mutex_t mu = PTHREAD_MUTEX_INITIALIZER;
	pthread_mutex_lock(&mu);
	int capped = cap_allocator(default_allocator()) && cap_allocator(instance_allocator(*(void **)client));
	pthread_mutex_unlock(&mu);
	return capped;
}
