/**
 * Gives the simulated service the variables of the tests, without a private value in a file that is committed:
 *
 * - A value that stands in the project's shared files is copied.
 * - A value of another `.env` file or of the shell is read from there at each run. In requests and rows, a mark stands for it.
 * - A value that the tests have computed or fetched cannot be read again. A test value replaces it, and signs its tokens.
 */

import { createHash } from 'node:crypto';
import { wasAccepted } from '../../comparison/replay.js';
import { FROM_SHELL, type Line, type Settings } from '../../requests/format.js';
import {
  hider,
  mapTexts,
  revealed,
  type PrivateValues,
} from '../../../adapter/support/private/private-values.js';
import type { Recording } from '../../requests/recording/assemble.js';
import { WORKER_SCHEMA } from '../../requests/recording/worker-schemas.js';
import { listed } from '../../requests/text.js';
import type { Project } from '../project.js';
import type { Variables } from '../saved-variables.js';
import { isOwnPort, isRedisLogin, STAGE } from '../variables.js';
import { addressesOf } from './addresses.js';
import { Origins } from './origins.js';

export interface Settled {
  readonly lines: readonly Line[];
  readonly settings: Settings;
  readonly notes: readonly string[];
  /** The values that no committed file may have. */
  readonly privateValues: PrivateValues;
  /** Whether the shared code has this text too. */
  readonly isCommon: (value: string) => boolean;
}

/** The variables that describe the test runner or this computer. */
const OF_RUN =
  /^(?:NODE(?:_(?:OPTIONS|PATH|TEST_\w+|V8_\w+|EXTRA_CA_CERTS|CHANNEL_\w+|VERSION))?|(?:npm|VITEST|JEST|MOCHA|TS_NODE|TS_JEST|TSX|BABEL|WAVETANK|YARN|PNPM|DOTENV_CONFIG|XDG|LC)(?:_.*)?|_*NEXT_(?:RUNTIME|PRIVATE_\w+|DEPLOYMENT_ID)|TURBOPACK|PRISMA_QUERY_ENGINE_LIBRARY|TEST(?:ING)?|CI|MODE|DEV|PROD|SSR|PATH|HOME|USER|SHELL|TERM|LANG|TMPDIR|(?:OLD)?PWD|INIT_CWD|SHLVL|EDITOR|HOSTNAME|(?:HTTPS?|NO)_PROXY|(?:FORCE_|NO_)?COLOR)$/;
const LOCAL_SERVER = /\/\/(?:localhost|127\.0\.0\.1|\[::1\]):\d{5}\b/;
/** A computed value of this form may be a key. It is neither a path nor a URL. */
const KEY = /^(?![./]+\w+\/|\w+:\/\/)\S{8,}$/;

