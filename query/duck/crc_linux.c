// CRC32C at the speed of memory, for reads_linux.c.

#include <string.h>

#include "reads_linux.h"

#if defined(__x86_64__)
#include <nmmintrin.h>
#define FAST __attribute__((target("sse4.2")))
#define STEP _mm_crc32_u64
#define HAS_FAST (__builtin_cpu_init(), __builtin_cpu_supports("sse4.2"))
#elif defined(__aarch64__)
#include <sys/auxv.h>
#define FAST
#define HAS_FAST (getauxval(AT_HWCAP) & HWCAP_CRC32)
// Compilers differ in how a function asks for the intrinsic.
static inline uint32_t STEP(uint32_t crc, uint64_t word) {
	__asm__(".arch_extension crc\n\tcrc32cx %w0, %w0, %x1" : "+r"(crc) : "r"(word));
	return crc;
}
#endif

// The instruction takes three cycles, but one can start in each. So a block is summed in lanes.
#define LANE (DUCK_BLOCK / 4)

static int fast;
static uint32_t of_byte[256];
// after_lane has, for each byte of a state, what a lane of zeros makes of it.
static uint32_t after_lane[4][256];

static uint32_t add_bytes(uint32_t crc, const unsigned char *p, size_t n) {
	while (n--)
		crc = of_byte[(crc ^ *p++) & 0xff] ^ crc >> 8;
	return crc;
}

__attribute__((constructor)) static void make_tables(void) {
	static const unsigned char zeros[LANE];
	for (uint32_t i = 0; i < 256; i++) {
		of_byte[i] = i;
		for (int bit = 0; bit < 8; bit++)
			of_byte[i] = of_byte[i] >> 1 ^ (of_byte[i] & 1 ? 0x82f63b78 : 0);
	}
	for (int byte = 0; byte < 4; byte++)
		for (uint32_t i = 1; i < 256; i++) {
			uint32_t low = i & -i, *table = after_lane[byte];
			table[i] = i == low ? add_bytes(i << 8 * byte, zeros, LANE) : table[low] ^ table[i ^ low];
		}
	fast = HAS_FAST != 0;
}

static uint32_t skip_lane(uint32_t crc) {
	return after_lane[0][crc & 0xff] ^ after_lane[1][crc >> 8 & 0xff] ^ after_lane[2][crc >> 16 & 0xff] ^ after_lane[3][crc >> 24];
}

static inline uint64_t word(const unsigned char *p) {
	uint64_t w;
	memcpy(&w, p, sizeof w);
	return w;
}

FAST static uint32_t crc_fast(const unsigned char *p, size_t n) {
	uint64_t a = UINT32_MAX;
	for (; n >= 4 * LANE; p += 4 * LANE, n -= 4 * LANE) {
		uint64_t b = 0, c = 0, d = 0;
		for (const unsigned char *q = p; q < p + LANE; q += 8)
			a = STEP(a, word(q)), b = STEP(b, word(q + LANE)), c = STEP(c, word(q + 2 * LANE)), d = STEP(d, word(q + 3 * LANE));
		a = skip_lane(skip_lane(skip_lane(a) ^ b) ^ c) ^ d;
	}
	for (; n >= 8; p += 8, n -= 8)
		a = STEP(a, word(p));
	return ~add_bytes(a, p, n);
}

uint32_t duck_crc(const unsigned char *p, size_t n) { return fast ? crc_fast(p, n) : ~add_bytes(UINT32_MAX, p, n); }
