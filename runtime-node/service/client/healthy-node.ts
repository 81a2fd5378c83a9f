/** Chooses a node for the calls that any node can take. It passes over one that says that the cluster avoids it. */

/** Places are indexes of the endpoints. */
export interface HealthyNodes {
  /** `place`, or if that node is avoided, the next that is well. */
  from(place: number): number;
  /** Whether the node is neither avoided nor has just failed. */
  readonly isWell: (place: number) => boolean;
  failed(place: number): void;
  answered(place: number): void;
}

/** How long a node's request to prefer another one lasts. */
export const AVOIDED_MS: number = 5_000;
/** A slow node is better than one that this client cannot reach. */
const FAILED_MS = 30_000;

export function healthyNodes(count: number, isAvoided: (place: number) => boolean): HealthyNodes {
  const failedUntil = Array.from({ length: count }, () => 0);
  const isWell = (place: number): boolean =>
    !isAvoided(place) && (failedUntil[place] ?? 0) <= performance.now();
  return {
    from: (first) =>
      isAvoided(first) ? (failedUntil.map((_, i) => (first + i) % count).find(isWell) ?? first) : first,
    isWell,
    failed: (place) => void (failedUntil[place] = performance.now() + FAILED_MS),
    answered: (place) => void (failedUntil[place] = 0),
  };
}
