/*
 * A library that is preloaded into an unchanged server, on Linux with glibc. Only one process of the server runs at a time. Where it would
 * block, it reports on a pipe what it has done, and sleeps until the simulator gives it another turn.
 *
 * LOCKSTEP_MODE says what the library does:
 *   probe   makes the first two pipes in the working directory and exits. That shows that the library is loaded.
 *   alone   replaces only clocks, random bytes, ids and shared memory. This is for initdb.
 *   server  all of it. The working directory is the data folder, and the pipes lie in its parent.
 */

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The function of the C library that one of ours replaces. */
#define REAL(name) ({ static __typeof__(name) *real; real ? real : (real = dlsym(RTLD_NEXT, #name)); })
#define FAIL(code) (errno = (code), -1)
#define UNUSED __attribute__((unused))

/* The record types, which records.ts describes. */
enum { DATA, END, CONNECT, SIGNAL, WALL, STEADY, SEED, DEAD, GO, PAUSE, LISTEN, FORK, ALARM, POST, WAIT, TICKS, KEEP_ALIVE, REFUSED };
enum { POLL, SLEEP, SEMAPHORE, SYNC, BUSY };
struct record { int32_t type, id; double value; };

#pragma GCC visibility push(hidden)

/* turns.c */
extern bool scheduled;
void use_pipes(int down, int up);
void tell(int type, int id, double value);
void tell_bytes(int type, int id, const void *bytes, size_t size);
void flush(void);
bool take(void *to, size_t size);
bool await_turn(void);
bool yield(int why, int64_t us);
void pause_statements(void);
_Noreturn void die(const char *what);

/* connections.c */
void open_link(int id, uint32_t address);
void take_data(int id, size_t size);
void end_link(int id);
void pump(void);
void keep_new_links(void);

/* processes.c */
extern int next_child;
void note_death(int id);

/* threads.c */
extern bool allows_threads;
void run_threads(void);
void forget_threads(void);

/* clocks.c */
extern int64_t wall_us, steady_us, ticks;
void replace_steady_clock(void);
void check_steady_clock(void);

/* machine.c */
extern uint64_t seed;
int random_file(void);

/* guards.c */
void start_guards(void);
int refuse(const char *what, const char *name);

#pragma GCC visibility pop
