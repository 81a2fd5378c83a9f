/** The `check` of `wavetank/test`. It also takes entities, whose system is made of the store's nodes. */

import { inspect } from 'node:util';
import { isEffect, type AnyEffect } from '../../../core/machine/effect.js';
import { isEntity, type AnyEntity } from '../../../core/machine/entity.js';
import type { AnySystem, System } from '../../../sim/system/system.js';
import { mustBeAwaited } from '../../service/check/awaited.js';
import { runTest } from '../../service/check/check.js';
import { validateOptions, type CheckOptions } from '../../service/check/options.js';
import { callingFiles } from '../../service/check/system-source.js';
import { testedSystem } from '../../service/sweep/tested-system.js';
import { noteShell } from '../../service/modules/note-shell.js';
import { isSystem } from '../../service/modules/service-file.js';
import { SWEEP_WORKER } from './workers.js';

/**
 * Runs the seeds of `wavetank sim` until one fails. Then it shrinks that run, writes its files, and rejects with its report; `error.report`
 * has it as data. It also rejects when the verdict is unknown: a run was undecided, a check never had anything to look at, or 200 seeds
 * missed a goal of `sometimes`.
 *
 * @param subject an entity or workflow, a list of them and their effects, or what `entitySystem`, `defineSystem` or `defineProcesses` gives.
 */
export function check<Settings, State, Message, Request, Answer, Stored>(
  subject:
    | System<Settings, State, Message, Request, Answer, Stored>
    | AnyEntity
    | readonly (AnyEntity | AnyEffect)[],
  options: CheckOptions = {},
): Promise<void> {
  return mustBeAwaited(checkSubject(subject, options, callingFiles()));
}

async function checkSubject(
  subject: unknown,
  options: CheckOptions,
  callers: readonly string[],
): Promise<void> {
  noteShell(callers);
  validateOptions(options);
  const source = { callers, worker: SWEEP_WORKER };
  return runTest({
    system: testedSystem(isSystem(subject) ? subject : await systemOf(subject), options),
    options,
    source,
  });
}

async function systemOf(subject: unknown): Promise<AnySystem> {
  const parts: readonly unknown[] = Array.isArray(subject) ? subject : [subject];
  if (parts.every((part) => isEntity(part) || isEffect(part))) {
    const { entitySystem } = await import('../../store/systems.js');
    return entitySystem(parts) as unknown as AnySystem;
  }
  throw new TypeError(
    'check takes an entity, a list of entities, workflows and effects, or what entitySystem, defineSystem or defineProcesses gives. ' +
      `It got ${inspect(subject, { depth: 0, breakLength: Infinity }).slice(0, 200)}`,
  );
}
