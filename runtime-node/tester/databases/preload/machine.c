/* The other things that would differ between two runs or two computers: random bytes, the user, and named shared memory. */

#include "lockstep.h"
#include <pwd.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/shm.h>

#define NOBODY 65534
#define PAGE_BYTES 4096

/* The simulator gives each process its own seed. */
uint64_t seed;

/* SplitMix64 (Steele, Lea and Flood, 2014). */
static void fill(void *to, size_t size) {
  for (unsigned char *at = to; size > 0; size--) {
    uint64_t x = seed += 0x9e3779b97f4a7c15;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    *at++ = x ^ x >> 31;
  }
}

/* Stands for /dev/urandom. */
int random_file(void) {
  char bytes[PAGE_BYTES];
  fill(bytes, sizeof bytes);
  int file = memfd_create("random", 0);
  if (pwrite(file, bytes, sizeof bytes, 0) < 0) die("memfd_create");
  return file;
}

ssize_t getrandom(void *to, size_t size, UNUSED unsigned flags) { return fill(to, size), size; }
int getentropy(void *to, size_t size) { return fill(to, size), 0; }

/* OpenSSL. */
int RAND_bytes(unsigned char *to, int size) { return fill(to, size), 1; }
int RAND_status(void) { return 1; }
int RAND_poll(void) { return 1; }

/* libuuid, with the layouts of RFC 9562. */
static void fill_uuid(unsigned char *to, int version) {
  fill(to, 16);
  to[6] = (to[6] & 0x0f) | version << 4;
  to[8] = (to[8] & 0x3f) | 0x80;
}

void uuid_generate_random(unsigned char *to) { fill_uuid(to, 4); }

void uuid_generate_time(unsigned char *to) {
  static const int shifts[] = {24, 16, 8, 0, 40, 32, 56, 48};
  uint64_t since_1582 = (wall_us + ++ticks) * 10 + 0x01b21dd213814000;
  fill_uuid(to, 1);
  for (int i = 0; i < 8; i++) to[i] = since_1582 >> shifts[i];
  to[6] |= 1 << 4;
}

/* Postgres refuses root. The simulator uses root only if no other user can read the server's files. */
uid_t geteuid(void) { return syscall(SYS_geteuid) ?: NOBODY; }
uid_t getuid(void) { return geteuid(); }

/* A container may have no name for its user, and another computer would ask a directory service. */
struct passwd *getpwuid(uid_t id) {
  static struct passwd user = {.pw_name = "postgres", .pw_passwd = "", .pw_gecos = "", .pw_dir = "/nonexistent", .pw_shell = ""};
  return user.pw_uid = id, &user;
}

int getpwuid_r(uid_t id, struct passwd *user, UNUSED char *buffer, UNUSED size_t size, struct passwd **found) {
  return *user = *getpwuid(id), *found = user, 0;
}

/* Named memory would outlive a killed server. So a segment is anonymous memory, and its id is its number of pages. */
int shmget(UNUSED key_t key, size_t size, int flags) { return flags & IPC_CREAT ? (int)(size / PAGE_BYTES + 1) : FAIL(ENOENT); }
void *shmat(int id, UNUSED const void *at, UNUSED int flags) {
  return mmap(NULL, (size_t)id * PAGE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}
int shmdt(UNUSED const void *at) { return 0; }
int shmctl(UNUSED int id, int command, UNUSED struct shmid_ds *facts) { return command == IPC_RMID ? 0 : FAIL(EINVAL); }
int shm_open(UNUSED const char *name, UNUSED int flags, UNUSED mode_t mode) { return FAIL(ENOSYS); }
