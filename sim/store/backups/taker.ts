/**
 * Takes one full or incremental backup at a time, with the production code, into a backup store that sometimes fails. A backup
 * ends when its node crashes.
 *
 * A backup begins with a cut: the phase in which the node fixes one consistent time for all partitions. During the cut, some
 * keys are overwritten and extended, because such writes destroy a key's state at the backup's timestamp.
 */

import { captureBackup } from '../../../core/backup/capture.js';
import { chooseParent } from '../../../core/backup/catalog.js';
import {
  answerCut,
  followCut,
  isBehind,
  lacksReplicas,
  needsLease,
  requestsOfCut,
  startCut,
  type Cut,
  type Images,
} from '../../../core/backup/cut.js';
import { encodeManifest, manifestName, type Manifest } from '../../../core/backup/manifest.js';
import { descendsFrom, recordOfBackup } from '../../../core/backup/taken.js';
import { hexadecimal } from '../../../core/collections/hexadecimal.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import type { Clocks } from '../../../core/machine/machine.js';
import { revision, type NodeId } from '../../../core/machine/units.js';
import type { NodeState } from '../../../core/node/state.js';
import type { ClientAnswer, Operation } from '../../../core/operations/command.js';
import { KeyValueCode, SetFlag } from '../../../core/operations/key-value-command.js';
import { backupLearnerWrite } from '../../../core/placement/backup-learners.js';
import { headOf, mapIn, partitionsOf, rangesOf } from '../../../core/placement/partition-map.js';
import { META_GROUP } from '../../../core/placement/roster.js';
import type { RunContext } from '../../system/system.js';
import { ask } from '../../world/client-link.js';
import { callAt, nodeOf, PropertyBroken } from '../../world/state.js';
import type { NodeObserver } from '../check/node-observer.js';
import type { NodeWorld } from '../replicas.js';
import type { KeyValueScenario } from '../settings.js';
import { mainStateOf } from '../threads/machine.js';
import type { ThreadHooks } from '../threads/run-hooks.js';
import { answerNeed, catalogOf, memoryHost, type MemoryHost } from './memory-host.js';
import { asProperty, type BackupModel, type TakenBackup } from './rules.js';
import { OPERATOR_SPACE } from './scenarios.js';

export interface BackupTaker {
  readonly files: MemoryHost['files'];
  readonly taken: readonly TakenBackup[];
  /** Wraps an observer of the nodes, so that a running backup follows the steps of its node. */
  around(observer: NodeObserver): NodeObserver;
  /** Takes a backup on the node, and then calls `then` once, with undefined if it has failed. */
  take(world: NodeWorld, node: NodeId | undefined, then: (taken: Taken | undefined) => void): void;
}

export interface Taken {
  readonly manifest: Manifest;
  /** Whether the faults had ended when it began. */
  readonly isInCalm: boolean;
}

export interface TakerParts {
  readonly below: (bound: number) => number;
  readonly committed: BackupModel['committed'];
  readonly threads?: Pick<ThreadHooks, 'recall' | 'keepHome'> | undefined;
}

/** A backup under way. */
interface Attempt {
  readonly node: NodeId;
  readonly cut: Cut;
  readonly host: MemoryHost;
  readonly committed: readonly number[];
  /** The backups that the cluster had recorded when this one began. */
  readonly recorded: ReadonlySet<string>;
  /** By group: the time at which the backup's request to that group is sent again, if it has no answer. */
  readonly askAgainUs: Map<number, number>;
  readonly giveUpUs: number;
  readonly isInCalm: boolean;
  /**
   * The time of the next renewal of the lease under which the node gets replicas of the partitions that it lacks; 0 if it has no
   * such lease.
   */
  renewUs: number;
}

const MS = 1_000;
const ASK_AGAIN_MS = 500;
const CUT_TIMEOUT_MS = 8_000;
const RECALL_MS = 7;
const LEASE_MS = 4_000;
const OWN_KEYS = 4;
const CLUSTER = 'simulated';

