/** An addon's calls about time, randomness, its process and its threads. */

import { constants } from 'node:os';
import { TOTAL_BYTES, USER_ID } from '../../node/builtins/machine.js';
import { fromLocal, zone } from '../../node/builtins/time-zone.js';
import { randomBytes } from '../../node/crypto/random.js';
import { cText, readWord, WORD, writeBytes, writeWords } from '../native.js';
import { each, failure, handler, type Handlers, type Space } from '../space.js';
import { threadsOf } from '../threads.js';
import { warnOfLockWait } from './files.js';

const US = 1_000_000;
/** Linux's clock ids: CLOCK_REALTIME with its coarse, alarm and TAI forms; and the two clocks of processor time. */
const [WALL_CLOCKS, CPU_CLOCKS] = [
  [0, 5, 8, 11],
  [2, 3],
];
const MONOTONIC = 1;
const TIMER_ABSTIME = 1;
const [PR_SET_NAME, PR_GET_NAME, PR_SET_THP_DISABLE, PR_GET_THP_DISABLE, PR_SET_VMA] = [
  15, 16, 41, 42, 0x53564d41,
];
const RUSAGE_BYTES = 144;
const UTSNAME_FIELD_BYTES = 65;
const SIGACTION_BYTES = 152;

/** The offset of a clock from the monotonic one. */
function offsetUs({ process }: Space, clock: number): number {
  const { wall, monotonic } = process.kernel.now;
  return (
    1_000 *
    (WALL_CLOCKS.includes(clock) ? wall - monotonic : CPU_CLOCKS.includes(clock) ? -process.startedAt : 0)
  );
}

function readUs(space: Space, clock: number): number {
  space.process.step();
  return space.process.clock.readUs() + offsetUs(space, clock);
}

const spanUs = (seconds: number, nanoseconds: number): number =>
  seconds * US + Math.ceil(nanoseconds / 1_000);
const spanAt = (address: number): number => spanUs(readWord(address), readWord(address + WORD));

function sleep(space: Space, us: number): number {
  warnOfLockWait(space);
  return threadsOf(space).sleep(us);
}

const CLOCKS: Handlers = {
  clock_gettime: handler('iw', (space, clock, out) => {
    const us = readUs(space, clock);
    writeWords(out, Math.floor(us / US), (us % US) * 1_000);
  }),
  clock_getres: handler('_w', (_, out) => writeWords(out, 0, 1_000)),
  gettimeofday: handler('w', (space, out) => {
    const us = readUs(space, 0);
    writeWords(out, Math.floor(us / US), us % US);
  }),
  time: handler('w', (space, out) => {
    const seconds = Math.floor(readUs(space, 0) / US);
    writeWords(out, seconds);
    return seconds;
  }),
  clock: (space) => readUs(space, 2),
  uv_hrtime: (space) => 1_000 * readUs(space, MONOTONIC),
  uv_now: ({ process }) => process.clock.loopMs,
  'zone offset': handler('w', (_, seconds) => zone().offsetMs(1_000 * seconds) / 1_000),
  'from local': handler('w', (_, seconds) => fromLocal(1_000 * seconds) / 1_000),
};

const THREADS: Handlers = {
  'start thread': handler('wwi', (space, address, argument, isDetached) =>
    threadsOf(space).start(address, argument, isDetached === 1),
  ),
  pthread_detach: handler('w', (space, thread) => threadsOf(space).detach(thread)),
  wait: handler('wiwwii', (space, address, hasLimit, seconds, nanoseconds, clock, isRelative) => {
    if (hasLimit === 0) return threadsOf(space).wait(address, Infinity);
    const startUs = isRelative === 1 ? readUs(space, MONOTONIC) : -offsetUs(space, clock);
    return threadsOf(space).wait(address, startUs + spanUs(seconds, nanoseconds));
  }),
  wake: handler('wi', (space, address, count) => threadsOf(space).wake(address, count >>> 0)),
  sched_yield: (space) => threadsOf(space).yield(),
  sleep: handler('i', (space, seconds) => sleep(space, (seconds >>> 0) * US)),
  usleep: handler('i', (space, us) => sleep(space, us >>> 0)),
  uv_sleep: handler('i', (space, ms) => sleep(space, (ms >>> 0) * 1_000)),
  nanosleep: handler('w', (space, span) => sleep(space, spanAt(span))),
  clock_nanosleep: handler('iiw', (space, clock, flags, span) =>
    sleep(space, Math.max(0, spanAt(span) - (flags & TIMER_ABSTIME ? readUs(space, clock) : 0))),
  ),
  gettid: (space) => space.process.mainThread.pid + threadsOf(space).number,
  pthread_getname_np: handler('_w', (_, out) => writeBytes(out, cText('node'))),
  // These calls have no effect that a run could observe.
  ...each(
    `pthread_setname_np pthread_setattr_default_np pthread_setschedparam pthread_setaffinity_np sched_setaffinity pthread_atfork __register_atfork
    pthread_sigmask sigprocmask signal sched_getcpu`,
    () => 0,
  ),
  sigaction: handler('__w', (_, old) => (old === 0 ? 0 : writeBytes(old, new Uint8Array(SIGACTION_BYTES)))),
  prctl: handler('iw', (space, option, out) => {
    if (option === PR_GET_NAME) return writeBytes(out, cText('node'));
    const isHarmless = [PR_SET_NAME, PR_SET_THP_DISABLE, PR_GET_THP_DISABLE, PR_SET_VMA].includes(option);
    return isHarmless ? 0 : space.refuse(`prctl(${option})`);
  }),
};

