/** The versions through which a run upgrades. */

import { versionsAfter } from '../../core/replicated/code.js';
import { PropertyBroken } from '../world/state.js';
import type { TestedCode } from './definition.js';
import { upgradesOf, type Settings } from './storms.js';

/** The earlier versions with which a run can begin, newest first. Clients need `commands` of each version on the way. */
export function earlierVersions({ previous }: TestedCode): readonly TestedCode[] {
  if (previous === undefined) return [];
  const hasClients = previous.previous?.definition.commands !== undefined;
  return [previous, ...(hasClients ? earlierVersions(previous) : [])];
}

/** The versions that the nodes get in a run, in their order. */
export function versionsOfRun(code: TestedCode, settings: Settings): readonly TestedCode[] {
  return versionsAfter(code, 0).slice(-1 - upgradesOf(settings));
}

/**
 * Runs checks. A run that begins before `previous` meets code and clients that may no longer exist, so its failure says how to leave
 * them out. @throws PropertyBroken
 */
export function checkFrom(first: TestedCode, { previous }: TestedCode, check: () => void): void {
  try {
    check();
  } catch (error) {
    if (!(error instanceof PropertyBroken) || first.version >= (previous?.version ?? 0)) throw error;
    const remedy = `The run began at version ${first.version}. If no cluster and no client has that version any more, drop it from \`previous\``;
    throw new PropertyBroken(error.property, `${error.message}\n${remedy}`, error.place);
  }
}
