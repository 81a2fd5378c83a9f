/** The hosts of a system, as a script starts or imitates them. */

import { existsSync, readFileSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { localFilesOf, TYPESCRIPT } from '../../service/modules/local-imports.js';
import { parseEnvFile } from '../../adapter/support/env-file.js';
import { forwardsOf } from '../programs/forwarding.js';
import { loadingSettings, realPathOf } from '../programs/loading-options.js';
import type { ServiceAnswer } from '../programs/outside/answers.js';
import { answersOfService } from '../programs/outside/http-service.js';
import { OWN_ANSWERS_FILE } from '../programs/outside/mock-headers.js';
import { parseRoute, type Route } from '../programs/outside/routes.js';
import type { Program } from '../programs/program.js';
import { projectFolderOf } from '../../service/modules/project-root.js';
import { decodeLeniently } from '../../adapter/support/decode-text.js';
import { FROM_SHELL, type StubResult } from '../requests/format.js';
import { NotCovered } from './evidence.js';
import type { OutsideAnswer, RealProgram } from './script/data.js';

export interface Surroundings {
  readonly env: Readonly<Record<string, string>>;
  readonly stubs: Readonly<Record<string, StubResult>>;
  /** The request file, and the files of the variables that it only refers to. */
  readonly file: string;
  readonly envFrom: Readonly<Record<string, string>>;
}

export interface OwnProgram {
  readonly program: RealProgram;
  /** The variables of its `.env` files and of the shell, which may be private. */
  readonly secrets: readonly (readonly [string, string])[];
  /** The text of its files. */
  readonly code: string;
}

/** @throws NotCovered */
export function realProgramOf(
  host: string,
  { bundle: { file: entry }, options }: Program,
  { env: more, stubs, file, envFrom }: Surroundings,
): OwnProgram {
  const simulated = (['files', 'stubs', 'commands'] as const).find(
    (name) => Object.keys(options[name] ?? {}).length > 0,
  );
  if (simulated !== undefined)
    throw new NotCovered(`${host} has the option \`${simulated}\`, which only the simulator has`);
  const cwd = realPathOf(options.cwd ?? projectFolderOf(entry));
  const { preload, recordedStubs = {} } = loadingSettings(entry, options);
  const local = (name: string): string => (isAbsolute(name) ? `./${relative(cwd, name)}` : name);
  const envFiles = [
    ...(options.envFiles ?? []).map((name) => resolve(cwd, name)),
    ...Object.values(envFrom)
      .filter((name) => name !== FROM_SHELL)
      .map((name) => resolve(dirname(file), name)),
  ];
  const saved = [...new Set([join(cwd, '.env'), ...envFiles])]
    .filter(existsSync)
    .flatMap((name) => Object.entries(parseEnvFile(readFileSync(name, 'utf8'))));
  const env = Object.entries({ ...options.env, ...more });
  const ofShell = Object.entries(process.env).flatMap(([name, value = '']) =>
    env.some(([, own]) => own === value) ? [[name, value] as const] : [],
  );
  const secrets = [...saved, ...ofShell];
  const inherits = env
    .filter(
      ([name, value]) => name in envFrom && secrets.some((each) => each[0] === name && each[1] === value),
    )
    .map(([name]) => name);
  const files = localFilesOf(entry);
  return {
    secrets,
    code: files.map(({ bytes }) => decodeLeniently(bytes)).join('\n'),
    program: {
      host,
      cwd: relative('.', cwd) || '.',
      args: [...preload.map((name) => `--import=${local(name)}`), local(entry), ...(options.argv ?? [])],
      entry: local(entry),
      hasTypeScript: [...files.map(({ path }) => path), ...preload].some((name) => TYPESCRIPT.test(name)),
      env: Object.fromEntries(env.filter(([name]) => !inherits.includes(name))),
      inherits,
      envFiles: [...new Set(envFiles)].map((name) => relative('.', name)),
      forward: forwardsOf(options.forward),
      stubs: Object.entries(recordedStubs).flatMap(([name, path]) =>
        stubs[name] === undefined
          ? []
          : { file: local(path), keys: name.replace(/.*#/, '').split('.'), ...stubs[name] },
      ),
    },
  };
}

/**
 * Their routes are no patterns yet, so that the filter finds a private value in them.
 *
 * @param called the routes that the requests call, and how each counts.
 * @param key names the answers that the tests gave to these requests.
 * @throws NotCovered
 */
export function outsideAnswersOf(
  host: string,
  program: Program,
  called: ReadonlyMap<string, OutsideAnswer['counts']>,
  key = '',
): readonly OutsideAnswer[] {
  const byKey = JSON.parse(String(program.options.files?.[OWN_ANSWERS_FILE] ?? '{}')) as Record<
    string,
    readonly (ServiceAnswer & { readonly route: string })[]
  >;
  const all = [
    ...(byKey[key] ?? []).map((line) => [line.route, line] as const),
    ...Object.entries(answersOfService(program) ?? {}),
  ];
  return all.flatMap(([route, answer]) => {
    const own = [...called].filter(
      ([each]) => new RegExp(patternOf(route)).test(each) || new RegExp(patternOf(each)).test(route),
    );
    if (typeof answer === 'function') {
      if (own.length > 0) throw new NotCovered(`${host} computes its answer to ${route} with a function`);
      return [];
    }
    const { status = 200, headers = {}, body = '' } = answer;
    const narrower = own.map(
      ([each, counts]) => [new RegExp(patternOf(each)).test(route) ? route : each, counts] as const,
    );
    return [
      ...new Map([
        ...narrower,
        ...(narrower.some(([each]) => each === route) ? [] : [[route, 'no'] as const]),
      ]),
    ].map(([each, counts]) => ({ route: each, counts, status, headers, body }));
  });
}

export function patternOf(text: string): string {
  const { method = String.raw`\w+`, parts, isOpen } = parseRoute(text) as Route;
  const path = parts
    .map((part) => `/${part.startsWith(':') ? '[^/]+' : part.replace(/[^\w-]/g, '\\$&')}`)
    .join('');
  return `^${method} ${path}${isOpen ? '(/|$)' : '/?$'}`;
}
