/** An addon reaches nothing real. Every path and port here belongs to the test. */

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { program } from '../../runtime-node/processes/index.js';
import { writeProject } from '../runtime-node/tester/programs/projects.js';
import { runWith, valuesOf } from '../runtime-node/tester/programs/support.js';
import { addonProgram, compile, outcomeOf, saidBy, writeAddon, type AddonProject } from './addons.js';

const IS_X64 = process.arch === 'x64';
const CPP = ['-l:libstdc++.so.6'];

/** The ways in which an addon can come to run `long deed()`. */
const PLACES: Record<string, (deed: string) => AddonProject> = {
  'a call': (deed) => ({ code: `${deed} long run() { return deed(); }` }),
  'a constructor': (deed) => ({
    code: `${deed} static long result; __attribute__((constructor)) void first() { result = deed(); } long run() { return result; }`,
  }),
  'the constructor of a library': (deed) => ({
    library: `${deed} long result; __attribute__((constructor)) void first() { result = deed(); }`,
    code: 'extern long result; long run() { return result; }',
  }),
  'a thread': (deed) => ({
    code: `${deed} long run() { pthread_t thread; any result; pthread_create(&thread, NULL, (any)deed, NULL); pthread_join(thread, &result); return (long)result; }`,
  }),
  'the pool': (deed) => ({
    code: `${deed} static long result = -7; void work() { result = deed(); }
      long run() { any job; if (number) napi_create_async_work(env, NULL, argument, work, NULL, NULL, &job), napi_queue_async_work(env, job); return result; }`,
    main: 'run(1); setTimeout(() => say(run(0)), 100);',
  }),
};

