/*
 * Processes and signals. Each process has a small id from the simulator, and two pipes named after it. No signal of the server reaches
 * another real process.
 */

#include "lockstep.h"
#include <ftw.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

/* Above every real process id of Linux. */
#define PID_BASE 5000000
#define MAX_CHILDREN 2048
/* The descriptors of the first process. */
#define FIRST_DOWN 3
#define FIRST_UP 4

int next_child;
static int self, child_count;
static struct child { int id; pid_t real; bool is_dead; } children[MAX_CHILDREN];
/* The parent of the data folder. */
static char *root;

#define EACH_CHILD(child) for (struct child *child = children; child < children + child_count; child++)

pid_t getpid(void) { return PID_BASE + self; }
pid_t getppid(void) { return PID_BASE; }
/* All processes stay in one group, so that one signal ends them. */
pid_t setsid(void) { return getpid(); }

/* Opened for both directions, a pipe never waits for its other end. */
static int make_pipe(const char *way, int id) {
  char name[4200];
  snprintf(name, sizeof name, "%s/%s%d", root, way, id);
  int file = mkfifo(name, 0600) == 0 ? syscall(SYS_openat, AT_FDCWD, name, O_RDWR | O_CLOEXEC) : -1;
  if (file < 0) die("mkfifo");
  return file;
}

pid_t fork(void) {
  if (!scheduled) return REAL(fork)();
  int id = next_child++, down = make_pipe("down", id), up = make_pipe("up", id);
  pid_t parent = syscall(SYS_getpid), real = child_count < MAX_CHILDREN ? REAL(fork)() : -1;
  if (real < 0) die("fork");
  if (real > 0) {
    close(down), close(up);
    children[child_count++] = (struct child){id, real, false};
    tell(FORK, id, 0);
    return PID_BASE + id;
  }
  syscall(SYS_prctl, PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
  if (syscall(SYS_getppid) != parent) die("the parent");
  self = id, child_count = 0;
  use_pipes(down, up), keep_new_links(), forget_threads();
  await_turn();
  return 0;
}

/* Postgres asks for another signal at the death of its parent. Its other options are not needed either. */
int prctl(UNUSED int option, ...) { return 0; }

void note_death(int id) { EACH_CHILD(child) child->is_dead |= child->id == id; }

pid_t waitpid(pid_t pid, int *status, int options) {
  if (!scheduled) return REAL(waitpid)(pid, status, options);
  for (;; yield(SLEEP, -1)) {
    EACH_CHILD(child) {
      if (!child->is_dead || (pid > 0 && pid != PID_BASE + child->id)) continue;
      REAL(waitpid)(child->real, status, 0);
      pid = PID_BASE + child->id;
      *child = children[--child_count];
      return pid;
    }
    if (child_count == 0) return FAIL(ECHILD);
    if (options & WNOHANG) return 0;
  }
}

int kill(pid_t pid, int number) {
  if (abs(pid) == getpid()) return raise(number);
  if (scheduled && number != 0) tell(SIGNAL, abs(pid) - PID_BASE, number);
  return 0;
}

/* The real SIGCHLD would come at a real time. So its handler moves to SIGSTKFLT, which only the simulator raises. */
static void (*on_child)(int);

static void child_ended(UNUSED int number) {
  if (on_child != SIG_DFL && on_child != SIG_IGN) on_child(SIGCHLD);
}

int sigaction(int number, const struct sigaction *action, struct sigaction *old) {
  if (!scheduled || number != SIGCHLD || !action) return REAL(sigaction)(number, action, old);
  struct sigaction moved = *action;
  on_child = action->sa_handler, moved.sa_handler = child_ended;
  return REAL(sigaction)(SIGSTKFLT, &moved, old);
}

__attribute__((destructor)) static void send_last_output(void) {
  if (scheduled) pump(), flush();
}

void _exit(int code) {
  send_last_output();
  for (;;) syscall(SYS_exit_group, code);
}

/* No core file is left. */
void abort(void) { _exit(128 + SIGABRT); }

static int remove_entry(const char *path, UNUSED const struct stat *facts, UNUSED int kind, UNUSED struct FTW *place) {
  return remove(path), 0;
}

/*
 * The first process never reaches main. At each command it ends all other processes, and may fork a new server, which saves loading the
 * program. When the simulator has gone, in whatever way, it removes the folder. This function returns only in a new server.
 */
static void take_orders(void) {
  syscall(SYS_prctl, PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
  for (;;) {
    struct record order;
    bool has_order = take(&order, sizeof order);
    if (child_count > 0) syscall(SYS_kill, -children[0].real, SIGKILL);
    while (wait(NULL) > 0) child_count = 0;
    if (!has_order) break;
    next_child = order.id;
    if (order.id > 0 && fork() == 0) return;
    if (order.id > 0) setpgid(children[0].real, 0);
    tell(WAIT, SLEEP, -1);
    flush();
  }
  /* An initdb may still be writing there. */
  for (int tries = 0; tries < 100 && access(root, F_OK) == 0; tries++) nftw(root, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
  _exit(0);
}

__attribute__((constructor)) static void begin(void) {
  const char *mode = getenv("LOCKSTEP_MODE");
  if (!mode || strcmp(mode, "alone") == 0) return;
  if (strcmp(mode, "probe") == 0) _exit(mkfifo("down0", 0600) != 0 || mkfifo("up0", 0600) != 0);
  if (!(root = realpath("..", NULL))) die("realpath");
  signal(SIGSTKFLT, SIG_IGN), signal(SIGPIPE, SIG_IGN);
  use_pipes(FIRST_DOWN, FIRST_UP), pause_statements(), replace_steady_clock();
  scheduled = true;
  take_orders();
  start_guards();
}
