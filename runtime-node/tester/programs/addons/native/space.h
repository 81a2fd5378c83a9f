// The native half of the simulator for addons. TypeScript links an addon and decides what each import means. This library has what needs C:
// jumps between the two languages, stacks for threads, the layouts of glibc's structures, and the calls that are too frequent for JavaScript.
// A function `sim_NAME` takes the place of the import NAME.
#pragma once
#define _GNU_SOURCE
#include <errno.h>
#include <link.h>
#include <setjmp.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <ucontext.h>

#if !defined(__GLIBC__) || !(defined(__x86_64__) || defined(__aarch64__))
#error "native addons need glibc on x86-64 or arm64"
#endif

typedef intptr_t word;
#define INTERNAL __attribute__((visibility("hidden")))

// These three are also in `native.ts`.
#define MAX_ARGUMENTS 16
#define MAX_IMPORTS 4096
#define MAX_OBJECTS 128
#define MAX_KEYS 256

#define WORDS(p) word p##0, word p##1, word p##2, word p##3, word p##4, word p##5, word p##6, word p##7, \
  word p##8, word p##9, word p##10, word p##11, word p##12, word p##13, word p##14, word p##15
#define EACH(p) p##0, p##1, p##2, p##3, p##4, p##5, p##6, p##7, p##8, p##9, p##10, p##11, p##12, p##13, p##14, p##15
#define APPLY(f, a) ((word(*)(WORDS(w)))(f))(a[0], a[1], a[2], a[3], a[4], a[5], a[6], a[7], a[8], a[9], a[10], a[11], a[12], a[13], a[14], a[15])

// The part of Node-API that this library calls. Its ABI is stable, so Node's headers are not needed. A status of 0 is success.
typedef struct opaque *napi_env, *napi_value, *napi_ref, *napi_scope, *napi_info;
typedef napi_value (*napi_callback)(napi_env, napi_info);
typedef struct { const char *text; napi_value name; napi_callback method, getter, setter; napi_value value; int attributes; void *data; } napi_property;
int napi_call_function(napi_env, napi_value, napi_value, size_t, const napi_value *, napi_value *);
int napi_new_instance(napi_env, napi_value, size_t, const napi_value *, napi_value *);
int napi_open_escapable_handle_scope(napi_env, napi_scope *), napi_close_escapable_handle_scope(napi_env, napi_scope);
int napi_escape_handle(napi_env, napi_scope, napi_value, napi_value *);
int napi_create_reference(napi_env, napi_value, uint32_t, napi_ref *), napi_delete_reference(napi_env, napi_ref);
int napi_get_reference_value(napi_env, napi_ref, napi_value *), napi_get_element(napi_env, napi_value, uint32_t, napi_value *);
int napi_get_and_clear_last_exception(napi_env, napi_value *), napi_throw(napi_env, napi_value);
int napi_get_cb_info(napi_env, napi_info, size_t *, napi_value *, napi_value *, void **);
int napi_get_value_int64(napi_env, napi_value, int64_t *), napi_create_int64(napi_env, int64_t, napi_value *);
int napi_get_typedarray_info(napi_env, napi_value, int *, size_t *, void **, napi_value *, size_t *);
int napi_create_external_arraybuffer(napi_env, void *, size_t, void *, void *, napi_value *);
int napi_create_function(napi_env, const char *, size_t, napi_callback, void *, napi_value *);
int napi_define_properties(napi_env, napi_value, size_t, const napi_property *);
int napi_define_class(napi_env, const char *, size_t, napi_callback, void *, size_t, const napi_property *, napi_value *);
int napi_wrap(napi_env, napi_value, void *, void *, void *, napi_ref *);

/** A set of addresses. */
typedef struct { void **slots; size_t size, count; } Set;

typedef struct Cleanup { struct Cleanup *next; void (*call)(void *); void *argument; } Cleanup;

/** A thread of an addon is a coroutine of the real thread that runs JavaScript. */
typedef struct Thread {
  ucontext_t context, caller;
  char *stack;
  /** The thread-local variables of all objects of the space. */
  char *locals;
  void *values[MAX_KEYS];
  Cleanup *cleanups;
  word function, first, second, result;
  bool is_pooled, is_done;
} Thread;

/** One addon with its libraries, as one simulated process has loaded it. */
typedef struct Space {
  char *base;
  size_t size;
  /** The JavaScript function that answers its calls. */
  napi_ref answer;
  /** No code of the addon runs again. */
  bool is_dead;
  Thread main, *thread;
  const char *first_locals;
  size_t locals_size, locals_alignment;
  /** Pairs: a slot of the global offset table, and the variable whose distance from the thread pointer it has. */
  const word *local_slots;
  size_t local_slot_count;
  void (*destructors[MAX_KEYS])(void *);
  unsigned key_count;
  struct dl_phdr_info objects[MAX_OBJECTS];
  int object_count;
  /** The resources that are freed with the space. */
  Set blocks, threads, streams, globals, entries;
  FILE *standard[3];
  struct random_data random;
  char random_state[128], *token;
} Space;

/** The present call to JavaScript. `which` is the number of an import, or the address of a name. */
typedef struct { word arguments[MAX_ARGUMENTS], which, result, error, forward; } Call;

INTERNAL extern __thread Space *space;
INTERNAL extern __thread napi_env kernel_env;

/** JavaScript answers the call. It does not return if the process ends meanwhile. */
INTERNAL word ask(word which, const word *arguments);
#define ASK(name, ...) ask((word)(name), (word[MAX_ARGUMENTS]){__VA_ARGS__})
#define REFUSE(what) ASK("refuse", (word)(what))

/** Leaves the code of the addon if its process has ended. */
INTERNAL void check_alive(void);
/** The present callback of V8 throws the value when it returns. */
INTERNAL void throw_later(napi_value);
/** A function that JavaScript can call in place of the addon's. */
word entry_of(Space *, word function, bool is_of_v8);
INTERNAL void release_entries(Space *);

INTERNAL void set_add(Set *, void *);
INTERNAL bool set_remove(Set *, void *);
/** Empties the set. */
INTERNAL void set_drain(Set *, void (*each)(void *));

INTERNAL void make_locals(Space *, Thread *);
INTERNAL void use_thread(Space *, Thread *);
INTERNAL void free_thread(void *);
INTERNAL void close_stream(void *);
INTERNAL void dispose_global(void *);
INTERNAL void throw_in_v8(napi_value);
FILE *stream_of(Space *, int descriptor, const char *mode);
void *sim_malloc(size_t), sim_free(void *);
char *sim_strdup(const char *);
word futex(int *address, int operation, int value, const struct timespec *limit);

static inline word fail(int error) { return errno = error, -1; }
