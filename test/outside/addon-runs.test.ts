/** The behaviour of addons in a run: work on the pool, threads, files, and the end of their process. */

import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { check, defineProcesses, program } from '../../runtime-node/processes/index.js';
import type { Fault } from '../../sim/scenario/fault.js';
import { runWith, valuesOf } from '../runtime-node/tester/programs/support.js';
import { addonProgram, outcomeOf, saidBy, writeAddon, type AddonProject } from './addons.js';

const kill = (atMs: number): Fault => ({
  type: 'Signal',
  target: { node: 1 },
  atMs,
  untilMs: atMs + 10,
  signal: 'SIGKILL',
});
const killAtChange = (nth: number, untilMs: number): Fault => ({
  type: 'KillAtFileChange',
  target: { node: 1 },
  atMs: 50,
  untilMs,
  nth,
});

/** `run(callback)` gives the callback the number of the work. */
const WORK = `static long count; static __thread long on_thread;
  void work(any env, long *job) { job[2] = ++on_thread > 0 ? job[2] : -1; }
  void done(any env, int status, long *job) {
    any callback, self, value;
    napi_get_reference_value(env, job[0], &callback), napi_get_global(env, &self), napi_create_int64(env, job[2], &value);
    napi_make_callback(env, NULL, self, callback, 1L, &value, NULL);
    napi_delete_reference(env, job[0]), napi_delete_async_work(env, job[1]), free(job);
  }
  long run() {
    long *job = malloc(24); any name;
    job[2] = count++, napi_create_reference(env, argument, 1, job), napi_create_string_utf8(env, "", 0L, &name);
    napi_create_async_work(env, NULL, name, work, done, job, job + 1), napi_queue_async_work(env, job[1]);
    return on_thread;
  }`;

describe('asynchronous work', () => {
  const main = `for (let i = 0; i < 8; i++) run((n) => say(n, Date.now()));`;

  it('completes in an order and at times that follow the seed', async () => {
    const a = await addonProgram({ code: WORK, main });
    const order = (values: readonly unknown[]): string => values.map((value) => String(value)[0]).join('');

    const [first, again, other] = [await runWith({ a }), await runWith({ a }), await runWith({ a }, [], 2)];

    expect([...order(first.values)].sort().join('')).toBe('01234567');
    expect([again.hash, again.values]).toEqual([first.hash, first.values]);
    expect(order(other.values)).not.toBe(order(first.values));
  });

  it('keeps the stores of AsyncLocalStorage, and reports what its callback throws', async () => {
    const { values, failure } = await outcomeOf({
      code: WORK,
      main: `const store = new (require('async_hooks').AsyncLocalStorage)();
        store.run('kept', () => run(() => { say(store.getStore()); throw new Error('late'); }));`,
    });

    expect(values).toEqual(['kept']);
    expect(failure?.detail).toMatch(/uncaught exception: Error: late/);
  });

  it('repeats under `check`, with faults', async () => {
    const a = await addonProgram({ code: WORK, main: `setInterval(() => run((n) => say(n)), 500);` });

    await expect(
      check(
        defineProcesses({ name: 'work', processes: { a }, watch: () => ({ logLine: () => undefined }) }),
        { seeds: 4 },
      ),
    ).resolves.toBeUndefined();
  });
});

