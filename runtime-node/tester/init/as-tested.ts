/** Makes the guess for a project with a request file. What the recorded test run has shown replaces what its files suggest. */

import { plainRequests } from '../comparison/recorded-load.js';
import type { RequestFile } from '../requests/format.js';
import { requestsIn, stubsOf } from '../requests/mocks.js';
import { guessProject, type Choices, type Guess } from './guess.js';
import { usesNext } from './next-build.js';
import type { Project } from './project.js';
import type { Variables } from './saved-variables.js';
import { isOwnPort, isSecret, SERVERS } from './variables.js';

/** No service has this path, so it gets a status such as 404 without any work. */
const NO_ROUTE = '/wavetank-health';

export function asTested(
  project: Project,
  { tested, env = {} }: Pick<RequestFile, 'tested' | 'env'>,
): Project {
  const ports = Object.fromEntries(Object.entries(env).filter(([name]) => isOwnPort(name)));
  return tested === undefined
    ? project
    : { ...project, tested, own: { ...project.own, ...ports, ...tested.addresses } };
}

export function guessWithRequests(
  project: Project,
  choices: Choices,
  file: RequestFile,
  recorded: Variables,
): Guess {
  const guess = guessProject(project, choices);
  const { outside = [] } = file;
  const hasNoPrivateValue = (path: string): boolean =>
    [...(file.privateValues?.values() ?? [])].every((value) => !path.includes(value));
  const [path = guess.path, ...others] = new Set(
    plainRequests(file).flatMap(({ path: each, route = each }) =>
      route === each && /^[\w/.-]+$/.test(each) && hasNoPrivateValue(each) ? each : [],
    ),
  );
  // The recorded tokens are valid only with the tests' secrets. A file without `tested` has only some of the other variables.
  const env = Object.entries(guess.env).filter(
    ([name]) => !(name in recorded && (project.tested !== undefined || isSecret(name))),
  );
  const hosts = [...new Set(outside.map((line) => line.outside))];
  const forward = hosts.flatMap(
    (host) =>
      /^localhost-(\d+)$/
        .exec(host)
        ?.slice(1)
        .map((port) => [port, `${host}:80`]) ?? [],
  );
  const { database } = project.tested ?? {};
  // The tests may have the address in a file of settings, where no variable changes it.
  if (database?.port !== undefined)
    forward.push([String(database.port), `${guess.services.postgres?.host}:${SERVERS.postgres.port}`]);
  return {
    ...guess,
    recorded,
    privateNames: Object.keys(file.envFrom ?? {}).filter(
      (name) => (recorded[name] ?? '').length > 3 && !project.code.includes(recorded[name] ?? ''),
    ),
    outside: hosts,
    knownStubs: stubsOf(requestsIn(file)),
    forward: Object.fromEntries(forward) as Guess['forward'],
    // Next.js runs from its build, which is for production.
    env: { ...Object.fromEntries(env), ...(!usesNext(project) && project.tested?.stage) },
    path,
    sparePaths: [...others.slice(-1), NO_ROUTE],
    // The option `user` makes a superuser. The recorded schema creates the role with the rights that it had.
    ...(database && {
      login: { ...(guess.schema.type !== 'recorded' && { user: database.user }), database: database.name },
    }),
  };
}
