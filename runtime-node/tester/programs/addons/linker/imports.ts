/** Resolves each name that an addon imports or looks up. A function is simulated, harmless, or refused when it is called. */

import { FILE_CALLS } from '../calls/files.js';
import { LIFETIME_CALLS } from '../calls/lifetimes.js';
import { MACHINE_CALLS } from '../calls/machine.js';
import { MEMORY_CALLS } from '../calls/memory.js';
import { WORK_CALLS } from '../calls/work.js';
import { findSymbol, MAX_IMPORTS, native, readText, realSymbol } from '../native.js';
import { handler, type Handler, type Handlers } from '../space.js';
import { BadElf } from './elf.js';
import { HARMLESS_DATA, isHarmless } from './harmless.js';

/** Names that share one simulated function. */
const ALIASES: readonly (readonly [RegExp, string])[] = [
  [/^__(open|openat)(64)?_2$/, '$1'],
  [/^__(read|pread|getcwd|realpath|readlink|gethostname)(64)?_chk$/, '$1'],
  [/^__(pthread_key_create|newlocale|getdelim|sysconf|getauxval|sched_yield)$/, '$1'],
  [/^fflush_unlocked$/, 'fflush'],
  [/^(s?rand)$/, '$1om'],
  [/^dcgettext$/, 'dgettext'],
  [/^dcngettext$/, 'dngettext'],
  [/^pthread_getaffinity_np$/, 'sched_getaffinity'],
  [/^uv_(mutex_(lock|unlock)|cond_(wait|signal|broadcast)|once|rwlock_(init|rdlock|wrlock))$/, 'pthread_$1'],
  [/^uv_rwlock_(rd|wr)unlock$/, 'pthread_rwlock_unlock'],
  [
    /^(pthread_|uv_)(mutex|cond|rwlock)_destroy$|^sem_destroy$|^napi_close_(escapable_)?handle_scope$/,
    'zero',
  ],
  [/^napi_open_escapable_handle_scope$/, 'napi_open_handle_scope'],
  [/^_ZNSt13random_device\d+_M_(init|fini).*/, 'zero'],
  [/^_ZNSt13random_device16_M_getval_pretr1Ev$/, '_ZNSt13random_device9_M_getvalEv'],
  // V8's calls for weak handles and Node's for cleanup hooks do nothing, like their counterparts in Node-API.
  [
    /^_ZN2v812api_internal(8MakeWeak|9ClearWeak).*|^_ZN4node\d+(Add|Remove)EnvironmentCleanupHookEP.*/,
    'zero',
  ],
  [/^_ZN2v87Isolate\d+AdjustAmountOfExternalAllocatedMemory.*/, 'zero'],
  [/^_ZN2v87Isolate14ThrowException.*/, 'v8_throw'],
  [/^_ZN2v88Function4CallENS_5Local.*/, 'v8_call'],
  [/^_ZN2v88Function4CallEPNS_7Isolate.*/, 'v8_call_in'],
  [/^_ZN2v812api_internal18GlobalizeReference.*/, 'v8_globalize'],
  [/^_ZN2v812api_internal19CopyGlobalReference.*/, 'v8_copy_global'],
  [/^_ZN2v812api_internal13DisposeGlobal.*/, 'v8_dispose_global'],
  [/^_ZN4node6Buffer3NewEPN2v87IsolateEPcm.*/, 'v8_buffer'],
  [/^([a-z_]+)64$/, '$1'],
];

/** The functions of V8 that take callbacks, with the positions of those arguments. */
const V8_CALLBACKS: readonly (readonly [RegExp, readonly number[]])[] = [
  [/^_ZN2v8(16FunctionTemplate(3New|14SetCallHandler)|8Function3New)E/, [1]],
  [/^_ZN2v8(8Template21SetNativeDataProperty|14ObjectTemplate11SetAccessor)E/, [2, 3]],
  [/^_ZN2v86Object(21SetNativeDataProperty|11SetAccessor)E/, [3, 4]],
];

/** The names whose simulated form overrides the definition in the C++ library. */
export const isReplaced = (name: string): boolean => name.startsWith('_ZNSt13random_device');

const CALLS: Handlers = {
  ...FILE_CALLS,
  ...LIFETIME_CALLS,
  ...MACHINE_CALLS,
  ...MEMORY_CALLS,
  ...WORK_CALLS,
};

function withEntries(real: number, places: readonly number[]): Handler {
  return handler('wwwww', (space, ...words) => {
    const entryOf = (address = 0): number =>
      address &&
      (native('entry_of', space.address, address, 1) ||
        space.refuse('a further native function, after 32768 on all hosts'));
    return {
      type: 'Forward',
      to: real,
      changes: new Map(places.map((place) => [place, entryOf(words[place])])),
    };
  });
}

/** The imports of one addon and its libraries. */
export class Imports {
  readonly #calls: ReadonlyMap<string, Handler>;
  /** The handlers by `which`: the number of a stub plus one, or the address of a name in the C library. */
  readonly #handlers = new Map<number, Handler>();
  readonly #stubs = new Map<string, number>();

  /** @param own the calls that the loader answers. */
  constructor(own: Handlers) {
    this.#calls = new Map(Object.entries({ ...CALLS, ...own }));
  }

  /**
   * The address to which an imported name resolves.
   *
   * @param isOptional whether the addon can do without the name. The address is then 0 if the system lacks it.
   */
  addressOf(name: string, version: string, isOptional: boolean): number {
    const [pattern = /^$/, other = ''] = ALIASES.find(([each]) => each.test(name)) ?? [];
    const plain = name.replace(pattern, other);
    const real = realSymbol(name, version);
    if (plain === 'v8_globalize') native('set_globalize', real);
    const inC = findSymbol(`sim_${plain}`);
    if (inC !== 0) return inC;
    const answer = this.#calls.get(plain);
    if (answer !== undefined) return this.#stub(name, answer);
    if (real === 0 && isOptional) return 0;
    if (real !== 0 && (isHarmless(name) || HARMLESS_DATA.has(name))) return real;
    const places = real === 0 ? undefined : V8_CALLBACKS.find(([each]) => each.test(name))?.[1];
    return this.#stub(name, places === undefined ? (space) => space.refuse(name) : withEntries(real, places));
  }

  readonly handlerOf = (which: number): Handler => {
    let answer = this.#handlers.get(which);
    if (answer === undefined)
      this.#handlers.set(which, (answer = this.#calls.get(readText(which)) as Handler));
    return answer;
  };

  #stub(name: string, answer: Handler): number {
    const number = this.#stubs.get(name) ?? this.#stubs.size;
    if (number === MAX_IMPORTS)
      throw new BadElf(`it imports more than ${MAX_IMPORTS} functions that are not harmless`);
    this.#stubs.set(name, number);
    this.#handlers.set(number + 1, answer);
    return native('import_stub', number);
  }
}
