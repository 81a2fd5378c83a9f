/**
 * Erases a key with its history, in steps of one command each. The first deletes the key if it lives, and watchers see that. The next ones
 * strip it (`reclaim.ts`), until the outcome says that it does not exist. Its entry stays, so its revisions do not repeat.
 */

import { compareTimestamps } from '../../clock/hybrid-clock.js';
import { mapGet } from '../../collections/ordered-map.js';
import { KeyValueCode } from '../../operations/command.js';
import { refusal } from '../../operations/operation.js';
import type { Change, Contents } from '../contents.js';
import { floorOf } from '../mvcc/retention.js';
import { deathOf, KEY_MORTALITY } from './mortality.js';
import { reclaim } from './reclaim.js';

/** As `freedBytes`: every replica takes a checkpoint at once, because its log and its snapshot have the values too. */
export const CHECKPOINT_NOW: number = Number.MAX_SAFE_INTEGER;

/** The reason in the last outcome, if the key was never written, or retention has removed it. */
export const NO_ENTRY: string = 'the key has no entry';

/** Undefined for a key that lives and may be erased: it is deleted like any other. */
export function eraseKey(contents: Contents, key: string): Change | undefined {
  const entry = mapGet(contents.keys, key);
  const death = entry && deathOf(entry);
  const floor = floorOf(contents);
  if (
    entry !== undefined &&
    floor !== undefined &&
    (death === undefined || compareTimestamps(death, floor) > 0)
  ) {
    const reason = 'a hold protects its history';
    return { contents, outcome: refusal(KeyValueCode.errored), reason };
  }
  if (entry !== undefined && death === undefined) return undefined;
  const rules = { keys: [key], locks: [], stripBeforeMs: Number.MAX_SAFE_INTEGER, removeBeforeMs: 0 };
  const { contents: after, pages: removed, values, freedBytes } = reclaim(contents, rules);
  const left = mapGet(after.keys, key);
  const isDone = left === undefined || !KEY_MORTALITY.hasRemains(left);
  const pages = { written: [], removed, values, freedBytes: isDone ? CHECKPOINT_NOW : freedBytes };
  if (entry === undefined)
    return { contents, outcome: refusal(KeyValueCode.doesNotExist), reason: NO_ENTRY, pages };
  if (isDone) return { contents: after, outcome: refusal(KeyValueCode.doesNotExist), pages };
  const reason = 'its range is moving, or its history is too long for one command';
  return { contents: after, outcome: refusal(KeyValueCode.mustRetry), reason, pages };
}
