//go:build netgo && osusergo

package main

/*
#cgo LDFLAGS: -Wl,--wrap=dlopen -Wl,--wrap=dlerror -Wl,--wrap=getpwuid -Wl,--wrap=getaddrinfo
#include <netdb.h>
#include <stddef.h>

// These functions of glibc load shared libraries, which a static binary cannot count on, and the
// linker warns of each. With the two tags Go calls none of them. DuckDB would, to download and load
// extensions and to name the owner of a locked file. Here they fail.
void *__wrap_dlopen(const char *file, int mode) { return NULL; }
char *__wrap_dlerror(void) { return "dorisgo loads no shared libraries"; }
void *__wrap_getpwuid(unsigned uid) { return NULL; }
int __wrap_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found) { return EAI_FAIL; }
*/
import "C"
