#include <stddef.h>
#include <stdint.h>

// DUCK_BLOCK is filesum.BlockBytes.
#define DUCK_BLOCK 16384

struct watched;

// duck_watch has the reads of a file checked that is opened from now on, until duck_unwatch. It copies
// its arguments, and returns NULL without the memory for that.
struct watched *duck_watch(const char *path, int64_t size, const void *sums, size_t bytes);
void duck_unwatch(struct watched *w);
// duck_failures counts the reads that met damage, those of other queries too.
int duck_failures(struct watched *w);
// duck_trace has the reads noted that begin in n ascending ranges, each given by its start and its end. It
// precedes all reads, copies the ranges, and returns 0 without the memory for that.
int duck_trace(struct watched *w, const int64_t *ranges, size_t n);
int duck_was_read(struct watched *w, size_t range);

// duck_crc is the CRC32C.
uint32_t duck_crc(const unsigned char *p, size_t n);