export function createBackupTaker(
  scenario: KeyValueScenario,
  context: RunContext,
  { below, committed: committedNow, threads }: TakerParts,
): BackupTaker {
  const { partitions, ranges } = scenario.settings;
  const files = new Map<string, Uint8Array>();
  const taken: TakenBackup[] = [];
  /** The ids of the backups whose record the cluster has acknowledged. */
  const recorded = new Set<string>();
  const clocks = new Map<NodeId, Clocks>();
  let world: NodeWorld;
  let attempt: Attempt | undefined;
  let begun = 0;
  let report: (result: Taken | undefined) => void;

  const later = (ms: number, call: () => void): void => callAt(world, world.nowUs + ms * MS, call);

  function end(result?: Taken): void {
    attempt = undefined;
    threads?.keepHome(undefined);
    report(result);
  }

  /** Begins a backup on the node. A backup needs all Raft groups on the main thread, so this first waits until they have moved there. */
  function beginOn(node: NodeWorld['nodes'][number] | undefined, waitedMs: number): void {
    const now = node && clocks.get(node.id);
    if (node?.state === undefined || now === undefined || waitedMs > CUT_TIMEOUT_MS) return end();
    threads?.keepHome(node.id);
    // An order to move a group may still wait in the node's inbox.
    if (threads !== undefined && (!threads.recall(node.id) || node.inbox.length > 0))
      return later(RECALL_MS, () => beginOn(node, waitedMs + RECALL_MS));
    const host = memoryHost(files);
    const cut = startCut(
      mainStateOf(node.state),
      now,
      { partitions, readsMap: scenario.settings.node.meta },
      (image) => {
        host.pins[image] = new Map(nodeOf(world, node.id).disk.durable);
      },
    );
    const committed = committedNow();
    // A backup after the faults gets a longer timeout. It must succeed, and slow disks and links stay slow after the faults.
    const giveUpUs = world.nowUs + (world.calm ? 4 : 1) * CUT_TIMEOUT_MS * MS;
    attempt = {
      node: node.id,
      cut,
      host,
      committed,
      recorded: new Set(recorded),
      askAgainUs: new Map(),
      giveUpUs,
      isInCalm: world.calm,
      renewUs: 0,
    };
    poll(attempt, 0);
  }

  /**
   * Sends the requests that the backup needs until it has its images of the node's state. The intervals between polls grow, so
   * that a slow backup does not fill the Raft logs.
   */
  function poll(own: Attempt, round: number): void {
    const { node, cut, askAgainUs } = own;
    if (attempt !== own || (cut.images === undefined && world.nowUs > own.giveUpUs)) return end();
    if (cut.images !== undefined) return capture(own, cut.images);
    for (const request of requestsOfCut(cut)) {
      if (world.nowUs < (askAgainUs.get(request.group) ?? 0)) continue;
      askAgainUs.set(request.group, world.nowUs + ASK_AGAIN_MS * MS);
      ask(world, node, request.call, (answer) => {
        if (answer.reason === undefined) askAgainUs.delete(request.group);
        if (attempt === own) answerCut(cut, request, answer as ClientAnswer);
      });
    }
    if (lacksReplicas(cut)) context.reach('backup by a node that lacks partitions');
    if (needsLease(cut) && world.nowUs >= own.renewUs) {
      own.renewUs = world.nowUs + (LEASE_MS / 4) * MS;
      writeLease(own, LEASE_MS);
    }
    if (!world.calm) ask(world, node, { operation: drawWrite() }, () => undefined);
    later(1 + below(2 + ((round * round) >>> 2)), () => poll(own, round + 1));
  }

  function writeLease({ node, cut }: Attempt, leaseMs?: number): void {
    const operation = backupLearnerWrite(cut.state.identity?.member ?? node, leaseMs);
    ask(world, node, { operation, isInternal: true }, () => undefined);
  }

  function drawWrite(): Operation {
    const key = `${OPERATOR_SPACE}${ranges === undefined ? '-' : '/'}${below(OWN_KEYS)}`;
    const expiresMs = 200 + below(20_000);
    const kind = below(8);
    if (kind < 2) return { type: 'Extend', key, expiresMs };
    if (kind === 2) return { type: 'Delete', key };
    const value = new Uint8Array(below(4) === 0 ? 600 : 2).fill(below(256));
    // In two seeds of three, half of the keys are written without keeping their old versions.
    const flags = /[02]$/.test(key) && scenario.seed % 3 !== 0 ? SetFlag.noRevision : SetFlag.set;
    const set = { type: 'Set', key, value, flags, compareValue: null, compareRevision: revision(0) } as const;
    return kind < 6 ? { ...set, expiresMs } : set;
  }

  function capture(own: Attempt, images: Images): void {
    threads?.keepHome(undefined);
    if (own.renewUs > 0) writeLease(own);
    const identity = { cluster: CLUSTER, clusterId: images.after.identity?.cluster ?? '' };
    const choice = below(4) === 0 ? undefined : chooseParent(catalogOf(files), identity, undefined);
    if (choice?.parent !== undefined && isBehind(images, choice.parent.timeMs))
      throw new PropertyBroken(
        'backups have all earlier commits',
        `node ${own.node} is behind the last backup`,
      );
    if (
      choice?.parent !== undefined &&
      own.recorded.has(choice.parent.id) &&
      !descendsFrom(images, choice.parent)
    )
      throw new PropertyBroken(
        'backups have all earlier commits',
        `node ${own.node} has no record of the last backup`,
      );
    const task = captureBackup(images, {
      id: `00000000-0000-4000-8000-${hexadecimal((begun += 1), 12)}`,
      requested: choice === undefined ? 'Full' : 'Incremental',
      parent: choice?.parent,
      substitution: null,
      cluster: CLUSTER,
      node: own.node,
      createdMs: begun,
      partBytes: [100, 2_000, 1 << 20][below(3)] as number,
    });
    const failsAt = !own.isInCalm && below(8) === 0 ? below(4) : Infinity;
    let puts = 0;
    let next = asProperty(() => task.next());
    const proceed = (): void => {
      if (attempt !== own) return end();
      for (let count = 0; next.done !== true; count += 1) {
        if (count === 50) return later(1 + below(20), proceed);
        if (next.value.type === 'Put' && (puts += 1) > failsAt) return end();
        const given = answerNeed(own.host, next.value);
        next = asProperty(() => task.next(given));
      }
      record(own, next.value, choice?.parent);
      publish(own, images, next.value);
    };
    proceed();
  }

  function record({ node, cut }: Attempt, manifest: Manifest, parent: Manifest | undefined): void {
    const operation = recordOfBackup(cut.state, manifest, parent);
    if (operation === undefined) return;
    ask(world, node, { operation, isInternal: true }, (answer) => {
      if ((answer as ClientAnswer).code === KeyValueCode.set) recorded.add(manifest.id);
    });
  }

  function publish({ committed, isInCalm }: Attempt, images: Images, manifest: Manifest): void {
    files.set(manifestName(manifest.id), encodeManifest(manifest, undefined));
    const { before, after } = images;
    const map = mapIn(partitions, radixGet(after.groups, META_GROUP)?.partition);
    taken.push({
      manifest,
      committed,
      before: indexesOf(before),
      after: indexesOf(after),
      ranges: rangesOf(map),
    });
    if (headOf(map).move !== undefined) context.reach('backup during a move');
    if (partitionsOf(map).length > partitions) context.reach('backup of split ranges');
    context.reach(manifest.parent === null ? 'full backup' : 'incremental backup');
    if (images.late.size > 0) context.reach('key changed during a cut');
    end({ manifest, isInCalm });
  }

  return {
    around: (observer) => ({
      started(node, boot, step, version) {
        observer.started(node, boot, step, version);
        clocks.set(node, boot.now);
      },
      stepped(node, before, turn, step, bent) {
        observer.stepped(node, before, turn, step, bent);
        clocks.set(node, turn.now);
        if (attempt?.node === node) followCut(attempt.cut, step, turn.now);
      },
      synced: (node, writes) => observer.synced(node, writes),
      crashed(node) {
        observer.crashed(node);
        if (attempt?.node === node) attempt = undefined;
      },
    }),
    files,
    taken,
    take(opened, node, then) {
      [world, report] = [opened, then];
      beginOn(node === undefined ? undefined : nodeOf(world, node), 0);
    },
  };
}

/** The log index that the node has applied in each group, by group id. */
function indexesOf({ groups }: NodeState): readonly number[] {
  const indexes: number[] = [];
  radixForEach(groups, ({ partition }, group) => void (indexes[group] = partition.applied));
  return indexes;
}
