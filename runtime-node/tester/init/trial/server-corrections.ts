/** The corrections that lead a service to its servers. */

import { USE_VALKEY } from '../../redis-model/protocol.js';
import type { Guess } from '../guess.js';
import { serviceFor, type Service } from '../services.js';
import { isPrivate, isSwitchedOff, KINDS, SERVERS, variablesFor, type Kind } from '../variables.js';
import { complaintsOf, isBetter, progressOf, works, type Address, type Evidence } from './evidence.js';
import {
  isLocal,
  kindAt,
  listensOn,
  missedVariables,
  missesRequests,
  readsVariable,
  strayAddresses,
  type Correction,
  type Round,
} from './round.js';

const SQLSTATE = { noRole: '28000', noDatabase: '3D000' };

const withService = (guess: Guess, kind: Kind, service: Service | undefined): Guess => ({
  ...guess,
  services: { ...guess.services, [kind]: service },
});
const reaches = ({ connects }: Evidence, host: string): boolean =>
  connects.some((each) => each.host === host);
const shown = ({ host, port }: Address): string => `${host}:${port}`;

/**
 * If the service connects to a server at a wrong address, or stops before it connects, sets the variables for that server that
 * the service has read or named in an error.
 */
export function* reachServers(round: Round): Iterable<Correction> {
  const { project, guess, evidence } = round;
  const missed = works(evidence) ? [] : missedVariables(round);
  const read = [...Object.keys(evidence.variables), ...missed];
  for (const kind of KINDS) {
    const known = guess.services[kind];
    const stray = strayAddresses(round).find((address) => kindAt(address) === kind);
    const fresh = serviceFor(
      project,
      kind,
      stray === undefined ? 'its variables' : `its connection to port ${stray.port}`,
      read,
    );
    const service = known ?? fresh;
    const wanted = variablesFor(project, kind, service.host, read);
    const isUnreached =
      known !== undefined && !reaches(evidence, known.host) && (!works(evidence) || !known.isCertain);
    if (stray === undefined && !isUnreached && !missed.some((name) => name in wanted)) continue;
    const added = Object.entries(wanted).filter(([name]) => known?.env[name] === undefined);
    const seen = stray === undefined ? `it asks for the address of ${kind}` : `it tried ${shown(stray)}`;
    // The URL variables are first tried alone. A URL is sufficient, and separate variables such as the host could mean something
    // else to the service.
    const urls = added.filter(([, value]) => value.includes('://'));
    for (const some of urls.length > 0 && urls.length < added.length ? [urls, added] : [added]) {
      if (known !== undefined && some.length === 0) continue;
      const env = { ...(known?.env ?? (some.length === 0 ? fresh.env : {})), ...Object.fromEntries(some) };
      const isCertain = service.isCertain || stray !== undefined;
      yield {
        guess: withService(guess, kind, { ...service, env, isCertain }),
        text: `${known === undefined ? `added the host "${service.host}"` : `set ${some.map(([name]) => name).join(', ')}`}, because ${seen}`,
        isCertain,
        holds: (next) =>
          (reaches(next, service.host) && progressOf(next) > 0) ||
          progressOf(next) > progressOf(evidence) ||
          (progressOf(next) === progressOf(evidence) &&
            (known === undefined || missed.some((name) => name in env))),
      };
    }
  }
}

/** Proposes to rename a simulated server to the host name that the service connects to, such as one from a compose file. */
export function* renameHosts(round: Round): Iterable<Correction> {
  const { project, guess, evidence } = round;
  const taken = ['server', 'clients', ...Object.values(guess.services).map((service) => service?.host)];
  for (const address of strayAddresses(round)) {
    const [{ host, port }, kind] = [address, kindAt(address)];
    const service = kind && guess.services[kind];
    if (
      kind === undefined ||
      service === undefined ||
      !listensOn(kind, port) ||
      reaches(evidence, service.host)
    )
      continue;
    if (!/^[a-z][a-z\d.-]*$/.test(host) || isLocal(host) || taken.includes(host) || isPrivate(project, host))
      continue;
    const env = variablesFor(project, kind, host, Object.keys(service.env));
    yield {
      guess: withService(guess, kind, { ...service, host, env, isCertain: true }),
      text: `named the host "${host}", because it tried ${shown(address)}`,
      holds: (next) => reaches(next, host),
    };
  }
}

