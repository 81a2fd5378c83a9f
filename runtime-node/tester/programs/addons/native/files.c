// The file calls that fill a structure of glibc, and its streams. `files.ts` answers them from the simulated disk.
#include "space.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio_ext.h>
#include <sys/stat.h>

int sim_fstatat(int folder, const char *path, struct stat *out, int flags) {
  double n[18];
  if (ASK("stat numbers", folder, (word)path, flags, (word)n) < 0) return -1;
  *out = (struct stat){
    .st_dev = n[0], .st_mode = n[1], .st_nlink = n[2], .st_uid = n[3], .st_gid = n[4], .st_blksize = n[6], .st_ino = n[7], .st_size = n[8],
    .st_blocks = n[9], .st_atim = {n[10], n[11]}, .st_mtim = {n[12], n[13]}, .st_ctim = {n[14], n[15]},
  };
  return 0;
}

int sim_stat(const char *path, struct stat *out) { return sim_fstatat(AT_FDCWD, path, out, 0); }
int sim_lstat(const char *path, struct stat *out) { return sim_fstatat(AT_FDCWD, path, out, AT_SYMLINK_NOFOLLOW); }
int sim_fstat(int descriptor, struct stat *out) { return sim_fstatat(descriptor, "", out, AT_EMPTY_PATH); }
// Before version 2.33, glibc had these forms.
int sim___xstat(int version, const char *path, struct stat *out) { return sim_stat(path, out); }
int sim___lxstat(int version, const char *path, struct stat *out) { return sim_lstat(path, out); }
int sim___fxstat(int version, int descriptor, struct stat *out) { return sim_fstat(descriptor, out); }
int sim___fxstatat(int version, int folder, const char *path, struct stat *out, int flags) { return sim_fstatat(folder, path, out, flags); }

static char *or_null(word result) { return result < 0 ? NULL : (char *)result; }
char *sim_realpath(const char *path, char *out) { return or_null(ASK("real path", (word)path, (word)out)); }
char *sim_getcwd(char *out, size_t size) { return or_null(ASK("working folder", (word)out, size)); }
int sim_posix_fallocate(int descriptor, word at, word size) { return ASK("fallocate", descriptor, 0, at, size) < 0 ? errno : 0; }

typedef struct { int descriptor; word index; struct dirent entry; } Folder;

Folder *sim_fdopendir(int descriptor) {
  if (descriptor < 0) return NULL;
  Folder *folder = sim_malloc(sizeof *folder);
  folder->descriptor = descriptor;
  return folder;
}

Folder *sim_opendir(const char *path) { return sim_fdopendir(ASK("open", (word)path, O_RDONLY | O_DIRECTORY)); }
int sim_dirfd(Folder *folder) { return folder->descriptor; }
void sim_rewinddir(Folder *folder) { folder->index = 0; }

struct dirent *sim_readdir(Folder *folder) {
  word kind = ASK("folder entry", folder->descriptor, folder->index++, (word)folder->entry.d_name);
  folder->entry.d_type = IFTODT(kind), folder->entry.d_ino = folder->index, folder->entry.d_reclen = sizeof folder->entry;
  return kind > 0 ? &folder->entry : NULL;
}

int sim_closedir(Folder *folder) {
  int descriptor = folder->descriptor;
  sim_free(folder);
  return ASK("close", descriptor);
}

typedef struct { Space *space; FILE *file; int descriptor; } Stream;

/** glibc also flushes a stream when the space closes it, and when the real process exits. */
static bool is_usable(Stream *stream) { return stream->space == space && !space->is_dead; }
static ssize_t read_stream(void *stream, char *into, size_t size) { return ASK("read", ((Stream *)stream)->descriptor, (word)into, size); }

static ssize_t write_stream(void *stream, const char *from, size_t size) {
  size_t done = 0;
  for (word count; done < size && is_usable(stream); done += count)
    if ((count = ASK("write", ((Stream *)stream)->descriptor, (word)from + done, size - done)) <= 0) break;
  return done;
}

static int seek_stream(void *stream, off64_t *offset, int from) {
  return is_usable(stream) && (*offset = ASK("lseek", ((Stream *)stream)->descriptor, *offset, from)) >= 0 ? 0 : -1;
}

