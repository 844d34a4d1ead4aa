// The linker gives DuckDB's calls of open, pread and close to this file (--wrap in reads_linux.go).
// A read of a watched file is compared with the checksums of the blocks that it touches, as in
// package filesum, and fails if one differs. It is C since a call into Go would have each read wait
// for Go's scheduler, which loads keep busy.

#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "reads_linux.h"

int __real_open(const char *path, int flags, ...);
int __real_close(int fd);
ssize_t __real_pread(int fd, void *p, size_t n, off_t at);

struct range {
	int64_t from, to;
	_Atomic int read;
};

// watched is a file that queries may read. They and its descriptors share it.
struct watched {
	struct watched *next;
	const char *path;
	int refs;
	_Atomic int failures;
	int64_t size;
	struct range *traced;
	size_t ranges;
	uint32_t sums[]; // little-endian, like every machine that DuckDB is built for
};

// opened is a descriptor of a watched file.
struct opened {
	struct opened *next;
	int fd;
	struct watched *file;
	// A page's header and its body are two reads, so the last block that was needed in part is kept.
	pthread_mutex_t mu;
	int64_t kept; // its offset, or -1
	unsigned char block[DUCK_BLOCK];
};

#define BUCKETS 4096

// mu guards both tables, and refs.
static pthread_mutex_t mu = PTHREAD_MUTEX_INITIALIZER;
static struct watched *by_path[BUCKETS];
static struct opened *by_fd[BUCKETS];

static struct watched **find_path(const char *path) {
	unsigned hash = 0;
	for (const char *c = path; *c; c++)
		hash = 31 * hash + (unsigned char)*c;
	struct watched **at = &by_path[hash % BUCKETS];
	while (*at && strcmp((*at)->path, path) != 0)
		at = &(*at)->next;
	return at;
}

static struct opened **find_fd(int fd) {
	struct opened **at = &by_fd[(unsigned)fd % BUCKETS];
	while (*at && (*at)->fd != fd)
		at = &(*at)->next;
	return at;
}

struct watched *duck_watch(const char *path, int64_t size, const void *sums, size_t bytes) {
	struct watched *fresh = calloc(1, sizeof *fresh + bytes + strlen(path) + 1);
	if (!fresh)
		return NULL;
	if (bytes > 0)
		memcpy(fresh->sums, sums, bytes);
	fresh->size = size;
	fresh->path = strcpy((char *)fresh->sums + bytes, path);
	pthread_mutex_lock(&mu);
	struct watched **at = find_path(path);
	if (!*at)
		*at = fresh;
	struct watched *w = *at;
	w->refs++;
	pthread_mutex_unlock(&mu);
	if (w != fresh)
		free(fresh);
	return w;
}

void duck_unwatch(struct watched *w) {
	pthread_mutex_lock(&mu);
	int last = --w->refs == 0;
	if (last)
		*find_path(w->path) = w->next;
	pthread_mutex_unlock(&mu);
	if (last) {
		free(w->traced);
		free(w);
	}
}

int duck_failures(struct watched *w) { return atomic_load(&w->failures); }

int duck_trace(struct watched *w, const int64_t *ranges, size_t n) {
	if (n == 0 || w->traced)
		return 1;
	w->traced = calloc(n, sizeof *w->traced);
	if (!w->traced)
		return 0;
	for (size_t i = 0; i < n; i++)
		w->traced[i].from = ranges[2 * i], w->traced[i].to = ranges[2 * i + 1];
	w->ranges = n;
	return 1;
}

int duck_was_read(struct watched *w, size_t range) { return atomic_load(&w->traced[range].read); }

static int locate(const void *at, const void *range) {
	const struct range *r = range;
	return (*(const int64_t *)at >= r->to) - (*(const int64_t *)at < r->from);
}

// note_read goes by the start of a read, since DuckDB reads a little ahead. A read up to the end of the
// file is for the footer, wherever it starts.
static void note_read(struct watched *w, int64_t at, int64_t n) {
	struct range *r = w->ranges ? bsearch(&at, w->traced, w->ranges, sizeof *r, locate) : NULL;
	if (r && (at + n < w->size || at == r->from))
		atomic_store(&r->read, 1);
}

