/** The nouns and names of the shown run. They come with each frame, so no panel knows the form of the system. */

import type { Words } from '../../../../sim/page/protocol.js';
import { player } from './player.js';

export function words(): Words {
  if (player.frame === undefined) throw new Error('a panel is drawn without a frame');
  return player.frame.words;
}

/** Such as `node 2`, or the name of a host. */
export function memberOf(node: number): string {
  return words().names[node]?.member ?? `${words().noun} ${node}`;
}

/** Without the noun. Node 0 stands for the clients. */
export function labelOf(node: number): string {
  return node === 0 ? 'client' : (words().names[node]?.label ?? String(node));
}