/** Proposes to forward a hard-coded localhost port to a simulated server. An unknown port is assumed to be that of Postgres. */
export function* forwardPorts(round: Round): Iterable<Correction> {
  const { guess, evidence } = round;
  for (const address of strayAddresses(round).filter(({ host }) => isLocal(host))) {
    const kind = kindAt(address) ?? 'postgres';
    const service = guess.services[kind];
    if (service === undefined || reaches(evidence, service.host)) continue;
    const to = `${service.host}:${SERVERS[kind].port}`;
    yield {
      guess: {
        ...withService(guess, kind, { ...service, isCertain: true }),
        forward: { ...guess.forward, [address.port]: to },
      },
      text: `led ${shown(address)} to ${to}, because no variable changes that address`,
      holds: (next) =>
        kindAt(address) === undefined
          ? isBetter(next, evidence) || next.sqlErrors.some(({ code }) => !code.startsWith('0'))
          : progressOf(next) >= progressOf(evidence),
    };
  }
}

/** Tests often mock the package that calls an outside API, such as one for mail. Many callers need only a success. */
export function* answerOutsideCalls(round: Round): Iterable<Correction> {
  const { project, guess, evidence } = round;
  const hosts = strayAddresses(round).flatMap(({ host, port }) =>
    (port === 80 || port === 443) && /^[a-z][a-z\d-]*\.[a-z\d.-]+$/.test(host) && !isPrivate(project, host)
      ? host
      : [],
  );
  if (hosts.length > 0 && missesRequests(evidence))
    yield {
      guess: { ...guess, standIns: [...new Set([...(guess.standIns ?? []), ...hosts])] },
      text: `let ${hosts.join(', ')} answer each request with {}, because more recorded requests succeed then`,
      holds: (next) => isBetter(next, evidence),
    };
}

export function* logIn({ project, guess, evidence }: Round): Iterable<Correction> {
  for (const { code, message } of evidence.sqlErrors) {
    const option = code === SQLSTATE.noRole ? 'user' : code === SQLSTATE.noDatabase ? 'database' : undefined;
    const name = /^(?:role|database) "(.+)" does not exist$/.exec(message)?.[1];
    // The option `user` makes a superuser, for whom no policy holds.
    if (option === 'user' && project.tested?.database?.hasPolicies === true) continue;
    if (option !== undefined && name !== undefined && !isPrivate(project, name))
      yield {
        guess: { ...guess, login: { ...guess.login, [option]: name } },
        text: `made the ${option} "${name}", because it asks for that`,
      };
  }
}

export function* useRealRedis({ guess, evidence }: Round): Iterable<Correction> {
  const { redis } = guess.services;
  if (redis?.maker === 'redis' && complaintsOf(evidence).includes(USE_VALKEY))
    yield {
      guess: withService(guess, 'redis', { ...redis, maker: 'valkey' }),
      text: 'took a real Valkey or Redis, because it needs more than the model has',
      isCertain: true,
    };
}

/** Hides `.env` from the service if it still connects to an address from that file. Some services let `.env` override their environment. */
export function* hideOwnVariables(round: Round): Iterable<Correction> {
  const { project, guess, evidence } = round;
  const stray = strayAddresses(round).find(
    (address) => kindAt(address) !== undefined && project.ownText.includes(address.host),
  );
  if (stray !== undefined && guess.envFiles.length === 0)
    yield {
      guess: { ...guess, exclude: ['.env', '.env.local'] },
      text: `hid .env, because it leads to ${shown(stray)}`,
      holds: (next) =>
        (works(next) || !works(evidence)) && !next.connects.some((each) => shown(each) === shown(stray)),
    };
}

/**
 * Drops a server that the project only hinted at, if the service does not use it. The service may connect only after the trial
 * has ended, so the server stays if its variables are read.
 */
export function* dropUnused({ project, guess, evidence }: Round): Iterable<Correction> {
  for (const kind of KINDS) {
    const service = guess.services[kind];
    if (service === undefined) continue;
    const off = Object.keys(service.env).find((name) => isSwitchedOff(project, kind, name));
    if (off !== undefined && evidence.lacksServer === true)
      yield {
        guess: withService(guess, kind, undefined),
        text: `left out the host "${service.host}", because its server is not installed and the project has ${off} off`,
        holds: (next) =>
          next.obstacle === undefined && !next.connects.some((address) => kindAt(address) === kind),
      };
    if (service.isCertain) continue;
    const uses = (run: Evidence): boolean =>
      run.connects.some((address) => kindAt(address) === kind) ||
      Object.keys(service.env).some((name) => readsVariable(project, run, name));
    if (evidence.lacksServer === true || (works(evidence) && !uses(evidence)))
      yield {
        guess: withService(guess, kind, undefined),
        text: `left out the host "${service.host}", because it does not use it`,
        holds: (next) => works(next) && !uses(next),
      };
  }
}
