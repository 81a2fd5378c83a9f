/** The conditions that last on one real node. The other nodes stay healthy, and are a majority. */

import type { Link } from '../../../integration/links.js';
import type { RealCluster } from '../../../integration/real-cluster.js';

export const CONDITIONS = ['slow-links', 'flapping', 'cut-link', 'pauses'] as const;
export type Condition = (typeof CONDITIONS)[number];

/** Each condition is compared with a dead node. */
export type Case = Condition | 'dead';

const LINK_DELAY_MS = 150;
const FLAP = { forMs: 2_000, everyMs: 7_000 };
const PAUSES = { forMs: 400, everyMs: 500 };

/** @returns the function that ends the condition. */
export async function begin(
  cluster: RealCluster,
  name: Case,
  node: number,
  others: readonly number[],
): Promise<() => void> {
  const { links } = cluster;
  if (links === undefined) throw new Error('lasting conditions need a cluster with `links`');
  const linksTo = (peers: readonly number[]): readonly Link[] =>
    peers.flatMap((peer) => [
      { from: node, to: peer },
      { from: peer, to: node },
    ]);
  const heal = (): void => links.heal();
  switch (name) {
    case 'dead':
      await cluster.kill(node);
      return () => cluster.start(node);
    case 'slow-links':
      links.delay(linksTo(others), LINK_DELAY_MS);
      return heal;
    case 'cut-link':
      links.cut(linksTo(others.slice(0, 1)));
      return heal;
    case 'flapping':
      return repeat(FLAP, () => links.cut(linksTo(others)), heal);
    case 'pauses':
      return repeat(
        PAUSES,
        () => cluster.pause(node),
        () => cluster.resume(node),
      );
  }
}

function repeat({ forMs, everyMs }: typeof FLAP, start: () => void, end: () => void): () => void {
  let timer: NodeJS.Timeout;
  const once = (): void => {
    start();
    timer = setTimeout(() => {
      end();
      timer = setTimeout(once, everyMs - forMs);
    }, forMs);
  };
  once();
  return () => {
    clearTimeout(timer);
    end();
  };
}
