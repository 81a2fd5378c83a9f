/** The hosts that run the project's own code: the replicas of the service, and its workers. The trial and the system file share them. */

import { MAX_REPLICAS, type Replicas } from './deployment/deployment.js';
import { envOf, seenFrom, type Guess } from './guess.js';
import type { Variables } from './saved-variables.js';

export interface OwnHost {
  readonly name: string;
  readonly entry: string;
  /** The variables beyond those of the service. */
  readonly env: Variables;
  /** Set for a worker. These options replace those of the service. */
  readonly worker?: Pick<Guess, 'argv' | 'envFiles' | 'preload'>;
}

/** The first is always `server`. */
export function ownHosts(guess: Guess): readonly OwnHost[] {
  const taken = new Set([
    'clients',
    ...guess.outside,
    ...Object.values(guess.services).map((service) => service?.host),
  ]);
  const addresses = envOf({ ...guess, env: {}, recorded: {} });

  function copies(host: OwnHost, { count = 1, indexVariable }: Partial<Replicas> = {}): readonly OwnHost[] {
    return Array.from({ length: Math.min(count, MAX_REPLICAS) }, (_, index) => {
      let { name } = host;
      for (let number = 2; taken.has(name); number += 1) name = `${host.name}${number}`;
      taken.add(name);
      return {
        ...host,
        name,
        env: { ...host.env, ...(indexVariable !== undefined && { [indexVariable]: String(index) }) },
      };
    });
  }

  return [
    ...copies({ name: 'server', entry: guess.entry, env: {} }, guess.deployment.replicas),
    ...guess.deployment.workers.flatMap((each) =>
      copies(
        {
          name: /^[a-z][a-z\d-]{0,30}$/.test(each.name) ? each.name : 'worker',
          entry: each.entry,
          env: Object.fromEntries(Object.entries(each.env).filter(([name]) => !(name in addresses))),
          worker: {
            argv: each.argv,
            envFiles: seenFrom(guess.cwd, [...new Set([...guess.envFiles, ...each.envFiles])]),
            preload: [...new Set([...guess.preload, ...each.preload])],
          },
        },
        each,
      ),
    ),
  ];
}

/** The option `url` of the clients. */
export function urlOf(guess: Guess): string | readonly string[] {
  const urls = ownHosts(guess)
    .filter(({ worker }) => worker === undefined)
    .map(({ name }) => `http://${name}:${guess.port.number}`);
  return urls.length === 1 ? urls.join() : urls;
}