export function settle(
  project: Project,
  recording: Pick<Recording, 'lines' | 'variables' | 'addresses' | 'database'>,
  shell: NodeJS.ProcessEnv,
): Settled {
  const origins = new Origins(project, shell);
  const { database } = recording.database ?? {};
  const isSaved = (name: string, value: string): boolean =>
    (origins.originOf(name, value) ?? FROM_SHELL) !== FROM_SHELL;
  const given = Object.entries(
    withSigningValues({ ...shell, ...recording.variables } as Variables, origins, recording.lines),
  ).sort(([a], [b]) => (a < b ? -1 : 1));
  const stage = given.filter(([name, value]) => STAGE.test(name) && /^[a-z][a-z\d_-]{0,15}$/i.test(value));
  const all = given.filter(
    ([name, value]) =>
      origins.isNamed(name) &&
      !stage.some(([each]) => each === name) &&
      !(name in recording.addresses) &&
      (!OF_RUN.test(name) || (isSaved(name, value) && !name.startsWith('NODE'))) &&
      // Vitest sets this.
      !(name === 'BASE_URL' && value === '/'),
  );
  const addresses = addressesOf(project, Object.fromEntries(all), recording.database);
  const isPublic = (name: string, value: string): boolean =>
    origins.isShared(name, value) ||
    [database?.name, database?.user, WORKER_SCHEMA].includes(value) ||
    (isOwnPort(name) && /^\d{1,5}$/.test(value));

  const env: Record<string, string> = { ...recording.addresses };
  const envFrom: Record<string, string> = {};
  const computed = new Map<string, string>();
  const left = { unknown: [] as string[], mocks: [] as string[] };
  for (const [name, value] of all.filter(([each]) => !(each in addresses) && !isRedisLogin(each))) {
    const origin = origins.originOf(name, value);
    if (isPublic(name, value)) env[name] = value;
    else if (origin !== undefined) envFrom[name] = origin;
    else if (KEY.test(value)) computed.set(name, value);
    else (LOCAL_SERVER.test(value) ? left.mocks : left.unknown).push(name);
  }

  // The code can build the name of a variable.
  const unnamed = given.filter(
    ([name, value]) => !origins.isNamed(name) && !OF_RUN.test(name) && /^[\w+=.-]{12,}$/.test(value),
  );
  const saved = savedValues(
    origins,
    [...all, ...unnamed],
    (name, value) => !isPublic(name, value) && !STAGE.test(name),
  );
  const values = new Map([...saved].map(([key, { value }]) => [key, value]));
  const standIns = new Map([...computed].map(([name, value]) => [name, testValueFor(name, value)]));
  const found = new Set<string>();
  // A word that the shared code has, such as `password`, is no secret where a request has it. But it can still sign tokens.
  const isCommon = (value: string): boolean => origins.isInSharedFiles(value);
  const hideComputed = hider(computed, isCommon);
  const hide = hider(values, isCommon, found);
  const lines = mapTexts(recording.lines, (text) => hide(revealed(hideComputed(text), standIns)));
  const copied = { ...mapTexts(env, hide), ...Object.fromEntries(standIns) };
  const marked = Object.fromEntries(
    [...saved].filter(([key]) => found.has(key)).map(([key, { origin }]) => [key, origin]),
  );

  for (const [name] of unnamed) if (marked[name] !== undefined) envFrom[name] = marked[name];

  const read = Object.entries({ ...envFrom, ...marked });
  const note = (names: readonly string[], text: string): readonly string[] =>
    names.length === 0 ? [] : [`${text}: ${listed(names)}`];
  return {
    lines,
    settings: {
      ...(Object.keys(copied).length > 0 && { env: copied }),
      ...(Object.keys(envFrom).length > 0 && { envFrom }),
      ...(found.size > 0 && { private: marked }),
      tested: { ...(database && { database }), addresses, stage: Object.fromEntries(stage) },
    },
    privateValues: new Map([...values, ...computed]),
    isCommon,
    notes: [
      ...note(
        read.map(([key]) => key.replace(/~.*/, '')),
        `these values stay private. Each run reads them from ${listed(read.map(([, from]) => (from === FROM_SHELL ? 'the shell' : from)))}`,
      ),
      ...note(
        [...computed.keys()],
        'no file has the values of these variables. Test values replace them, and sign the recorded tokens',
      ),
      ...note(
        left.unknown,
        'no file has the values of these variables. If the service needs one, set it in `env`',
      ),
      ...note(
        left.mocks,
        'these variables led to mock servers whose answers were not recorded. Give the service an httpService for each',
      ),
    ],
  };
}

/** A test can set a secret after the service has read it from a file. The recorded tokens show which of the values was in use. */
function withSigningValues(variables: Variables, origins: Origins, lines: readonly Line[]): Variables {
  const headers = [
    ...new Set(
      lines.flatMap((line) => ('path' in line && wasAccepted(line) ? Object.values(line.headers ?? {}) : [])),
    ),
  ].join('\n');
  const signs = (value: string): boolean => hider(new Map([['key', value]]), () => true)(headers) !== headers;
  const replaced = origins.files
    .flatMap(([, values]) => Object.entries(values))
    .filter(
      ([name, saved]) =>
        (variables[name] ?? saved) !== saved && signs(saved) && !signs(variables[name] ?? ''),
    );
  return { ...variables, ...Object.fromEntries(replaced) };
}

/** The private values that can be read again, by their names in marks. Rows can also hold values of files that the tests did not load. */
function savedValues(
  origins: Origins,
  ofTests: readonly (readonly [name: string, value: string])[],
  isPrivate: (name: string, value: string) => boolean,
): ReadonlyMap<string, { readonly value: string; readonly origin: string }> {
  const saved = new Map<string, { value: string; origin: string }>();
  const seen = new Set<string>();
  for (const [name, value] of [
    ...ofTests,
    ...origins.files.flatMap(([, values]) => Object.entries(values)),
  ]) {
    const origin = origins.originOf(name, value);
    if (origin === undefined || seen.has(value) || !isPrivate(name, value)) continue;
    seen.add(value);
    saved.set(saved.has(name) ? `${name}~${saved.size}` : name, { value, origin });
  }
  return saved;
}

/** It has the length and the punctuation of the real value, and is valid as hex, because a cipher checks its key. */
function testValueFor(name: string, value: string): string {
  const digits = createHash('sha256').update(name).digest('hex');
  return value.replace(/[a-z\d]/gi, (_, place: number) => digits.charAt(place % digits.length));
}
