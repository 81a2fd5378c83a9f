/** Key ranges: the map, and the calls that change it. */

import {
  isDeterminate,
  isRangeSuccess,
  type RangeAnswer,
  type RangeCommand,
} from '../../../core/messages/range-admin.js';
import type { RangeDescriptor as MapRange } from '../../../core/placement/map-records.js';
import { rangesOf, type PartitionMap } from '../../../core/placement/partition-map.js';
import type {
  KeySpaceRanges,
  MergeAnswer,
  RangeDescriptor,
  RangeMap,
  RangePlan,
  RegisterAnswer,
  SplitAnswer,
  UnregisterAnswer,
} from '../protocol/range-answers.js';
import type { Caller } from '../../service/security/gate.js';
import { mapOf } from '../ranges/service.js';
import type { PlacementBackend } from './placement.js';
import type { RequestReader } from './request-reader.js';
import { visibleRanges } from './visible-ranges.js';

export function rangeMap(backend: PlacementBackend, reader: RequestReader): RangeMap {
  const keySpaces = keySpacesFor(backend, reader.text('keySpace'));
  return {
    initialized: backend.health().initialized,
    localEndpoint: backend.status().peerAddress,
    keySpaces,
  };
}

/** The key spaces as the backend's caller may see them. A node without an access file has no callers, and shows all. */
export function keySpacesFor(
  backend: PlacementBackend & { readonly caller?: Caller },
  only: string,
): readonly KeySpaceRanges[] {
  const spaces = keySpacesOf(mapOf(backend), only);
  return backend.caller === undefined ? spaces : visibleRanges(spaces, backend.caller.user().grants);
}

/** The registered key spaces with their ranges. @param only the name of one key space, or empty for all. */
export function keySpacesOf(map: PartitionMap, only: string): readonly KeySpaceRanges[] {
  const spaces = new Map<string, RangeDescriptor[]>();
  for (const range of rangesOf(map, only === '' ? undefined : only)) {
    const descriptors = spaces.get(range.keySpace) ?? [];
    descriptors.push(descriptorOf(range));
    spaces.set(range.keySpace, descriptors);
  }
  return [...spaces]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([keySpace, descriptors]) => ({ keySpace, routingMode: 'KeyRange', descriptors }));
}

function descriptorOf({ start, end, partition, generation }: MapRange): RangeDescriptor {
  return {
    startKey: start === '' ? null : start,
    endKey: end === '' ? null : end,
    partitionId: partition,
    generation,
  };
}

export async function registerRange(
  backend: PlacementBackend,
  reader: RequestReader,
): Promise<RegisterAnswer> {
  const keySpace = reader.text('keySpace');
  const answer = await ask(backend, { type: 'RegisterKeySpace', keySpace });
  return {
    ...outcomeOf<RegisterAnswer>(answer),
    seeded: answer.status === 'Seeded',
    ...routingOf(backend, keySpace),
  };
}

export async function unregisterRange(
  backend: PlacementBackend,
  reader: RequestReader,
): Promise<UnregisterAnswer> {
  const keySpace = reader.text('keySpace');
  const answer = await ask(backend, { type: 'UnregisterKeySpace', keySpace });
  return { ...outcomeOf<UnregisterAnswer>(answer), ...routingOf(backend, keySpace) };
}

export async function splitRange(backend: PlacementBackend, reader: RequestReader): Promise<SplitAnswer> {
  const answer = await ask(backend, {
    type: 'SplitRange',
    keySpace: reader.text('keySpace'),
    splitKey: reader.text('splitKey'),
  });
  const { partition: newPartitionId = 0, generation: newGeneration = 0 } = answer;
  return {
    ...outcomeOf<SplitAnswer>(answer),
    newPartitionId,
    newGeneration,
    ...moveOutcomeOf(backend, answer),
  };
}

export async function mergeRanges(backend: PlacementBackend): Promise<MergeAnswer> {
  const asked = await ask(backend, { type: 'MergeRanges' });
  // If no key space can be registered, there is nothing to merge.
  const answer: RangeAnswer =
    asked.status === 'KeyRangeDisabled' ? { ...asked, status: 'Completed', reason: '' } : asked;
  return { ...outcomeOf<MergeAnswer>(answer), merges: answer.merges ?? 0, ...moveOutcomeOf(backend, answer) };
}

export async function planRanges(backend: PlacementBackend): Promise<RangePlan> {
  const answer = await ask(backend, { type: 'MeasureRanges' });
  const ranges = (answer.ranges ?? []).map(({ keys, writesPerSecond, planned, ...range }) => ({
    keySpace: range.keySpace,
    ...descriptorOf(range),
    keys,
    writesPerSecond,
    planned: planned === undefined ? null : { splitKey: null, ...planned },
  }));
  const { leaderUrl } = moveOutcomeOf(backend, answer);
  return { ...outcomeOf<RangePlan>(answer), ranges, ...(leaderUrl === undefined ? {} : { leaderUrl }) };
}

async function ask({ ranges }: PlacementBackend, command: RangeCommand): Promise<RangeAnswer> {
  const problem = problemWith(command);
  if (problem !== undefined) return { family: 'ranges', status: 'InvalidInput', reason: problem };
  if (ranges === undefined)
    return { family: 'ranges', status: 'KeyRangeDisabled', reason: 'this node has no partition map' };
  return ranges.ask(command);
}

function problemWith(command: RangeCommand): string | undefined {
  if (!('keySpace' in command)) return undefined;
  const { keySpace } = command;
  if (keySpace === '') return 'keySpace is empty';
  if (keySpace.endsWith('/meta')) return 'keySpace must not end in "/meta"';
  return command.type === 'SplitRange' && command.splitKey === '' ? 'splitKey is empty' : undefined;
}

/** The common fields of an answer about ranges. The type argument narrows `status`, because each command has only some of the statuses. */
function outcomeOf<Answer extends { readonly status: string }>({
  status,
  reason,
}: RangeAnswer): {
  readonly success: boolean;
  readonly status: Answer['status'];
  readonly reason: string | null;
} {
  return { success: isRangeSuccess(status), status, reason: reason === '' ? null : reason };
}

function routingOf(
  backend: PlacementBackend,
  keySpace: string,
): Pick<RegisterAnswer, 'routingMode' | 'descriptorCount'> {
  const descriptorCount = rangesOf(mapOf(backend), keySpace).length;
  return { routingMode: descriptorCount === 0 ? 'Hash' : 'KeyRange', descriptorCount };
}

function moveOutcomeOf(
  { ranges }: PlacementBackend,
  { status }: RangeAnswer,
): Pick<SplitAnswer, 'determinate' | 'leaderHint' | 'leaderUrl'> {
  const determinate = isDeterminate(status);
  if (status !== 'NotLeader') return { determinate, leaderHint: null };
  const leader = ranges?.otherLeader();
  return { determinate, leaderHint: leader?.endpoint ?? null, leaderUrl: leader?.url ?? null };
}
