// Threads as coroutines, and their locks. One thread runs at a time, until it waits. `threads.ts` decides which is next.
#include "space.h"
#include <limits.h>
#include <linux/futex.h>
#include <malloc.h>
#include <pthread.h>
#include <sys/mman.h>
#include <time.h>

#define STACK_BYTES (8 << 20)
#define GUARD_BYTES (64 << 10)
#define DESTRUCTOR_ROUNDS 4

// The resolver of a TLS descriptor gives the second word of the descriptor, which `use_thread` keeps up to date.
#ifdef __x86_64__
#define RESOLVER "mov 8(%rax), %rax\n ret"
#define ANY_STACK __attribute__((force_align_arg_pointer))
static word thread_pointer(void) { word pointer; __asm__("mov %%fs:0, %0" : "=r"(pointer)); return pointer; }
#else
#define RESOLVER "ldr x0, [x0, 8]\n ret"
#define ANY_STACK
static word thread_pointer(void) { return (word)__builtin_thread_pointer(); }
#endif
__asm__(".pushsection .text\n .balign 16\n .globl resolve_descriptor\n .type resolve_descriptor, %function\n resolve_descriptor:\n" RESOLVER "\n .popsection");

/** The linker has put the start of the object's variables where the number of the module would be. */
ANY_STACK void *sim___tls_get_addr(const word *index) { return space->thread->locals + index[0] + index[1]; }

void make_locals(Space *own, Thread *thread) {
  thread->locals = memcpy(memalign(own->locals_alignment, own->locals_size + 1), own->first_locals, own->locals_size);
}

void use_thread(Space *own, Thread *thread) {
  own->thread = thread;
  for (size_t i = 0; i < own->local_slot_count; i++)
    *(word *)(own->base + own->local_slots[2 * i]) = (word)thread->locals + own->local_slots[2 * i + 1] - thread_pointer();
}

void space_set_locals(Space *own, const char *first, size_t size, size_t alignment, const word *slots, size_t count) {
  own->first_locals = first, own->locals_size = size, own->locals_alignment = alignment;
  own->local_slots = slots, own->local_slot_count = count;
  make_locals(own, &own->main);
  use_thread(own, &own->main);
}

/** Returns NULL if memory runs out. A thread of the pool keeps its variables from one function to the next. */
Thread *thread_open(Space *own, bool is_pooled) {
  char *stack = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (stack == MAP_FAILED) return NULL;
  mprotect(stack, GUARD_BYTES, PROT_NONE);
  Thread *thread = calloc(1, sizeof *thread);
  thread->stack = stack, thread->is_pooled = is_pooled;
  make_locals(own, thread);
  set_add(&own->threads, thread);
  return thread;
}

void free_thread(void *item) {
  Thread *thread = item;
  munmap(thread->stack, STACK_BYTES);
  free(thread->locals);
  free(thread);
}

void thread_close(Space *own, Thread *thread) { set_remove(&own->threads, thread), free_thread(thread); }

static void run_destructors(Thread *thread) {
  for (Cleanup *cleanup; (cleanup = thread->cleanups) != NULL; sim_free(cleanup)) {
    thread->cleanups = cleanup->next;
    cleanup->call(cleanup->argument);
  }
  for (int round = 0; round < DESTRUCTOR_ROUNDS; round++)
    for (unsigned key = 0; key < space->key_count; key++) {
      void *value = thread->values[key];
      thread->values[key] = NULL;
      if (value != NULL && space->destructors[key] != NULL) space->destructors[key](value);
    }
}

void sim_pthread_exit(word result) {
  Thread *thread = space->thread;
  if (thread == &space->main) REFUSE("pthread_exit");
  if (!thread->is_pooled) run_destructors(thread);
  thread->result = result, thread->is_done = true;
  setcontext(&thread->caller);
}

static void thread_main(void) {
  Thread *thread = space->thread;
  sim_pthread_exit(((word(*)(word, word))thread->function)(thread->first, thread->second));
}

void thread_begin(Thread *thread, word function, word first, word second) {
  thread->function = function, thread->first = first, thread->second = second, thread->is_done = false;
  getcontext(&thread->context);
  // `on_import` reads all its arguments, also those that its caller has not passed.
  thread->context.uc_stack = (stack_t){.ss_sp = thread->stack, .ss_size = STACK_BYTES - MAX_ARGUMENTS * sizeof(word)};
  thread->context.uc_link = NULL;
  makecontext(&thread->context, thread_main, 0);
}

