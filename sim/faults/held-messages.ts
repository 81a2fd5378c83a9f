/** The messages that a chain of faults holds back. Ordered links keep their order. */

import type { NetworkSettings } from '../scenario/scenario.js';

export interface Route {
  readonly from: number;
  readonly to: number;
  /** The type of the message. */
  readonly type: string;
}

interface Held extends Route {
  readonly send: () => void;
}

/** With more messages than this, the oldest is sent. */
export const MAX_HELD = 256;

export class HeldMessages {
  readonly #held: Held[] = [];

  constructor(private readonly network: Pick<NetworkSettings, 'inOrder'>) {}

  /** Whether a message must wait, because it may not overtake a held one. */
  isBehind({ from, to }: Route): boolean {
    return this.network.inOrder && this.#held.some((each) => each.from === from && each.to === to);
  }

  hold(message: Held): void {
    if (this.#held.push(message) > MAX_HELD) this.#held.shift()?.send();
  }

  release(stays: (route: Route) => boolean): void {
    for (const message of this.#held.splice(0)) {
      if (this.isBehind(message) || stays(message)) this.#held.push(message);
      else message.send();
    }
  }
}
