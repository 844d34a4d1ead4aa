package main

/*
#include <signal.h>
#include <unistd.h>

// The exit code is that of Go's runtime for a signal that comes before main.
static void end_unstarted(int sig) { _exit(2); }

// The kernel drops a signal for the first process of a container unless that has a handler, and
// Go sets its own only after DuckDB's static initialisers, which take milliseconds. This runs
// before them. What is left, from exec up to here, only the sender can cover: see health --started.
__attribute__((constructor(101))) static void take_signals_early(void) {
	if (getpid() == 1) {
		signal(SIGTERM, end_unstarted);
		signal(SIGINT, end_unstarted);
	}
}
*/
import "C"
