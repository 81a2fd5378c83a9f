/**
 * The versions through which a run upgrades. A run that begins before `previous` meets code that the user has replaced, and whose bugs
 * later versions may have corrected. So a failure counts only once the newest version has accepted the state, and only while it gets
 * inputs that it is meant to take. Any other failure is a warning.
 */

import { versionsAfter } from '../../core/replicated/code.js';
import { effectsFrom } from '../../core/replicated/calls.js';
import type { Applied } from '../../core/replicated/replica.js';
import { failureOf, type Failure } from '../world/state.js';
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

export interface History {
  /** Takes each call of the user's code, before it is checked. */
  follow(call: Applied): void;
  /** If the failure does not count, it becomes the warning, and the checks of the run end. */
  counts(failure: Failure): boolean;
  /** Runs checks, unless they have ended. @throws PropertyBroken if its failure counts. */
  guard(check: () => void): void;
  warning(): string | undefined;
}

export function createHistory(code: TestedCode, first: TestedCode, nowUs: () => number): History {
  const previous = code.previous ?? code;
  const beginsEarlier = first.version < previous.version;
  // All versions share the newest fake of each name, which need not know the inputs of an old effect.
  const fakes = new Map(effectsFrom(code).map(({ name, fake }) => [name, fake]));
  let isFaithful = versionsAfter(previous.previous, first.version - 1).every(({ effects }) =>
    effects.every(({ name, fake }) => fakes.get(name) === fake),
  );
  let newestSinceUs = Infinity;
  let warning: string | undefined;

  const counts: History['counts'] = ({ property, atUs }) => {
    if (!beginsEarlier || (isFaithful && atUs >= newestSinceUs)) return true;
    warning ??= `an upgrade that begins at version ${first.version} breaks "${property}". The cause may be in an earlier version: run \`sim\` on each. If no cluster has version ${first.version} any more, drop it from \`previous\``;
    return false;
  };
  return {
    follow(call) {
      if (call.type !== 'Command' || call.version !== code.version) return;
      newestSinceUs = Math.min(newestSinceUs, nowUs());
      if (call.ends === undefined && call.clientVersion < previous.version) isFaithful = false;
    },
    counts,
    guard(check) {
      try {
        if (warning === undefined) check();
      } catch (error) {
        if (counts(failureOf(error, nowUs()))) throw error;
      }
    },
    warning: () => warning,
  };
}