describe.each(Object.entries(PLACES))('in %s', (_, place) => {
  it('a socket is refused, and no server hears of it', async () => {
    const ports: unknown[] = [];
    const server = createServer((socket) => (ports.push(socket.remotePort), socket.end()));
    onTestFinished(() => void server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;

    const { failure } = await outcomeOf(
      place(`long deed() {
        struct sockaddr_in to = {AF_INET, htons(${port}), {htonl(INADDR_LOOPBACK)}};
        return connect(socket(AF_INET, SOCK_STREAM, 0), (any)&to, sizeof to);
      }`),
    );
    const own = connect(port, '127.0.0.1').resume();
    await once(own, 'close');

    expect(failure?.property).toBe('every call is simulated');
    expect(failure?.detail).toMatch(
      /the use of socket by the native addon fast.node of fast is not simulated.*replace: \{ 'fast'/,
    );
    expect(ports).toHaveLength(1);
  });

  it('files are those of the simulated disk', async () => {
    const real = writeProject({ secret: 'real' });

    const said = await saidBy(
      place(`long deed() {
        int error = fopen("${real}/secret", "r") ? 0 : errno;
        unlink("${real}/secret"), syscall(SYS_openat, AT_FDCWD, "${real}/new", O_CREAT | O_WRONLY, 0600);
        return error;
      }`),
    );

    expect(said).toEqual(['2']);
    expect([readFileSync(join(real, 'secret'), 'utf8'), existsSync(join(real, 'new'))]).toEqual([
      'real',
      false,
    ]);
  });
});

describe('the run ends with the name of', () => {
  const refusals = [
    ['syscall(SYS_socket)', 'syscall(SYS_socket, AF_INET, SOCK_STREAM, 0)'],
    [`syscall(${IS_X64 ? 102 : 174})`, 'syscall(SYS_getuid)'],
    ['socket', '((long (*)())dlsym(dlopen("libc.so.6", RTLD_NOW), "socket"))(AF_INET, SOCK_STREAM, 0)'],
    ['dlopen of libz.so.1', '(long)dlopen("libz.so.1", RTLD_NOW)'],
    ['uv_timer_init', 'uv_timer_init(NULL, text)'],
    ['pipe', 'pipe((int *)text)'],
    [
      'mmap for code that it makes while it runs',
      '(long)mmap(0, 1, PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)',
    ],
    [
      'a wait on the main thread that none of its threads can end',
      '(pthread_mutex_lock(&lock), pthread_mutex_lock(&lock))',
    ],
    ...(IS_X64
      ? [
          [
            'the instruction syscall',
            '({ long id; asm volatile("syscall" : "=a"(id) : "a"(SYS_getpid) : "rcx", "r11"); id; })',
          ],
          ['the instruction rdtsc', '__builtin_ia32_rdtsc()'],
        ]
      : [
          ['the instruction svc', '({ asm volatile("mov x8, 172; svc 0" : : : "x0", "x8"); 0; })'],
          [
            'the instruction mrs cntvct_el0',
            '({ long now; asm volatile("mrs %0, cntvct_el0" : "=r"(now)); now; })',
          ],
        ]),
  ];

  it('each call or instruction that is not simulated, but only if it is reached', async () => {
    const cases = refusals.map(([, code], i) => `case ${i}: return *(char *)(long)${code};`);
    const a = await addonProgram({
      code: `static pthread_mutex_t lock; long run() { switch (number) { ${cases.join('\n')} } return 5; }`,
      main: 'try { say(run(Number(process.argv[2]))); } catch { say("caught"); }',
    });

    for (const [i, [name]] of refusals.entries()) {
      const { failure, values } = await runWith({ a: a.with({ argv: [`${i}`] }) });
      expect(failure?.detail).toContain(`the use of ${name} by the native addon fast.node`);
      expect(values).toEqual([]);
    }
    expect(await valuesOf({ a: a.with({ argv: ['-1'] }) })).toEqual(['5']);
  });

  it.each([
    [
      'a crash',
      'long run() { return *(long *)number; }',
      /fast.node of fast crashes with SIGSEGV at fast.node\+0x/,
    ],
    ['an abort', 'long run() { abort(); }', /fast.node of fast crashes with SIGABRT/],
    ['a loop over the clock', 'long run() { for (;;) time(NULL); }', /an endless loop/],
    [
      'a real variable',
      'long run() { return timezone; }',
      /it uses the variable _*timezone, which is not simulated/,
    ],
    ['the runtime of Go', 'long _cgo_topofstack; long run() { return 0; }', /it has the runtime of Go/],
  ])('%s', async (_, code, detail) => {
    expect((await outcomeOf({ code, options: { maxSteps: 10_000 } })).failure?.detail).toMatch(detail);
  });

  it('a library that is missing', async () => {
    const other = writeProject({});
    compile(join(other, 'libgone.so'), 'long gone() { return 1; }');

    const { failure } = await outcomeOf({
      code: 'long run() { return gone(); }',
      flags: [`-L${other}`, '-lgone'],
    });

    expect(failure?.detail).toMatch(/fast.node of fast is not simulated.*its library libgone.so is missing/);
  });
});

describe('an addon', () => {
  it('reads the simulated clocks and the seed, also through the C++ library', async () => {
    const a = await addonProgram({
      flags: CPP,
      code: `long now() asm("_ZNSt6chrono3_V212system_clock3nowEv"); unsigned chance(any) asm("_ZNSt13random_device9_M_getvalEv");
        long run() {
          struct timespec a, b; unsigned bytes;
          clock_gettime(CLOCK_REALTIME, &a), syscall(SYS_clock_gettime, CLOCK_REALTIME, &b), getrandom(&bytes, 4, 0);
          return (long[]){time(NULL), a.tv_sec, b.tv_sec, now() / 1000000000, getauxval(AT_SYSINFO_EHDR), bytes, chance(text)}[number];
        }`,
      main: `say([0, 1, 2, 3].map((n) => run(n) - Math.floor(Date.now() / 1000)), run(4)); say(run(5)); say(run(6));`,
    });

    const [first, again, other] = [
      await valuesOf({ a }),
      await valuesOf({ a }),
      await valuesOf({ a }, [], 2),
    ];

    expect(first[0]).toBe('0,0,0,0 0');
    expect(again).toEqual(first);
    expect(other.filter((value) => first.includes(value))).toEqual(['0,0,0,0 0']);
  });

  it('opens the streams of the C++ library on the simulated disk', async () => {
    const code = `void open_file(any, char *, int, int) asm("_ZNSt12__basic_fileIcE4openEPKcSt13_Ios_Openmodei");
      long put(any, char *, long) asm("_ZNSt12__basic_fileIcE6xsputnEPKcl");
      long run() { any file[4] = {0}; open_file(file, "/tmp/of-an-addon", 16, 0664); return put(file, "abc", 3); }`;
    const main = `run(); say(require('fs').readFileSync('/tmp/of-an-addon'));`;

    expect(await saidBy({ code, main, flags: CPP })).toEqual(['abc']);
  });

  it('sees the environment of its process, and not the real one', async () => {
    vi.stubEnv('OF_THE_TEST', 'real');
    onTestFinished(() => void vi.unstubAllEnvs());
    const code = `long run() { return number ? atoi(getenv("OWN")) : (long)getenv("OF_THE_TEST"); }`;

    expect(await saidBy({ code, main: 'say(run(0), run(1))', options: { env: { OWN: '7' } } })).toEqual([
      '0 7',
    ]);
  });

  it('gets a warning for such an instruction in code without unwind tables', async () => {
    const { warnings } = await outcomeOf({
      code: `asm(".text; bare: ${IS_X64 ? 'rdtsc' : 'mrs x0, cntvct_el0'}; ret"); long run() { return 0; }`,
    });

    expect(warnings?.join()).toMatch(/fast.node may use the instruction .* without unwind tables/);
  });

  it('leaves the traps of WebAssembly to Node', async () => {
    const bytes = '0061736d01000000010401600000030201000503010000070501016600000a0a01080041002802001a0b';
    const main = `run(); try { new WebAssembly.Instance(new WebAssembly.Module(Buffer.from('${bytes}', 'hex'))).exports.f(); } catch (error) { say(error.message); }`;

    expect(await saidBy({ code: 'long run() { return 0; }', main })).toEqual(['memory access out of bounds']);
  });
});

describe('a package with a fallback', () => {
  const project = {
    code: 'long run() { return 1; }',
    index: `try { module.exports = require('./fast.node'); } catch { module.exports = () => 'slow'; }`,
  };

  it('runs without its addon, unless the addon is preloaded', async () => {
    const folder = writeAddon(project);
    const a = await program(join(folder, 'main.cjs'));
    const preloading = await program(join(folder, 'main.cjs'), {
      preload: [join(folder, 'node_modules/fast/fast.node')],
    });

    const { values, warnings } = await runWith({ a });

    expect([values, warnings]).toEqual([['slow'], ['fast runs without the native addon fast.node of fast.']]);
    expect(await valuesOf({ preloading })).toEqual(['1']);
  });

  it('needs no compiler, and any other is told to install one', () => {
    const entry = (name: string): string =>
      JSON.stringify(new URL(`../../dist/${name}/index.js`, import.meta.url));
    const files = [project, { code: project.code }].map((each) => join(writeAddon(each), 'main.cjs'));
    const script = `const { defineProcesses, program } = await import(${entry('runtime-node/processes')}), { runSystem } = await import(${entry('sim')});
      for (const file of ${JSON.stringify(files)}) {
        const system = defineProcesses({ name: 'test', processes: { a: await program(file) } });
        console.log(runSystem(system, system.profiles.find(({ name }) => name === 'calm').storm(1)).failure?.detail ?? 'valid');
      }`;
    const env = { ...process.env, CC: 'no-such-compiler', XDG_CACHE_HOME: writeProject({}) };

    const output = execFileSync(process.execPath, [join(writeProject({ 'run.mjs': script }), 'run.mjs')], {
      env,
      encoding: 'utf8',
    });

    expect(output).toMatch(/^valid\n.*fast.node of fast.*there is no no-such-compiler\nInstall a C compiler/);
  });
});
