/*
 * Keeps the server from the real world: it cannot connect, look up a name, start a program or write outside its folder. The replaced
 * functions say what was tried. Where the kernel has seccomp and Landlock, those stop the other ways too. This is no sandbox for hostile code.
 */

#include "lockstep.h"
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netdb.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#if __has_include(<linux/landlock.h>)
#include <linux/landlock.h>
#endif

/* The name under which the server knows its folder, so that no answer has the real one. */
#define FOLDER "/proc/self/cwd"

/* NULL until the guards are on. */
static char *real_folder;
static bool is_in_folder = true;

int refuse(const char *what, const char *name) {
  char text[400];
  snprintf(text, sizeof text, "%s %s", what, name);
  tell_bytes(REFUSED, 0, text, strlen(text));
  return FAIL(EPERM);
}

#define DENY(call) \
  BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##call, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM)

static void deny_calls(void) {
  struct sock_filter steps[] = {
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
    DENY(socket), DENY(connect), DENY(execve), DENY(execveat),
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  syscall(SYS_prctl, PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){sizeof steps / sizeof *steps, steps}, 0, 0);
}

/* The first version of Landlock would forbid moving a file between folders. */
static void deny_writes(void) {
#if defined(LANDLOCK_ACCESS_FS_REFER) && defined(SYS_landlock_create_ruleset)
  uint64_t reads = LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_READ_DIR;
  struct landlock_ruleset_attr handled = {.handled_access_fs = (2 * LANDLOCK_ACCESS_FS_REFER - 1) & ~reads};
  int rules = syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);
  if (rules < 0) return;
  struct landlock_path_beneath_attr allowed[] = {
    {handled.handled_access_fs, open("..", O_PATH)},
    {LANDLOCK_ACCESS_FS_WRITE_FILE, open("/dev/null", O_PATH)},
  };
  long failures = 0;
  for (int i = 0; i < 2; i++) {
    failures += syscall(SYS_landlock_add_rule, rules, LANDLOCK_RULE_PATH_BENEATH, &allowed[i], 0);
    close(allowed[i].parent_fd);
  }
  if (failures == 0) syscall(SYS_landlock_restrict_self, rules, 0);
  close(rules);
#endif
}

void start_guards(void) {
  syscall(SYS_prctl, PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  deny_calls(), deny_writes();
  if (!(real_folder = realpath(".", NULL))) die("realpath");
}

/* Connections, names and programs */

int connect(UNUSED int file, __CONST_SOCKADDR_ARG address, socklen_t size) {
  char name[64] = "a local socket";
  if (address.__sockaddr__->sa_family != AF_UNIX) getnameinfo(address.__sockaddr__, size, name, sizeof name, NULL, 0, 0);
  return refuse("connect to", name);
}

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
  struct addrinfo numeric = hints ? *hints : (struct addrinfo){0};
  int flags = numeric.ai_flags;
  numeric.ai_flags = (flags | AI_NUMERICHOST) & ~AI_ADDRCONFIG;
  int result = REAL(getaddrinfo)(name, service, &numeric, found);
  if (result == EAI_NONAME && name && !(flags & AI_NUMERICHOST)) refuse("look up", name);
  return result;
}

int getnameinfo(const struct sockaddr *address, socklen_t size, char *host, socklen_t room, char *port, socklen_t port_room, int flags) {
  return REAL(getnameinfo)(address, size, host, room, port, port_room, flags | NI_NUMERICHOST | NI_NUMERICSERV);
}

struct hostent *gethostbyname(const char *name) { return refuse("look up", name), NULL; }

FILE *popen(const char *command, const char *mode) { return scheduled ? (refuse("run", command), NULL) : REAL(popen)(command, mode); }
int system(const char *command) { return scheduled ? refuse("run", command) : REAL(system)(command); }
int execv(const char *path, char *const words[]) { return scheduled ? refuse("run", path) : REAL(execv)(path, words); }
int execve(const char *path, char *const words[], char *const env[]) {
  return scheduled ? refuse("run", path) : REAL(execve)(path, words, env);
}

/* Files. The folder has no links, so the text of a path says where it leads. */

static bool begins(const char *text, const char *start) { return strncmp(text, start, strlen(start)) == 0; }

static bool goes_up(const char *path) {
  for (const char *at = path; (at = strstr(at, "..")); at++)
    if ((at == path || at[-1] == '/') && (at[2] == '/' || at[2] == '\0')) return true;
  return false;
}

static bool may_write(const char *path) {
  if (!real_folder || strcmp(path, "/dev/null") == 0) return true;
  if (is_in_folder && !goes_up(path) && (path[0] != '/' || begins(path, FOLDER "/"))) return true;
  return refuse("write to", path), false;
}

int chdir(const char *path) {
  if (!real_folder) return REAL(chdir)(path);
  bool goes_home = strcmp(path, FOLDER) == 0 || strcmp(path, FOLDER "/.") == 0;
  if (REAL(chdir)(goes_home ? real_folder : path) != 0) return -1;
  is_in_folder = goes_home || (is_in_folder && strspn(path, "./") == strlen(path) && path[0] == '.' && !goes_up(path));
  return 0;
}

char *getcwd(char *to, size_t size) {
  return real_folder && is_in_folder && to && size > sizeof FOLDER ? strcpy(to, FOLDER) : REAL(getcwd)(to, size);
}

/* Files about the real computer are hidden. From them Valkey would also learn to read the clock of the processor. */
static bool is_hidden(const char *path) {
  return real_folder && (begins(path, "/proc/") || begins(path, "/sys/")) && !begins(path, FOLDER);
}

static bool is_random(const char *path) { return strcmp(path, "/dev/urandom") == 0 || strcmp(path, "/dev/random") == 0; }

int open(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  mode_t mode = flags & O_CREAT ? va_arg(rest, mode_t) : 0;
  va_end(rest);
  if (is_random(path)) return random_file();
  if (flags & (O_WRONLY | O_RDWR | O_CREAT | O_TRUNC) && !may_write(path)) return -1;
  return is_hidden(path) ? FAIL(ENOENT) : syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

FILE *fopen(const char *path, const char *mode) {
  if (is_random(path)) return fdopen(random_file(), "r");
  if (strpbrk(mode, "wa+") && !may_write(path)) return NULL;
  return is_hidden(path) ? (errno = ENOENT, NULL) : REAL(fopen)(path, mode);
}

int truncate(const char *path, off_t size) { return may_write(path) ? REAL(truncate)(path, size) : -1; }
int mkdir(const char *path, mode_t mode) { return may_write(path) ? REAL(mkdir)(path, mode) : -1; }
int chmod(const char *path, mode_t mode) { return may_write(path) ? REAL(chmod)(path, mode) : -1; }
int unlink(const char *path) { return may_write(path) ? REAL(unlink)(path) : -1; }
int rmdir(const char *path) { return may_write(path) ? REAL(rmdir)(path) : -1; }
int rename(const char *from, const char *to) { return may_write(from) && may_write(to) ? REAL(rename)(from, to) : -1; }
int link(const char *from, const char *to) { return may_write(from) && may_write(to) ? REAL(link)(from, to) : -1; }
int symlink(const char *target, UNUSED const char *path) { return refuse("link to", target); }

/* Other names of the same functions. */
int open64(const char *path, int flags, ...) __attribute__((alias("open")));
FILE *fopen64(const char *path, const char *mode) { return fopen(path, mode); }
int truncate64(const char *path, off64_t size) { return truncate(path, size); }
int __open_2(const char *path, int flags) { return open(path, flags); }
int __open64_2(const char *path, int flags) { return open(path, flags); }
