/*
 * The background threads of Valkey, which free memory and sync files. Each waits for its jobs at a condition variable. Here a thread runs
 * only while the main thread waits, and until it waits at a condition again.
 */

#include "lockstep.h"
#include <pthread.h>
#include <semaphore.h>

#define MAX_THREADS 16

bool allows_threads;
static struct thread {
  sem_t turn;
  /* NULL while it can run. */
  const void *waits_for;
  void *(*work)(void *), *argument;
} threads[MAX_THREADS], *running;
static int thread_count;
static sem_t main_turn;

static void await(sem_t *turn) {
  while (REAL(sem_wait)(turn) != 0) continue;
}

void run_threads(void) {
  if (running) return;
  for (struct thread *thread = threads; thread < threads + thread_count; thread++) {
    if (thread->waits_for) continue;
    running = thread;
    REAL(sem_post)(&thread->turn);
    await(&main_turn);
    running = NULL;
  }
}

void forget_threads(void) { thread_count = 0; }

static void *start(void *given) {
  struct thread *thread = given;
  await(&thread->turn);
  void *result = thread->work(thread->argument);
  thread->waits_for = thread;
  REAL(sem_post)(&main_turn);
  return result;
}

int pthread_create(pthread_t *id, const pthread_attr_t *options, void *(*work)(void *), void *argument) {
  if (!scheduled) return REAL(pthread_create)(id, options, work, argument);
  if (!allows_threads || thread_count == MAX_THREADS) return refuse("start", "a thread"), EPERM;
  if (thread_count == 0) sem_init(&main_turn, 0, 0);
  struct thread *thread = &threads[thread_count++];
  *thread = (struct thread){.work = work, .argument = argument};
  sem_init(&thread->turn, 0, 0);
  return REAL(pthread_create)(id, options, start, thread);
}

/* A caller must expect to wake without a signal. So the main thread only lets the others run. */
int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) {
  struct thread *thread = running;
  pthread_mutex_unlock(mutex);
  if (thread) thread->waits_for = condition, REAL(sem_post)(&main_turn), await(&thread->turn);
  else run_threads();
  return pthread_mutex_lock(mutex);
}

int pthread_cond_broadcast(pthread_cond_t *condition) {
  for (int i = 0; i < thread_count; i++)
    if (threads[i].waits_for == condition) threads[i].waits_for = NULL;
  return 0;
}

int pthread_cond_signal(pthread_cond_t *condition) { return pthread_cond_broadcast(condition); }
