/** Tells the operator that timers or open calls still need an earlier version of the code. */

import { itemsOf, versionOfCommand, type Agenda, type EffectCall } from '../../../core/replicated/agenda.js';
import { effectFor } from '../../../core/replicated/calls.js';
import type { Code } from '../../../core/replicated/code.js';
import { mayLackVersions } from '../../../core/replicated/converting.js';
import type { Replica } from '../../../core/replicated/replica.js';

export function warningOfAgenda(code: Code, { version, service }: Replica): string | undefined {
  const oldest = service && oldestVersionNeeded(code, service.agenda, version);
  if (oldest === undefined) return undefined;
  return mayLackVersions(code, oldest)
    ? `timers or open calls of version ${oldest} wait, and the definition lacks the versions that followed it. If one of those changed the commands, give it as \`previous\` again`
    : `timers or open calls of version ${oldest} wait. Keep \`previous\` and \`migrateCommand\` while this warning lasts`;
}

/**
 * The oldest version before this one whose code a timer or an open call still needs. It reads only the first timer and the calls
 * of earlier versions, because the tables begin with the oldest.
 */
function oldestVersionNeeded(code: Code, agenda: Agenda, version: number): number | undefined {
  const [timer] = itemsOf(agenda.timers);
  let oldest = timer === undefined ? version : versionOfCommand(agenda, timer);
  for (const call of itemsOf(agenda.calls) as Iterable<EffectCall>) {
    if (call.version >= version) break;
    if (effectFor(code, call) !== effectFor(code, { ...call, version }))
      oldest = Math.min(oldest, call.version);
    if (call.command !== undefined) oldest = Math.min(oldest, versionOfCommand(agenda, call));
  }
  return oldest < version ? oldest : undefined;
}
