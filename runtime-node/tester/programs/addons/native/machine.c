// An addon's questions about its computer, the state that glibc keeps for a process, and the function `syscall`.
#include "space.h"
#include <sys/stat.h>
#include <locale.h>
#include <sched.h>
#include <sys/auxv.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <time.h>
#include <unistd.h>

enum { MAX_DESCRIPTORS = 65536, STACK_BYTES = 8 << 20 };

int sim_fstatat(int folder, const char *path, struct stat *out, int flags);

word sim_syscall(word number, word a, word b, word c, word d, word e, word f) {
#define AS(call, name) case SYS_##call: return ASK(name, a, b, c, d, e, f);
#define SAME(call) case SYS_##call: return ASK(#call, a, b, c, d, e, f);
#define NAMED(call) case SYS_##call: return REFUSE("syscall(SYS_" #call ")");
  switch (number) {
    case SYS_futex: return futex((int *)a, b, c, (struct timespec *)d);
    case SYS_newfstatat: return sim_fstatat(a, (char *)b, (struct stat *)c, d);
    SAME(getrandom) SAME(getpid) SAME(gettid) SAME(clock_gettime) SAME(gettimeofday) SAME(nanosleep) SAME(sched_yield)
    SAME(openat) SAME(read) SAME(write) SAME(close) SAME(lseek) SAME(fsync) SAME(fdatasync) SAME(faccessat) SAME(unlinkat)
    AS(pread64, "pread") AS(pwrite64, "pwrite")
    NAMED(socket) NAMED(connect) NAMED(bind) NAMED(clone) NAMED(execve) NAMED(kill) NAMED(io_setup)
#ifdef SYS_open
    SAME(open) SAME(access) SAME(time) NAMED(fork)
#endif
    // These calls can simply fail, because their callers have fallbacks for kernels that lack them.
    case SYS_statx: case SYS_getcpu: case SYS_membarrier: case SYS_copy_file_range: case SYS_sched_getattr: return fail(ENOSYS);
  }
  char name[40];
  snprintf(name, sizeof name, "syscall(%ld)", (long)number);
  return REFUSE(name);
}

word sim_sysconf(int name) {
  switch (name) {
    case _SC_NPROCESSORS_CONF: case _SC_NPROCESSORS_ONLN: return 1;
    case _SC_PHYS_PAGES: case _SC_AVPHYS_PAGES: return ASK("memory bytes") / getpagesize();
    case _SC_OPEN_MAX: return MAX_DESCRIPTORS;
    case _SC_PAGESIZE: case _SC_CLK_TCK: case _SC_IOV_MAX: case _SC_THREAD_STACK_MIN: case _SC_HOST_NAME_MAX: return sysconf(name);
    default: return fail(EINVAL);
  }
}

int sim_getdtablesize(void) { return MAX_DESCRIPTORS; }

int sim_getrlimit(unsigned resource, struct rlimit *out) {
  if (resource >= RLIM_NLIMITS) return fail(EINVAL);
  rlim_t limit = resource == RLIMIT_NOFILE ? MAX_DESCRIPTORS : resource == RLIMIT_STACK ? STACK_BYTES : RLIM_INFINITY;
  *out = (struct rlimit){limit, limit};
  return 0;
}

int sim_sysinfo(struct sysinfo *out) {
  word bytes = ASK("memory bytes");
  *out = (struct sysinfo){.totalram = bytes, .freeram = bytes / 2, .procs = 1, .mem_unit = 1};
  return 0;
}

int sim_sched_getaffinity(word thread, size_t size, cpu_set_t *set) {
  CPU_ZERO_S(size, set);
  CPU_SET_S(0, size, set);
  return 0;
}

/** The other entries are hidden, because they have the vDSO, real random bytes and real paths. */
word sim_getauxval(word type) { return type == AT_HWCAP || type == AT_HWCAP2 || type == AT_PAGESZ || type == AT_SECURE ? getauxval(type) : (fail(ENOENT), 0); }

// A host has only the locale "C".
static bool is_c(const char *name) { return *name == 0 || strcmp(name, "C") == 0 || strcmp(name, "POSIX") == 0; }
const char *sim_setlocale(int category, const char *name) { return name == NULL || is_c(name) ? "C" : NULL; }
locale_t sim_newlocale(int mask, const char *name, locale_t base) { return is_c(name) ? newlocale(LC_ALL_MASK, "C", NULL) : (fail(ENOENT), NULL); }
const char *sim_gettext(const char *text) { return text; }
const char *sim_dgettext(const char *domain, const char *text) { return text; }
const char *sim_dngettext(const char *domain, const char *one, const char *many, unsigned long count) { return count == 1 ? one : many; }

struct tm *sim_localtime_r(const time_t *time, struct tm *out) {
  word offset = ASK("zone offset", *time);
  if (gmtime_r(&(time_t){*time + offset}, out) == NULL) return NULL;
  out->tm_gmtoff = offset, out->tm_zone = offset == 0 ? "UTC" : "local";
  return out;
}

time_t sim_mktime(struct tm *local) {
  time_t time = ASK("from local", timegm(local));
  return sim_localtime_r(&time, local) ? time : -1;
}

static __thread struct tm last_time;
struct tm *sim_localtime(const time_t *time) { return sim_localtime_r(time, &last_time); }
struct tm *sim_gmtime(const time_t *time) { return gmtime_r(time, &last_time); }
char *sim_ctime_r(const time_t *time, char *out) { return asctime_r(sim_localtime_r(time, &(struct tm){0}), out); }
char *sim_ctime(const time_t *time) { static __thread char text[32]; return sim_ctime_r(time, text); }

void sim_srandom(unsigned seed) { srandom_r(seed, &space->random); }
word sim_random(void) { int32_t value; return random_r(&space->random, &value), value; }
char *sim_strtok(char *text, const char *separators) { return strtok_r(text, separators, &space->token); }
