/** Chooses a node for the calls that any node can take. It passes over one that says that the cluster avoids it. */

import type { Connections } from './http-connections.js';

export interface HealthyNodes {
  /** `place`, or if that node is avoided, the next that is neither avoided nor has just failed. Places are indexes of the endpoints. */
  from(place: number): number;
  failed(place: number): void;
}

/** A slow node is better than one that this client cannot reach. */
const FAILED_MS = 30_000;

export function healthyNodes(
  endpoints: readonly string[],
  connections: Pick<Connections, 'isAvoided'>,
): HealthyNodes {
  const origins = endpoints.map((endpoint) => new URL(endpoint).origin);
  const failedUntil: number[] = [];
  const isAvoided = (place: number): boolean => connections.isAvoided(origins[place] as string);
  return {
    from(first) {
      if (!isAvoided(first)) return first;
      const places = origins.map((_, i) => (first + i) % origins.length);
      return (
        places.find((place) => !isAvoided(place) && (failedUntil[place] ?? 0) <= performance.now()) ?? first
      );
    },
    failed: (place) => void (failedUntil[place] = performance.now() + FAILED_MS),
  };
}
