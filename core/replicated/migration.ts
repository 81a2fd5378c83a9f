/**
 * The leader takes the state to the next version.
 *
 * 1. An entry stops all commands. Reads go on.
 * 2. When that is committed, the leader runs `migrate`, and converts the timers and calls. Neither can change, so the result stays right in later terms.
 * 3. It proposes the changed rows in batches, which the replicas only keep. A new leader begins them again, with its own result.
 * 4. The last entry applies all batches, and changes the version.
 */

import { bytesOfAgenda, type Agenda } from './agenda.js';
import { codeAfter, runMigration, type Code } from './code.js';
import { convertAgenda, lastConverterOf } from './converting.js';
import { allHaveOurCode, leadOf } from './leading.js';
import { hasOldAgenda } from './migrations/old-agenda.js';
import type { Patch } from './patch.js';
import type { Refused } from './protocol.js';
import type { Replica, Service } from './replica.js';
import { stageOf, type MigrationStep } from './results.js';
import { shapeOf } from './shape.js';
import type { Work } from './state.js';
import { runLimited, tooSlow } from './time-limits.js';

/** The steps for the next entry. @param tip the replica after the last entry of the log. */
export function nextMigrationSteps(work: Work, tip: Replica): readonly MigrationStep[] {
  const { state } = work;
  const { service } = tip;
  if (service === undefined) return [];
  const next = codeAfter(work.code, tip.version) ?? (hasOldAgenda(tip) ? work.code : undefined);
  if (service.migratesTo === null) {
    // These are of a large result that was given up.
    if (service.staged.rows.size > 0) return [{ type: 'Stage', isFirst: true, edits: [] }];
    if (next?.version === tip.version && bytesOfAgenda(service.agenda) === 0)
      return [
        { type: 'Switch', version: tip.version, shape: service.shape, patch: {}, convertsAgenda: true },
      ];
    // A node tries once after each start, because that may have brought a corrected `migrate`.
    const hasFailed = state.migrated?.version === next?.version && typeof state.migrated?.result === 'string';
    return next === undefined || hasFailed || !allHaveOurCode(work, tip)
      ? []
      : [{ type: 'BeginMigration', version: next.version }];
  }
  const { newest, staged } = leadOf(work);
  if (newest !== undefined) return [];
  const version = service.migratesTo;
  const hasGoneBack = tip.roster.some(
    ({ node, role }) => role !== 'leaving' && (state.heard[node]?.version ?? version) < version,
  );
  if (next?.version !== version || hasGoneBack) return [{ type: 'AbortMigration', failure: null }];
  const result = migrateOnce(work, next, tip, service);
  if (result === undefined) return [];
  if (typeof result === 'string') return [{ type: 'AbortMigration', failure: { version, reason: result } }];
  const { edits, ...patch } = result;
  const convertedBy = lastConverterOf(next);
  const conversion = { convertsAgenda: true as const, ...(convertedBy && { convertedBy }) };
  const stage = stageOf(edits, staged, state.tuning.partBytes);
  return staged + stage.edits.length < edits.length
    ? [stage]
    : [stage, { type: 'Switch', version, shape: shapeOf(next), patch, ...conversion }];
}

/** Runs the user's code. */
function migrate(
  next: Code,
  { contents, version }: Replica,
  agenda: Agenda,
): { readonly patch: Patch } | Refused {
  const ran = next.version === version ? { patch: { edits: [] } } : runMigration(next, contents, version);
  if ('reason' in ran) return ran;
  const edits = convertAgenda(next, agenda, version);
  if ('reason' in edits) return edits;
  return { patch: { ...ran.patch, edits: [...ran.patch.edits, ...edits] } };
}

/** Undefined if another process must run it. */
function migrateOnce(
  { state, limiter }: Work,
  next: Code,
  tip: Replica,
  { migrations, agenda }: Service,
): Patch | string | undefined {
  if (state.migrated?.number === migrations) return state.migrated.result;
  const { items, declined } = runLimited<ReturnType<typeof migrate>>(
    limiter,
    'migration',
    (last, _, enter) => {
      if (last !== undefined) return undefined;
      enter(`\`migrate\` of "${next.name}"`, () => [String(next.version)]);
      return migrate(next, tip, agenda);
    },
  );
  if (declined === 'untrusted') return undefined;
  const [ran = tooSlow(limiter, 'migration')] = items;
  state.migrated = {
    number: migrations,
    version: next.version,
    result: 'reason' in ran ? ran.reason : ran.patch,
  };
  return state.migrated.result;
}

/** Frees the result of a migration that is over. */
export function endMigration({ state }: Work): void {
  if (typeof state.migrated?.result === 'object' && state.replica?.service?.migratesTo === null)
    state.migrated = undefined;
}