const CHANCE: Handlers = {
  getrandom: handler('ww', (_, out, size) => (writeBytes(out, randomBytes(size)), size)),
  ...each(
    'getentropy arc4random_buf',
    handler('ww', (_, out, size) => writeBytes(out, randomBytes(size))),
  ),
  // The second symbol is `std::random_device`, which would use the processor's random generator.
  ...each('arc4random _ZNSt13random_device9_M_getvalEv', ({ process }) =>
    Math.floor(process.random() * 2 ** 32),
  ),
  arc4random_uniform: handler('i', ({ process }, limit) => Math.floor(process.random() * (limit >>> 0))),
};

export const environmentOf = ({ process }: Space): NodeJS.ProcessEnv =>
  (process.emitter as unknown as NodeJS.Process).env;
/** The addresses of the strings that `getenv` has returned, by their text. */
const givenTexts = (): Map<string, number> => new Map();

/** The addon has ended its process with a signal. */
export function crash({ process, settings }: Space, signal: string, place = ''): void {
  if (!process.limits.mayThrow)
    process.fail('no program throws', `${settings.name} crashes with ${signal}${place}`);
  process.mainThread.stopBySignal(signal);
  process.stopBySignal(signal);
  process.step();
}

const PROCESS: Handlers = {
  ...each(
    'getenv secure_getenv',
    handler('s', (space, name) => {
      const text: unknown = environmentOf(space)[name];
      if (typeof text !== 'string') return 0;
      const given = space.local(givenTexts);
      if (!given.has(text)) given.set(text, space.keep(cText(text)));
      return given.get(text);
    }),
  ),
  setenv: handler('ssi', (space, name, value, overwrites) => {
    if (overwrites !== 0 || environmentOf(space)[name] === undefined) environmentOf(space)[name] = value;
  }),
  unsetenv: handler('s', (space, name) => void Reflect.deleteProperty(environmentOf(space), name)),
  getpid: ({ process }) => process.mainThread.pid,
  getppid: () => 1,
  ...each('getuid geteuid getgid getegid', () => USER_ID),
  'memory bytes': () => TOTAL_BYTES,
  ...each('get_nprocs get_nprocs_conf', () => 1),
  getrusage: handler('_w', (_, out) => writeBytes(out, new Uint8Array(RUSAGE_BYTES))),
  gethostname: handler('ww', ({ process }, out, size) => {
    const name = cText(process.kernel.name);
    return name.length > size ? failure('ENAMETOOLONG') : writeBytes(out, name);
  }),
  uname: handler('w', ({ process }, out) =>
    ['Linux', process.kernel.name, '6.0.0', '#1', 'x86_64', ''].forEach((text, i) =>
      writeBytes(out + i * UTSNAME_FIELD_BYTES, cText(text.slice(0, UTSNAME_FIELD_BYTES - 1))),
    ),
  ),
  // A host has no user database, so these look-ups find nothing.
  ...each(
    'getpwuid_r getpwnam_r getgrgid_r',
    handler('____w', (_, out) => writeWords(out, 0)),
  ),
  ...each('getpwuid getpwnam tzset bindtextdomain bind_textdomain_codeset textdomain', () => 0),
  // An addon's exit handlers never run.
  ...each('__cxa_atexit atexit __cxa_finalize', () => 0),
  ...each(
    'exit _exit _Exit',
    handler('i', ({ process }, code) => {
      for (const ended of [process.mainThread, process]) ended.stopWithCode(code & 0xff);
      process.step();
    }),
  ),
  ...each('abort __stack_chk_fail', (space) => crash(space, 'SIGABRT')),
  __assert_fail: handler('ssi', (space, claim, file, line) =>
    crash(space, 'SIGABRT', `: ${claim} is false at ${file}:${line}`),
  ),
  napi_fatal_error: handler('s_s', (space, place, text) => crash(space, 'SIGABRT', `: ${place} ${text}`)),
  raise: handler('i', (space, signal) =>
    signal === constants.signals.SIGABRT ? crash(space, 'SIGABRT') : space.refuse(`raise(${signal})`),
  ),
};

export const MACHINE_CALLS: Handlers = { ...CLOCKS, ...THREADS, ...CHANCE, ...PROCESS };
