/**
 * Measures how long a connection has been silent in either direction: nothing was received, or the peer's heartbeats show that it
 * receives nothing.
 */

import type { Pulse } from './pulse.js';

export interface Silence {
  /** Records that something was received. */
  heard(): void;
  /** Records that the other side has received something new. */
  answered(): void;
  ms(): number;
}

/**
 * @param silenceMs a longer gap between received packets counts as a pause of the peer. The wait for its acknowledgement then
 * starts anew.
 */
export function watchSilence(pulse: Pulse, silenceMs: number): Silence {
  let heardAt = pulse.awakeMs();
  let answeredAt = heardAt;
  return {
    heard() {
      const now = pulse.awakeMs();
      if (now - heardAt > silenceMs) answeredAt = now;
      heardAt = now;
    },
    answered: () => (answeredAt = pulse.awakeMs()),
    ms: () => pulse.awakeMs() - Math.min(heardAt, answeredAt),
  };
}
