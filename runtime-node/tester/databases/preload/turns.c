/* The turns of one process: its pipes, and the calls in which it would block. */

#include "lockstep.h"
#include <poll.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <time.h>

bool scheduled;
static int down = -1, up = -1, sync_error;
static bool pauses;
static char output[1 << 16], input[1 << 16];
static size_t output_size, input_at, input_size;
/* Kills the process when one turn takes too much real time. */
static timer_t watchdog;
static time_t limit_seconds;

void die(const char *what) {
  fprintf(stderr, "wavetank's library: %s failed: %s\n", what, strerror(errno));
  for (;;) syscall(SYS_exit_group, 1);
}

/* Called once in each new process. */
void use_pipes(int new_down, int new_up) {
  if (down >= 0) close(down), close(up);
  else limit_seconds = atoi(getenv("LOCKSTEP_SECONDS"));
  down = new_down, up = new_up;
  output_size = input_at = input_size = 0;
  struct sigevent kills = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
  if (timer_create(CLOCK_MONOTONIC, &kills, &watchdog) != 0) die("timer_create");
}

static void set_watchdog(time_t seconds) {
  timer_settime(watchdog, 0, &(struct itimerspec){.it_value.tv_sec = seconds}, NULL);
}

/* If the simulator is gone, the output is dropped. The first process then ends all others. */
void flush(void) {
  for (size_t at = 0; at < output_size;) {
    ssize_t count = REAL(write)(up, output + at, output_size - at);
    if (count > 0) at += count;
    else if (errno != EINTR) break;
  }
  output_size = 0;
}

/* The size is at most that of the buffer. */
static void put(const void *bytes, size_t size) {
  if (output_size + size > sizeof output) flush();
  memcpy(output + output_size, bytes, size);
  output_size += size;
}

void tell(int type, int id, double value) { put(&(struct record){type, id, value}, sizeof(struct record)); }

void tell_bytes(int type, int id, const void *bytes, size_t size) {
  tell(type, id, size);
  put(bytes, size);
}

/* False if the simulator has closed the pipe. */
bool take(void *to, size_t size) {
  for (char *at = to; size > 0;) {
    if (input_at == input_size) {
      ssize_t count = REAL(read)(down, input, sizeof input);
      if (count < 0 && errno == EINTR) continue;
      if (count <= 0) return false;
      input_at = 0, input_size = count;
    }
    size_t count = size < input_size - input_at ? size : input_size - input_at;
    memcpy(at, input + input_at, count);
    at += count, input_at += count, size -= count;
  }
  return true;
}

/* Sleeps until this process has its turn. True if it got a signal. */
bool await_turn(void) {
  uint64_t signals = 0;
  pauses = false;
  for (struct record record = {0}; record.type != GO;) {
    if (!take(&record, sizeof record)) die("read");
    switch (record.type) {
      case WALL: wall_us = record.value, ticks = 0; break;
      case STEADY: steady_us = record.value; break;
      case SEED: seed = record.value; break;
      case PAUSE: pauses = true; break;
      case SIGNAL: signals |= 1ull << record.id; break;
      case CONNECT: open_link(record.id, record.value); break;
      case DATA: take_data(record.id, record.value); break;
      case END: end_link(record.id); break;
      case DEAD: note_death(record.id); break;
      case GO: next_child = record.id, sync_error = record.value; break;
    }
  }
  set_watchdog(limit_seconds);
  for (int number = 1; number < 64; number++)
    if (signals >> number & 1) raise(number);
  return signals != 0;
}

/* Ends the turn. A negative time means no timeout. */
bool yield(int why, int64_t us) {
  if (why != POLL) pump();
  tell(TICKS, 0, ticks);
  tell(WAIT, why, us);
  flush();
  set_watchdog(0);
  return await_turn();
}

/* The body of a call that waits: it asks the real kernel without blocking, and ends the turn if nothing is ready. */
#define WAIT_FOR(why, us, attempt)                                               \
  for (int64_t span = (us), end = steady_us + ticks + span;;) {                  \
    run_threads();                                                               \
    pump();                                                                      \
    int ready = (attempt);                                                       \
    if (ready != 0 || (span >= 0 && steady_us + ticks >= end)) return ready;     \
    if (yield(why, span < 0 ? -1 : end - steady_us - ticks)) return FAIL(EINTR); \
  }

int epoll_wait(int set, struct epoll_event *events, int most, int ms) {
  if (!scheduled) return REAL(epoll_wait)(set, events, most, ms);
  WAIT_FOR(POLL, ms * 1000ll, REAL(epoll_wait)(set, events, most, 0))
}

int poll(struct pollfd *files, nfds_t count, int ms) {
  if (!scheduled) return REAL(poll)(files, count, ms);
  WAIT_FOR(POLL, ms * 1000ll, syscall(SYS_ppoll, files, count, &(struct timespec){0}, NULL, 0))
}

/* Postgres 15 uses this call to sleep, and to wait for new connections. */
int select(int count, fd_set *reads, fd_set *writes, fd_set *errors, struct timeval *time) {
  if (!scheduled) return REAL(select)(count, reads, writes, errors, time);
  if (writes || errors) return refuse("wait with", "select");
  fd_set asked = reads ? *reads : (fd_set){0};
  WAIT_FOR(reads ? POLL : SLEEP, time ? time->tv_sec * 1000000 + time->tv_usec : -1,
           reads ? (*reads = asked, REAL(select)(count, reads, NULL, NULL, &(struct timeval){0})) : 0)
}

int nanosleep(const struct timespec *time, struct timespec *left) {
  if (!scheduled) return REAL(nanosleep)(time, left);
  WAIT_FOR(SLEEP, time->tv_sec * 1000000 + time->tv_nsec / 1000, 0)
}

int usleep(useconds_t us) { return nanosleep(&(struct timespec){us / 1000000, us % 1000000 * 1000}, NULL); }

int sem_wait(sem_t *semaphore) {
  if (!scheduled) return REAL(sem_wait)(semaphore);
  while (sem_trywait(semaphore) != 0) yield(SEMAPHORE, -1);
  return 0;
}

int sem_post(sem_t *semaphore) {
  if (scheduled) tell(POST, 0, 0);
  return REAL(sem_post)(semaphore);
}

/* Both servers sync their log with this call. It becomes a sync of the simulated disk, which covers all files. */
int fdatasync(UNUSED int file) {
  if (!scheduled) return 0;
  yield(SYNC, -1);
  return sync_error ? FAIL(sync_error) : 0;
}

int fsync(UNUSED int file) { return 0; }
int syncfs(UNUSED int file) { return 0; }

/* In Postgres, a statement can lose the processor between its snapshot and its first row. No version has more arguments than these. */
static void (*run_plan)(void *, long, long, long);

static void pause_and_run(void *query, long direction, long count, long once) {
  if (pauses) yield(BUSY, -1);
  run_plan(query, direction, count, once);
}

void pause_statements(void) {
  void **hook = dlsym(RTLD_DEFAULT, "ExecutorRun_hook");
  if (hook) run_plan = dlsym(RTLD_DEFAULT, "standard_ExecutorRun"), *hook = pause_and_run;
  allows_threads = !hook;
}
