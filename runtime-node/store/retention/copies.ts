/** Describes, for the operator, the places that may still have erased values and that no compaction reaches. */

import { readdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { mapGet } from '../../../core/collections/ordered-map.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { META_GROUP, nameNodes, ROSTER_KEY } from '../../../core/placement/roster.js';
import { decodeRoster } from '../../../core/wire/records/roster.js';
import { parseFileName } from '../../adapter/recorder/files.js';
import { isSetAside } from '../../adapter/storage/set-aside.js';
import { reasonOf } from '../../adapter/storage/trouble.js';
import type { RetentionNode } from './node.js';

/** A backup store that does not answer within this time is reported without listing its contents. */
const LISTING_MS = 5_000;

/**
 * Lists the places that may still have erased values, such as backups and recordings. A place that nodes share gets the same text
 * on each node, so that duplicates can be dropped.
 */
export async function otherCopies(node: RetentionNode): Promise<readonly string[]> {
  const { storage, backups, recordingFolders } = node;
  const own = nameNodes([node.options.node]);

  async function inFolder(
    given: string,
    tell: (names: string[], folder: string) => string[],
  ): Promise<string[]> {
    const folder = resolve(given);
    try {
      return tell(await readdir(folder), folder);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      return [`${folder} on ${own}, which cannot be read: ${reasonOf(error)}`];
    }
  }

  const found = await Promise.all([
    inFolder(storage.folder, (names, folder) =>
      names
        .filter(isSetAside)
        .map((name) => `${join(folder, name)} on ${own}: delete it when the node has its data back`),
    ),
    ...[...new Set(recordingFolders)].map((each) =>
      inFolder(each, (names, folder) =>
        names.some((name) => parseFileName(name)?.isRedacted === false)
          ? [`the recordings in ${folder} on ${own}: restart the node, and delete those of earlier runs`]
          : [],
      ),
    ),
    backups?.restoreRoot === undefined
      ? []
      : inFolder(backups.restoreRoot, (names, folder) =>
          names.length === 0 ? [] : [`the restored folders in ${folder} on ${own}: delete them`],
        ),
    inBackups(node),
  ]);
  return [...found.flat(), ...onFormerMembers(node)];
}

async function inBackups({ backups }: RetentionNode): Promise<readonly string[]> {
  if (backups === undefined) return [];
  const listed = await Promise.race([
    backups.list().catch(() => undefined),
    sleep(LISTING_MS, undefined, { ref: false }),
  ]);
  return listed?.length === 0
    ? []
    : [`the backups in ${backups.store}: take a full backup, and delete the older ones`];
}

/**
 * Lists the data folders of former members, from the history of the roster (the member list) in the meta partition. A node whose
 * disk was replaced counts as a new member, so its old folder is listed too.
 */
function onFormerMembers({ host, options }: RetentionNode): readonly string[] {
  const { groups, identity } = host.state();
  const meta = radixGet(groups, META_GROUP)?.partition;
  const entry = meta && mapGet(meta.keys, ROSTER_KEY);
  if (entry === undefined) return [];
  const [now = [], ...earlier] = [entry, ...entry.history].map(({ value }) => {
    const roster = value instanceof Uint8Array ? decodeRoster(value) : undefined;
    return roster?.ok === true ? roster.value.members : [];
  });
  const founders = [...options.voters, ...(identity?.founders ?? []).map(({ node }) => node)];
  const former = [...founders.map((node) => ({ node, since: 0 })), ...earlier.flat()]
    .filter((was) => !now.some(({ node, since }) => node === was.node && since === was.since))
    .map(({ node }) => nameNodes([nodeOfMember(node)]));
  if (earlier.length < entry.revision)
    former.push(`any node before version ${entry.revision + 1 - earlier.length} of the members`);
  return [...new Set(former)].map(
    (who) => `the former data folder of ${who}, which was removed or replaced: delete it if it still exists`,
  );
}
