/** Reports a broken rule about one group on one node. */

import { PropertyBroken } from '../../../world/state.js';
import type { Raft } from './group-history.js';

/** @throws PropertyBroken always. The message gives the node, the group and the term before the detail. */
export function broken(property: string, raft: Raft, detail: string): never {
  throw new PropertyBroken(property, `group ${raft.group}, node ${raft.self}, term ${raft.term}: ${detail}`);
}
