/* Pipes between the server's own processes. The other end cannot run while a call blocks, so the caller sleeps and looks again. */

#include "lockstep.h"
#include <limits.h>
#include <poll.h>
#include <sys/stat.h>
#include <time.h>

#define RETRY_US 1000

static bool is_blocking_pipe(int file) {
  struct stat facts;
  return scheduled && !(fcntl(file, F_GETFL) & O_NONBLOCK) && fstat(file, &facts) == 0 && S_ISFIFO(facts.st_mode);
}

static void await_pipe(int file, short event) {
  while (syscall(SYS_ppoll, &(struct pollfd){file, event, 0}, 1, &(struct timespec){0}, NULL, 0) == 0) run_threads(), yield(SLEEP, RETRY_US);
}

ssize_t read(int file, void *to, size_t size) {
  if (size > 0 && is_blocking_pipe(file)) await_pipe(file, POLLIN);
  return REAL(read)(file, to, size);
}

ssize_t __read_chk(int file, void *to, size_t size, UNUSED size_t room) { return read(file, to, size); }

/* A pipe that is ready takes PIPE_BUF bytes without blocking. */
ssize_t write(int file, const void *from, size_t size) {
  if (!is_blocking_pipe(file)) return REAL(write)(file, from, size);
  size_t done = 0;
  while (done < size) {
    await_pipe(file, POLLOUT);
    ssize_t count = REAL(write)(file, (const char *)from + done, size - done < PIPE_BUF ? size - done : PIPE_BUF);
    if (count < 0) return done > 0 ? (ssize_t)done : -1;
    done += count;
  }
  return done;
}
