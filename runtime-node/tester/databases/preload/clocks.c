/* Clocks and timers. Each reading of the wall clock takes a microsecond, so two readings differ, and a loop that waits for it ends. */

#include "lockstep.h"
#include <sys/resource.h>
#include <sys/time.h>
#include <time.h>

/* The simulator sets the first two variables at each turn. Without the simulator, the time is long before any run. */
int64_t wall_us = 1600000000000000, steady_us, ticks;

/* An allocator reads the other clocks at random times, so those readings must take no time. */
int clock_gettime(clockid_t clock, struct timespec *time) {
  int64_t us = clock == CLOCK_REALTIME ? wall_us + ++ticks : steady_us + ticks;
  *time = (struct timespec){us / 1000000, us % 1000000 * 1000};
  return 0;
}

int gettimeofday(struct timeval *time, UNUSED void *zone) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

time_t time(time_t *to) {
  time_t now = (wall_us + ticks) / 1000000;
  return to ? *to = now : now;
}

int setitimer(UNUSED __itimer_which_t which, const struct itimerval *time, UNUSED struct itimerval *old) {
  if (scheduled) tell(ALARM, 0, time->it_value.tv_sec * 1e6 + time->it_value.tv_usec);
  return 0;
}

int getrusage(UNUSED __rusage_who_t who, struct rusage *usage) { return memset(usage, 0, sizeof *usage), 0; }

/*
 * Valkey and Redis read their steady clock through this pointer, and set it only if it is empty. On x86-64 they choose the C library,
 * because /proc is hidden. Elsewhere newer ones would read the processor's counter, which no library can replace.
 */
static uint64_t (**steady_clock)(void);
static bool needs_steady_clock;

static uint64_t read_steady_clock(void) { return steady_us + ticks; }

void replace_steady_clock(void) {
#ifndef __x86_64__
  needs_steady_clock = allows_threads;
#endif
  if (needs_steady_clock && (steady_clock = dlsym(RTLD_DEFAULT, "getMonotonicUs"))) *steady_clock = read_steady_clock;
}

/* The server has chosen its clock by the time it listens. */
void check_steady_clock(void) {
  if (needs_steady_clock && !(steady_clock && *steady_clock == read_steady_clock)) refuse("read", "the clock of the processor");
}
