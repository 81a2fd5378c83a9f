/** Turns the wording of a form into data, because a frame cannot hold functions. */

import type { Wording } from '../scenario/wording.js';
import type { Words } from './protocol.js';

export function wordsOf(say: Wording, nodes: readonly number[], line: Words['line'] = 'step'): Words {
  return {
    noun: say.noun,
    members: say.members,
    crash: say.crash,
    names: Object.fromEntries(
      nodes.map((node) => [node, { member: say.member(node), label: say.label(node) }]),
    ),
    hasRoles: say.up === undefined,
    line,
  };
}

/** Only for our own words. A name of the user keeps its case. */
export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
