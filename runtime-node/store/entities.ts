/** Builds the options with which a node hosts the user's entities: their types, their supervision, and the logging of handler errors. */

import { ENTITY_GRACE_MS } from '../../core/entities/errors.js';
import { textOf } from '../../core/machine/error-text.js';
import { isEffect, type AnyEffect } from '../../core/machine/effect.js';
import type { AnyEntity } from '../../core/machine/entity.js';
import { describeEntityKey, parseEntityKey } from '../../core/operations/entity-command.js';
import type { NodeOptions } from '../../core/settings/options.js';
import { DEFAULT_TUNING, type NodeTuning } from '../../core/settings/tuning.js';
import { createSupervisor, type Supervisor } from '../adapter/host/supervisor.js';
import { SILENT_LOG, type Log } from '../adapter/support/log.js';
import { saySeldom } from '../adapter/support/rate-limited-log.js';

const LOG_EVERY_MS = 10_000;

export function entitiesIn(parts: readonly (AnyEntity | AnyEffect)[] = []): readonly AnyEntity[] {
  return parts.filter((part): part is AnyEntity => !isEffect(part));
}

/** Undefined for a node without entities. @throws StartRefused if this process has stopped a call. */
export function supervisorFor(parts: readonly (AnyEntity | AnyEffect)[] | undefined): Supervisor | undefined {
  return entitiesIn(parts).length === 0 ? undefined : createSupervisor();
}

export function hosting(
  parts: readonly (AnyEntity | AnyEffect)[] | undefined,
  tuning: Partial<NodeTuning> = {},
  log: Log = SILENT_LOG,
  supervisor?: Supervisor,
): Pick<NodeOptions, 'entities'> {
  const types = entitiesIn(parts);
  if (types.length === 0) return {};
  const seldom = saySeldom(LOG_EVERY_MS);
  // The log is written after the node's step, because the time limit may interrupt the code here at any point.
  const onThrown = (key: string, thrown: unknown): void =>
    void setImmediate(() => {
      const stack = thrown instanceof Error ? thrown.stack : undefined;
      seldom.about(stack?.match(/^\s+at .*/m)?.[0] ?? '', (leftOut) =>
        log.warn(
          { event: 'handler-failed', stack, leftOut },
          `the handler of ${describeEntityKey(key)} has failed: ${textOf(thrown)}`,
        ),
      );
    });
  const onWarning = (key: string, text: string): void =>
    void setImmediate(() =>
      seldom.about(parseEntityKey(key).name, (leftOut) =>
        log.warn({ event: 'run-warning', leftOut }, `${describeEntityKey(key)}: ${text}`),
      ),
    );
  const shareMs = tuning.entityTimeLimitMs ?? DEFAULT_TUNING.entityTimeLimitMs;
  const supervise = supervisor?.supervise({ shareMs, limitMs: shareMs + ENTITY_GRACE_MS, rests: true });
  const effects = parts?.filter(isEffect) ?? [];
  return { entities: { types, effects, ...(supervise && { supervise }), onThrown, onWarning } };
}
