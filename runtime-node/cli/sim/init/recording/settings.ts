/**
 * Decides which variables of the tests the simulated service gets. Recorded tokens work only with the secret that signed them, but a
 * developer's own secrets must not reach a file that is committed. So the origin of a value decides:
 *
 * - A value that stands in the project's shared files is copied.
 * - A private secret that signed tokens, or stands in a request, is replaced by a test value, and the tokens are signed again.
 * - Another value of a private `.env.test` is read from there at each run.
 * - Any other private value stays out.
 */

import { basename, join } from 'node:path';
import type { Line, Settings } from '../../../../simulator/requests/format.js';
import { listed } from '../../../../simulator/requests/text.js';
import { ownFiles } from '../own-files.js';
import { namesIn, textIn, type Project } from '../project.js';
import { envVariables, type Variables } from '../saved-variables.js';
import { isOwnPort, isRedisLogin, isSecret, KINDS, namesInText, variablesFor } from '../variables.js';
import type { Recording } from './assemble.js';
import { replaceSecret, testValueFor } from './secrets.js';

export interface Settled {
  readonly lines: readonly Line[];
  readonly settings: Settings;
  readonly notes: readonly string[];
}

/**
 * Matches the variables that describe the test run or this computer, and are not passed on to the simulated service. For example,
 * a service often does not listen if `NODE_ENV` is `test`.
 */
const OF_RUN =
  /^(?:NODE(?:_.*)?|(?:APP_)?ENV(?:IRONMENT)?|npm_.*|(?:VITEST|JEST|MOCHA|TS_|TSX|BABEL|WAVETANK|YARN|PNPM|DOTENV|PG).*|TEST(?:ING)?|CI|MODE|DEV|PROD|SSR|PATH|HOME|USER|(?:OLD)?PWD|INIT_CWD|SHLVL|EDITOR|(?:.*_)?(?:COLOR|HOST(?:NAME)?))$/;
const ENV_FILE = /^\.env(?:[.-]|$)|\.env$/;
const FOR_TESTS = /(?:^|[.\-_/])(?:test(?:s|ing)?|e2e|ci|integration)(?:[.\-_/]|$)/;
const SOURCE = /\.(?:[cm]?[jt]sx?|ya?ml|sh)$|(?:^|\/)(?:package|\.mocharc)\.json$/;
const LOCAL_SERVER = /\/\/(?:localhost|127\.0\.0\.1|\[::1\]):\d{5}\b/;

export function settle(
  project: Project,
  { lines: recorded, variables, addresses: ofMocks }: Pick<Recording, 'lines' | 'variables' | 'addresses'>,
  shell: NodeJS.ProcessEnv,
): Settled {
  const { folder, code, settings, examples } = project;
  const files = ownFiles(folder);
  const testFiles = ['.', 'test', 'tests', 'config', 'env']
    .flatMap((place) =>
      namesIn(join(folder, place), ENV_FILE).map((name) => (place === '.' ? name : `${place}/${name}`)),
    )
    .filter((name) => FOR_TESTS.test(name));
  const ofTestFiles = testFiles.map((name) => [name, envVariables([textIn(folder, name)])] as const);
  const sources = files
    .filter((name) => SOURCE.test(name) && !basename(name).startsWith('wavetank.'))
    .map((name) => textIn(folder, name));
  const named = new Set(
    namesInText(
      [
        code,
        settings,
        project.ownText,
        ...sources,
        ...Object.keys(examples),
        ...testFiles.map((name) => textIn(folder, name)),
      ].join('\n'),
    ),
  );
  const all: Variables = {
    ...Object.fromEntries(Object.entries(shell).filter(([name]) => named.has(name) && isSecret(name))),
    ...variables,
  } as Variables;
  const addresses = KINDS.flatMap((kind) =>
    Object.keys(variablesFor(project, kind, 'host', Object.keys(all))),
  );
  const [env, envFrom]: [Record<string, string>, Record<string, string>] = [{ ...ofMocks }, {}];
  const left = { replaced: [] as string[], private: [] as string[], mocks: [] as string[] };
  let lines = recorded;
  for (const [name, value] of Object.entries(all).sort(([a], [b]) => (a < b ? -1 : 1))) {
    const isNoise =
      OF_RUN.test(name) || !named.has(name) || value === '' || (name === 'BASE_URL' && value === '/');
    if (
      isNoise ||
      name in ofMocks ||
      addresses.includes(name) ||
      isOwnPort(name) ||
      isRedisLogin(name) ||
      /^(?:postgres(?:ql)?|rediss?):/.test(value)
    )
      continue;
    const [from] = ofTestFiles.find(([, values]) => values[name] === value) ?? [];
    // A value from the developer's `.env` or shell counts as theirs, even if `.env.test` has a copy of it.
    const isOwn = project.own[name] === value || shell[name] === value;
    const isInSource = sources.some(
      (text) => text.includes(value) && (text.includes(name) || value.length >= 16),
    );
    const isShared =
      examples[name] === value ||
      isInSource ||
      (from !== undefined && files.includes(from) && !(isOwn && isSecret(name)));
    if (isShared) {
      env[name] = value;
      continue;
    }
    const replaced = isSecret(name) ? replaceSecret(lines, value, testValueFor(name)) : undefined;
    if (replaced !== undefined) {
      [lines, env[name]] = [replaced, testValueFor(name)];
      left.replaced.push(name);
    } else if (from !== undefined) envFrom[name] = from;
    else (LOCAL_SERVER.test(value) ? left.mocks : left.private).push(name);
  }
  const note = (names: readonly string[], text: string): readonly string[] =>
    names.length === 0 ? [] : [`${text}: ${listed(names)}`];
  return {
    lines,
    settings: {
      ...(Object.keys(env).length > 0 && { env }),
      ...(Object.keys(envFrom).length > 0 && { envFrom }),
    },
    notes: [
      ...note(
        left.replaced,
        'these secrets stay private. The file has test values for them, and its tokens are signed with those',
      ),
      ...note(
        Object.keys(envFrom),
        `these values are read from ${listed(Object.values(envFrom))} at each run, and can get into traces`,
      ),
      ...note(
        left.private,
        'these variables of the tests may be private, and are not copied. If the service needs one and does not load it itself, set it in `env`',
      ),
      ...note(
        left.mocks,
        'these variables led to mock servers whose answers were not recorded. Give the service an httpService for each',
      ),
    ],
  };
}