FILE *stream_of(Space *own, int descriptor, const char *mode) {
  if (descriptor < 0) return NULL;
  Stream *stream = malloc(sizeof *stream);
  *stream = (Stream){own, fopencookie(stream, mode, (cookie_io_functions_t){read_stream, write_stream, seek_stream}), descriptor};
  if (stream->file == NULL) return free(stream), NULL;
  // A process may end in the middle of a write, and must not leave a real lock behind.
  __fsetlocking(stream->file, FSETLOCKING_BYCALLER);
  set_add(&own->streams, stream);
  return stream->file;
}

void close_stream(void *stream) { fclose(((Stream *)stream)->file), free(stream); }

static Stream *find_stream(FILE *file) {
  for (size_t i = 0; i < space->streams.size; i++) {
    Stream *stream = space->streams.slots[i];
    if (stream != NULL && stream->file == file) return stream;
  }
  return NULL;
}

FILE *sim_fdopen(int descriptor, const char *mode) { return stream_of(space, descriptor, mode); }

FILE *sim_fopen(const char *path, const char *mode) {
  if (*mode == 0 || strchr("rwa", *mode) == NULL) return fail(EINVAL), NULL;
  int access = strchr(mode, '+') ? O_RDWR : *mode == 'r' ? O_RDONLY : O_WRONLY;
  int more = (*mode == 'w' ? O_CREAT | O_TRUNC : *mode == 'a' ? O_CREAT | O_APPEND : 0) | (strchr(mode, 'x') ? O_EXCL : 0);
  return sim_fdopen(ASK("open", (word)path, access | more, 0666), mode);
}

int sim_fileno(FILE *file) { return find_stream(file) ? find_stream(file)->descriptor : fail(EBADF); }

int sim_fflush(FILE *file) {
  if (file != NULL) return fflush(file);
  // The order of the set depends on addresses, so the streams are flushed by their descriptors.
  for (int last = -1, result = 0;;) {
    Stream *next = NULL;
    for (size_t i = 0; i < space->streams.size; i++) {
      Stream *stream = space->streams.slots[i];
      if (stream != NULL && stream->descriptor > last && (next == NULL || stream->descriptor < next->descriptor)) next = stream;
    }
    if (next == NULL) return result;
    last = next->descriptor;
    if (__fpending(next->file) > 0) result |= fflush(next->file);
  }
}

int sim_fclose(FILE *file) {
  Stream *stream = find_stream(file);
  if (stream == NULL) return fail(EBADF);
  int descriptor = stream->descriptor, result = __fpending(file) > 0 ? fflush(file) : 0;
  set_remove(&space->streams, stream);
  stream->space = NULL;
  __fpurge(file);
  close_stream(stream);
  return result | ASK("close", descriptor);
}

ssize_t sim_getdelim(char **line, size_t *size, int end, FILE *file) {
  set_remove(&space->blocks, *line);
  ssize_t length = getdelim(line, size, end, file);
  if (*line != NULL) set_add(&space->blocks, *line);
  return length;
}

ssize_t sim_getline(char **line, size_t *size, FILE *file) { return sim_getdelim(line, size, '\n', file); }

#define OUTPUT space->standard[1]
#define PRINT(format) \
  va_list values; \
  va_start(values, format); \
  int length = vfprintf(OUTPUT, format, values); \
  va_end(values); \
  return length

int sim_printf(const char *format, ...) { PRINT(format); }
int sim___printf_chk(int flag, const char *format, ...) { PRINT(format); }
int sim_vprintf(const char *format, va_list values) { return vfprintf(OUTPUT, format, values); }
int sim___vprintf_chk(int flag, const char *format, va_list values) { return vfprintf(OUTPUT, format, values); }
int sim_puts(const char *text) { return fprintf(OUTPUT, "%s\n", text); }
int sim_putchar(int character) { return fputc(character, OUTPUT); }
void sim_perror(const char *text) { fprintf(space->standard[2], "%s%s%m\n", text ?: "", text && *text ? ": " : ""); }