/** Runs the thread until it asks something, or until it is done. */
word thread_resume(Space *own, Thread *thread) {
  Space *outer = space;
  use_thread(space = own, thread);
  swapcontext(&thread->caller, &thread->context);
  use_thread(own, &own->main);
  space = outer;
  return thread->is_done;
}

word sim_pthread_self(void) { return (word)space->thread; }

int sim___cxa_thread_atexit_impl(void (*call)(void *), void *argument) {
  Cleanup *cleanup = sim_malloc(sizeof *cleanup);
  *cleanup = (Cleanup){space->thread->cleanups, call, argument};
  space->thread->cleanups = cleanup;
  return 0;
}

int sim_pthread_key_create(unsigned *key, void (*destructor)(void *)) {
  if (space->key_count == MAX_KEYS) REFUSE("pthread_key_create for more than 256 keys");
  space->destructors[*key = space->key_count++] = destructor;
  return 0;
}

int sim_pthread_key_delete(unsigned key) { return key < space->key_count ? (space->destructors[key] = NULL, 0) : EINVAL; }
void *sim_pthread_getspecific(unsigned key) { return key < space->key_count ? space->thread->values[key] : NULL; }
int sim_pthread_setspecific(unsigned key, void *value) { return key < space->key_count ? (space->thread->values[key] = value, 0) : EINVAL; }

/** Returns 0 when the thread was woken, and ETIMEDOUT when the clock has reached the limit. */
static int wait_at(void *address, clockid_t clock, const struct timespec *limit, bool is_relative) {
  return ASK("wait", (word)address, limit != NULL, limit ? limit->tv_sec : 0, limit ? limit->tv_nsec : 0, clock, is_relative);
}

static word wake_at(void *address, int count) { return ASK("wake", (word)address, count); }

int sim_pthread_create(word *out, const pthread_attr_t *attributes, word function, word argument) {
  int state = PTHREAD_CREATE_JOINABLE;
  if (attributes != NULL) pthread_attr_getdetachstate(attributes, &state);
  *out = ASK("start thread", function, argument, state == PTHREAD_CREATE_DETACHED);
  return 0;
}

int sim_pthread_join(Thread *thread, word *result) {
  while (!thread->is_done) wait_at(thread, 0, NULL, false);
  if (result != NULL) *result = thread->result;
  return ASK("pthread_detach", (word)thread);
}

word futex(int *address, int operation, int value, const struct timespec *limit) {
  int command = operation & FUTEX_CMD_MASK;
  if (command == FUTEX_WAKE || command == FUTEX_WAKE_BITSET) return wake_at(address, value);
  if (command != FUTEX_WAIT && command != FUTEX_WAIT_BITSET) REFUSE("futex with another operation than to wait or to wake");
  if (*address != value) return fail(EAGAIN);
  int error = wait_at(address, operation & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC, limit, command == FUTEX_WAIT);
  return error == 0 ? 0 : fail(error);
}

// No thread is interrupted, so a lock is a few plain numbers in the place of glibc's. All zero is a free lock.
typedef struct { int waiting; } Queue;

static int wait_in(Queue *queue, clockid_t clock, const struct timespec *limit) {
  queue->waiting++;
  int error = wait_at(queue, clock, limit, false);
  // The thread that wakes it has counted it, and may have freed the queue since.
  if (error != 0) queue->waiting--;
  return error;
}

static int wake_in(Queue *queue, int count) {
  if (queue->waiting > 0) queue->waiting -= wake_at(queue, count);
  return 0;
}

/** This struct ends before the field with the kind of the mutex, which glibc's `pthread_mutex_init` and its static initializers set. */
typedef struct { Queue queue; int depth; Thread *owner; } Mutex;
_Static_assert(sizeof(Mutex) <= offsetof(pthread_mutex_t, __data.__kind), "a mutex keeps its kind");
#define KIND(mutex) (((pthread_mutex_t *)(mutex))->__data.__kind & 3)

int sim_pthread_mutex_trylock(Mutex *mutex) {
  if (mutex->depth > 0 && (mutex->owner != space->thread || KIND(mutex) != PTHREAD_MUTEX_RECURSIVE)) return EBUSY;
  mutex->owner = space->thread, mutex->depth++;
  return 0;
}

int sim_pthread_mutex_clocklock(Mutex *mutex, clockid_t clock, const struct timespec *limit) {
  while (sim_pthread_mutex_trylock(mutex) != 0) {
    if (mutex->owner == space->thread && KIND(mutex) == PTHREAD_MUTEX_ERRORCHECK) return EDEADLK;
    if (wait_in(&mutex->queue, clock, limit) != 0) return ETIMEDOUT;
  }
  return 0;
}