describe('as under Node', () => {
  const PROJECTS: Record<string, AddonProject> = {
    'threads share locks and conditions, and have their own variables': {
      code: `static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; static pthread_cond_t turn; static pthread_key_t key;
        static long next, sum; static __thread long own = 100; static __thread long fixed __attribute__((tls_model("initial-exec"))) = 1;
        void gone(any value) { __sync_fetch_and_add(&sum, 1000); }
        any count(any index) {
          own += (long)index, fixed += (long)index, pthread_setspecific(key, text), usleep(1000 * (4 - (long)index));
          pthread_mutex_lock(&lock);
          while (next != (long)index) pthread_cond_wait(&turn, &lock);
          next++, __sync_fetch_and_add(&sum, own + fixed), pthread_cond_broadcast(&turn), pthread_mutex_unlock(&lock);
        }
        long run() {
          pthread_t threads[4]; struct timespec limit;
          pthread_key_create(&key, gone);
          for (long i = 0; i < 4; i++) pthread_create(threads + i, NULL, count, (any)i);
          for (long i = 0; i < 4; i++) pthread_join(threads[i], NULL);
          clock_gettime(CLOCK_REALTIME, &limit), pthread_mutex_lock(&lock);
          return 1000 * (sum + own) + pthread_cond_timedwait(&turn, &lock, &limit);
        }`,
    },
    'a thread calls a thread-safe function with a short queue': {
      code: `static any safe;
        void to_js(any env, any callback, any context, long item) { any self, value; napi_get_global(env, &self), napi_create_int64(env, item, &value), napi_call_function(env, self, callback, 1L, &value, NULL); }
        any produce(any unused) { for (long i = 0; i < 5; i++) napi_call_threadsafe_function(safe, i, 1); usleep(20000), napi_call_threadsafe_function(safe, 9L, 1), napi_release_threadsafe_function(safe, 0); }
        long run() {
          any name; pthread_t thread;
          napi_create_string_utf8(env, "", 0L, &name), napi_create_threadsafe_function(env, argument, NULL, name, 2L, 1L, NULL, NULL, NULL, to_js, &safe);
          return pthread_create(&thread, NULL, produce, NULL);
        }`,
      main: `run(say); process.on('exit', () => say('end'));`,
    },
    'libuv runs work, and wakes the loop': {
      code: `static char request[256], waker[256]; static long steps; any uv_default_loop();
        void closed() { steps += 100; } void woken() { steps += 10, uv_close(waker, closed); } void work() { uv_async_send(waker); } void done() { steps += 1; }
        long run() { if (number) uv_async_init(uv_default_loop(), waker, woken), uv_queue_work(uv_default_loop(), request, work, done); return steps; }`,
      main: `run(1); process.on('exit', () => say(run(0)));`,
    },
    'streams, folders and mappings show the same bytes as fs': {
      code: `long run() {
          char *line = NULL; size_t size; struct stat facts; long names = 0;
          mkdir("d", 0700); FILE *file = fopen("d/a", "w+"); fprintf(file, "one\\ntwo %d\\n", 2), fflush(file);
          char *map = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fileno(file), 0);
          map[0] = 'O', pwrite(fileno(file), "T", 1, 4), map[1] = map[4], ftruncate(fileno(file), 100000), ftruncate(fileno(file), 9);
          rewind(file), getline(&line, &size, file), fseek(file, 0, SEEK_END), fputs(line, file), fclose(file), munmap(map, 4096);
          rename("d/a", "d/b"), stat("d/b", &facts);
          for (DIR *folder = opendir("d"); readdir(folder);) names++;
          return 1000 * facts.st_size + 100 * names + (rmdir("d"), errno);
        }`,
      main: `say(run(), JSON.stringify(require('fs').readFileSync('d/b', 'utf8')));`,
    },
    'process.dlopen loads an addon with packed relocations and an indirect function': {
      code: `static long seven() { return 7; } static any choose() { return seven; } static long chosen() __attribute__((ifunc("choose")));
        static char *words[] = {"a", "bb", "ccc"}; long run() { return chosen() * strlen(words[number]); }`,
      flags: ['-Wl,-z,pack-relative-relocs'],
      index: `process.dlopen(module, __dirname + '/fast.node');`,
      main: 'say(run(2))',
    },
  };

  it.each(Object.entries(PROJECTS))('%s', async (_, project) => {
    const cwd = writeAddon(project);

    const simulated = await valuesOf({ a: await program(join(cwd, 'main.cjs')) });

    const real = execFileSync(process.execPath, ['main.cjs'], { cwd, encoding: 'utf8' });
    expect(simulated).toEqual(real.trim().split('\n'));
  });
});