int __wrap_open(const char *path, int flags, ...) {
	mode_t mode = 0;
	if (flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE) {
		va_list more;
		va_start(more, flags);
		mode = va_arg(more, mode_t);
		va_end(more);
	}
	int fd = __real_open(path, flags, mode);
	if (fd < 0)
		return fd;
	pthread_mutex_lock(&mu);
	struct watched *w = *find_path(path);
	struct opened *o = w ? malloc(sizeof *o) : NULL;
	if (o) {
		o->next = NULL, o->fd = fd, o->file = w, o->kept = -1;
		pthread_mutex_init(&o->mu, NULL);
		w->refs++;
		*find_fd(fd) = o;
	}
	pthread_mutex_unlock(&mu);
	if (w && !o) {
		__real_close(fd);
		errno = ENOMEM;
		return -1;
	}
	return fd;
}

int __wrap_close(int fd) {
	pthread_mutex_lock(&mu);
	struct opened **at = find_fd(fd), *o = *at;
	if (o)
		*at = o->next;
	pthread_mutex_unlock(&mu);
	if (o) {
		duck_unwatch(o->file);
		pthread_mutex_destroy(&o->mu);
		free(o);
	}
	return __real_close(fd);
}

// read_blocks reports whether it has read whole blocks that are sound.
static int read_blocks(struct opened *o, unsigned char *p, int64_t n, int64_t at) {
	for (int64_t done = 0; done < n;) {
		ssize_t got = __real_pread(o->fd, p + done, n - done, at + done);
		if (got > 0)
			done += got;
		else if (got == 0 || errno != EINTR)
			return 0;
	}
	for (int64_t i = 0; i < n; i += DUCK_BLOCK)
		if (duck_crc(p + i, n - i < DUCK_BLOCK ? n - i : DUCK_BLOCK) != o->file->sums[(at + i) / DUCK_BLOCK])
			return 0;
	return 1;
}

// read_some reads the whole blocks with which p begins, or else up to the end of the first block.
// It returns how many bytes, and 0 for damage. The range lies within the file.
static int64_t read_some(struct opened *o, unsigned char *p, int64_t n, int64_t at) {
	const int64_t most = 16 * DUCK_BLOCK; // these are summed while the processor's cache has them
	int64_t skip = at % DUCK_BLOCK, start = at - skip, left = o->file->size - start;
	if (skip == 0 && n >= DUCK_BLOCK) {
		n = n < most ? n - n % DUCK_BLOCK : most;
		return read_blocks(o, p, n, at) ? n : 0;
	}
	if (n > DUCK_BLOCK - skip)
		n = DUCK_BLOCK - skip;
	pthread_mutex_lock(&o->mu);
	if (o->kept != start)
		o->kept = read_blocks(o, o->block, left < DUCK_BLOCK ? left : DUCK_BLOCK, start) ? start : -1;
	if (o->kept == start)
		memcpy(p, o->block + skip, n);
	else
		n = 0;
	pthread_mutex_unlock(&o->mu);
	return n;
}

ssize_t __wrap_pread(int fd, void *p, size_t n, off_t at) {
	pthread_mutex_lock(&mu);
	struct opened *o = *find_fd(fd);
	pthread_mutex_unlock(&mu);
	if (!o)
		return __real_pread(fd, p, n, at);
	note_read(o->file, at, n);
	// DuckDB goes by the length that the file has now, so it reads beyond the end of one that has grown.
	int sound = at >= 0 && at <= o->file->size && n <= (size_t)(o->file->size - at);
	errno = 0;
	for (size_t done = 0; sound && done < n;) {
		int64_t got = read_some(o, (unsigned char *)p + done, n - done, at + done);
		sound = got > 0, done += got;
	}
	if (sound)
		return n;
	if (errno == ENOMEM || errno == ENOBUFS) // these say nothing about the file
		return -1;
	atomic_fetch_add(&o->file->failures, 1);
	errno = EIO;
	return -1;
}
