#include <cstddef>
#include <new>

// This file replaces C++'s operators new and delete, so that CapProcess sees them. They use DuckDB's
// jemalloc: its parser and planner allocate so much that glibc's malloc would take a sixth of their time.
extern "C" {
int duck_over_cap(size_t n);
void *duckdb_je_malloc(size_t n);
void duckdb_je_free(void *p);
}

void *operator new(size_t n, const std::nothrow_t &) noexcept { return duck_over_cap(n) ? nullptr : duckdb_je_malloc(n); }

// The library's forms for arrays call these.
void *operator new(size_t n) {
	void *p = operator new(n, std::nothrow);
	if (!p)
		throw std::bad_alloc();
	return p;
}

void operator delete(void *p) noexcept { duckdb_je_free(p); }

void operator delete(void *p, size_t) noexcept { duckdb_je_free(p); }

void operator delete(void *p, const std::nothrow_t &) noexcept { duckdb_je_free(p); }