describe('a child that ends inside a call of its addon', () => {
  const code = `long run() {
    any self, result;
    if (number) return write(open("a", O_CREAT | O_WRONLY, 0644), "1", 1) + text[0];
    return napi_get_global(env, &self), napi_call_function(env, self, argument, 0L, NULL, &result) + text[0];
  }`;
  const inChild = (text: string): string => `if (process.send) setTimeout(() => { ${text} }, 100);
    else require('child_process').fork(__filename).on('exit', (code, signal) => say(signal ?? code));`;

  it.each([
    ['process.exit(3)', '3'],
    [`process.kill(process.pid, 'SIGKILL')`, 'SIGKILL'],
  ])('by %s leaves the simulator alive', async (end, told) => {
    expect(await saidBy({ code, main: inChild(`run(() => ${end})`) })).toEqual([told]);
  });

  it('by a kill of its host leaves the simulator alive', async () => {
    const fault = killAtChange(1, 500);

    expect(await saidBy({ code, main: inChild('run(1)') }, fault)).toEqual(['0']);
  });
});

it('an addon sees the limits of its simulated process', async () => {
  const code = `#include <sys/resource.h>
    long run() { struct rlimit64 limit; return number < 0 ? getdtablesize() : getrlimit64(number, &limit) ? -errno : limit.rlim_cur; }`;

  expect(await saidBy({ code, main: 'say(...[-1, 7, 3, 1, 99].map(run))' })).toEqual([
    '65536 65536 8388608 -1 -22',
  ]);
});

describe('each process', () => {
  it('has its own static variables, also those of libraries and of glibc', async () => {
    const a = await addonProgram({
      library: 'long next() { static long count; return ++count; }',
      code: 'long run() { static long count; return 1000 * ++count + 100 * next() + rand() % 100; }',
      main: 'say(run(), run()); setInterval(() => {}, 1000);',
    });

    expect(await valuesOf({ a, b: a }, [kill(500)])).toEqual(Array(3).fill('1183 2286'));
  });

  it('ends in the middle of a native call when it is killed at a file change', async () => {
    const said = await saidBy(
      {
        code: `long run() { int file = open("a", O_CREAT | O_WRONLY, 0600); write(file, "1", 1); write(file, "2", 1); abort(); }`,
        main: `const fs = require('fs'); if (fs.existsSync('a')) say(fs.readFileSync('a')); else setTimeout(run, 100);`,
      },
      killAtChange(2, 250),
    );

    expect(said).toEqual(['1']);
  });

  it('gives back its memory, mappings, threads and descriptors', async () => {
    const a = await addonProgram({
      code: `any idle(any unused) { pause: sleep(1000); goto pause; }
        long run() {
          pthread_t thread;
          pthread_create(&thread, NULL, idle, NULL), fopen("a", "w");
          mmap(NULL, 1 << 30, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), mmap(NULL, 1, PROT_READ, MAP_SHARED, open("a", O_RDONLY), 0);
          return malloc(1 << 28) != NULL;
        }`,
      main: 'say(run()); setInterval(() => {}, 1000);',
    });
    const kills = Array.from({ length: 100 }, (_, i) => kill(100 * (i + 1)));
    const usage = (): [number, number] => [
      Number(/VmSize:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]) / 1_024,
      readdirSync('/proc/self/fd').length,
    ];
    await valuesOf({ a }, kills.slice(0, 5));
    const [megabytes, descriptors] = usage();

    expect(await valuesOf({ a }, kills)).toEqual(Array(101).fill('1'));

    // The least of these leaks, the stack of the thread, would take 800 MB.
    expect(usage()[0] - megabytes).toBeLessThan(600);
    expect(usage()[1] - descriptors).toBeLessThan(20);
  });
});