int sim_pthread_mutex_timedlock(Mutex *mutex, const struct timespec *limit) { return sim_pthread_mutex_clocklock(mutex, CLOCK_REALTIME, limit); }
int sim_pthread_mutex_lock(Mutex *mutex) { return sim_pthread_mutex_timedlock(mutex, NULL); }
int sim_pthread_mutex_unlock(Mutex *mutex) { return mutex->depth == 0 ? EPERM : --mutex->depth > 0 ? 0 : wake_in(&mutex->queue, 1); }
int sim_uv_mutex_init(pthread_mutex_t *mutex) { return pthread_mutex_init(mutex, NULL); }

typedef struct { Queue queue; clockid_t clock; } Condition;

int sim_pthread_cond_init(Condition *condition, const pthread_condattr_t *attributes) {
  *condition = (Condition){0};
  return attributes == NULL ? 0 : pthread_condattr_getclock(attributes, &condition->clock);
}

int sim_uv_cond_init(Condition *condition) { return sim_pthread_cond_init(condition, NULL); }

int sim_pthread_cond_clockwait(Condition *condition, Mutex *mutex, clockid_t clock, const struct timespec *limit) {
  sim_pthread_mutex_unlock(mutex);
  int error = wait_in(&condition->queue, clock, limit);
  sim_pthread_mutex_lock(mutex);
  return error;
}

int sim_pthread_cond_timedwait(Condition *condition, Mutex *mutex, const struct timespec *limit) {
  return sim_pthread_cond_clockwait(condition, mutex, condition->clock, limit);
}

int sim_pthread_cond_wait(Condition *condition, Mutex *mutex) { return sim_pthread_cond_timedwait(condition, mutex, NULL); }
int sim_pthread_cond_signal(Condition *condition) { return wake_in(&condition->queue, 1); }
int sim_pthread_cond_broadcast(Condition *condition) { return wake_in(&condition->queue, INT_MAX); }

/** For a read-write lock the count is -1 while a writer holds it. For a semaphore it is the value. */
typedef struct { Queue queue; int count; } Counter;

int sim_pthread_rwlock_init(Counter *lock) { return *lock = (Counter){0}, 0; }
int sim_pthread_rwlock_tryrdlock(Counter *lock) { return lock->count < 0 ? EBUSY : (lock->count++, 0); }
int sim_pthread_rwlock_trywrlock(Counter *lock) { return lock->count != 0 ? EBUSY : (lock->count--, 0); }
int sim_pthread_rwlock_rdlock(Counter *lock) { while (sim_pthread_rwlock_tryrdlock(lock) != 0) wait_in(&lock->queue, 0, NULL); return 0; }
int sim_pthread_rwlock_wrlock(Counter *lock) { while (sim_pthread_rwlock_trywrlock(lock) != 0) wait_in(&lock->queue, 0, NULL); return 0; }
int sim_pthread_rwlock_unlock(Counter *lock) { return lock->count += lock->count < 0 ? 1 : -1, wake_in(&lock->queue, INT_MAX); }

int sim_sem_init(Counter *semaphore, int is_shared, unsigned value) { return *semaphore = (Counter){.count = value}, 0; }
int sim_sem_trywait(Counter *semaphore) { return semaphore->count == 0 ? fail(EAGAIN) : (semaphore->count--, 0); }
int sim_sem_post(Counter *semaphore) { return semaphore->count++, wake_in(&semaphore->queue, 1); }

int sim_sem_timedwait(Counter *semaphore, const struct timespec *limit) {
  while (semaphore->count == 0)
    if (wait_in(&semaphore->queue, CLOCK_REALTIME, limit) != 0) return fail(ETIMEDOUT);
  return sim_sem_trywait(semaphore);
}

int sim_sem_wait(Counter *semaphore) { return sim_sem_timedwait(semaphore, NULL); }

enum { NOT_BEGUN, BEGUN, AWAITED, DONE };

int sim_pthread_once(int *state, void (*call)(void)) {
  while (*state == BEGUN || *state == AWAITED) *state = AWAITED, wait_at(state, 0, NULL, false);
  if (*state == DONE) return 0;
  *state = BEGUN;
  call();
  if (*state == AWAITED) wake_at(state, INT_MAX);
  *state = DONE;
  return 0;
}
