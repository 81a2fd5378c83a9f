/**
 * A run of several simulated months that looks for leaks. After each round and the idle time that follows it, every part of every
 * node's state, feed and disk is measured. All parts must stop growing under churn, and return near their first size when
 * everything is deleted.
 */

import { nodeId } from '../../../core/machine/units.js';
import { isClientAnswer, type NodeAnswer, type NodeRequest } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeState } from '../../../core/node/state.js';
import type { RequestId } from '../../../core/operations/command.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { createKeyPages } from '../check/key-pages.js';
import { isErrored, isInvalid, isPutOff } from '../check/reference.js';
import { checkConvergence, describeReplicas, hashFinal, type NodeWorld } from '../replicas.js';
import type { KeyValueScenario } from '../settings.js';
import type { RunContext, RunHooks } from '../../system/system.js';
import { hashValue } from '../../trace/state-hash.js';
import { drawBetween, streamOf } from '../../world/chance.js';
import { ask } from '../../world/client-link.js';
import { callAt, failureBy, PropertyBroken } from '../../world/state.js';
import { nameOfRound, workOfRound, type Work } from './churn.js';
import { createFeeds } from './feeds.js';
import { watchLifetimes } from './lifetimes.js';
import { CHURN, HOUR_MS, LAST_RESTART, ROUNDS, startOfRound } from './scenario.js';
import { addPart, addParts, grownParts, type Sizes } from './sizes.js';

const US_PER_MS = 1_000;
/**
 * The number of consecutive rounds in which a size must be too large to count as a leak, because logs and histories grow and
 * shrink in cycles.
 */
const WINDOW = 3;
/** The sizes up to this round are the baseline with which the last rounds of churn are compared. */
const LAST_USUAL = LAST_RESTART + WINDOW;

export function beginMonths(
  scenario: KeyValueScenario,
  context: RunContext,
): RunHooks<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored> {
  const stream = streamOf(scenario.seed, 'client', 'months');
  const pages = createKeyPages();
  const feeds = createFeeds(scenario);
  const lifetimes = watchLifetimes(scenario, () => context.nowUs() / US_PER_MS);
  /** The sizes measured after each round. */
  const samples: Sizes[] = [];
  /**
   * With `maxKeyBytesInMemory` at 0, key pages move between memory and the disk. So the sizes during the work count towards the
   * baseline too.
   */
  const busy: { readonly round: number; readonly sizes: Sizes }[] = [];
  const isCold = scenario.settings.node.maxKeyBytesInMemory === 0;
  let nodes: NodeWorld['nodes'] = [];
  let [asked, answered, attempts] = [0, 0, 0];

  function measure(): Sizes {
    const sizes: Sizes = new Map();
    for (const { id, state, disk } of nodes) {
      addParts(sizes, 'state', state);
      const feed = feeds.byNode.get(id);
      addParts(sizes, 'feed', feed && { ...feed, state: undefined });
      for (const [key, record] of disk.durable) addPart(sizes, `disk.${record.type}`, [key, record]);
    }
    return sizes;
  }

  /** Repeats a request until its outcome is known. The pauses grow, because an election takes hours. */
  function request(world: NodeWorld, given: NodeRequest, then: (answer: NodeAnswer) => void): void {
    asked += 1;
    const isPlain = 'operation' in given;
    const named = isPlain ? { ...given, requestId: `c:${asked}` as RequestId } : given;
    const attempt = (pauseMs: number): void => {
      attempts += 1;
      let isOver = false;
      const again = (): void => {
        if (isOver) return;
        isOver = true;
        callAt(world, world.nowUs + pauseMs * US_PER_MS, () => attempt(Math.min(8 * pauseMs, HOUR_MS)));
      };
      ask(world, nodeId(drawBetween(stream, 1, scenario.nodes, attempts)), named, (answer) => {
        if (isOver) return;
        if (isClientAnswer(answer) && isPutOff(answer)) return again();
        if (isWrong(answer))
          throw new PropertyBroken(
            'answers make sense',
            `request ${asked} was refused: ${JSON.stringify(answer)}`,
          );
        isOver = true;
        answered += 1;
        then(answer);
      });
      callAt(world, world.nowUs + 2 * scenario.settings.node.requestTimeoutMs * US_PER_MS, again);
    };
    attempt(100);
  }

  function runRound(world: NodeWorld, round: number): void {
    if (round > 0) samples.push(measure());
    if (round === ROUNDS) return;
    const closeWatches = feeds.watch(nameOfRound(round));
    const work = (function* (): Work {
      yield* lifetimes(round);
      yield* workOfRound(round);
    })();
    const advance = (answer?: NodeAnswer): void => {
      if (isCold && round <= LAST_USUAL && asked % 8 === 0) busy.push({ round, sizes: measure() });
      const next = work.next(answer);
      if (next.done !== true) return request(world, next.value, advance);
      closeWatches();
      callAt(world, startOfRound(round + 1) * US_PER_MS, () => runRound(world, round + 1));
    };
    advance();
  }

  function checkSizes(): void {
    const lastOf = (round: number): readonly Sizes[] => samples.slice(round + 1 - WINDOW, round + 1);
    const upTo = (last: number): readonly Sizes[] => [
      ...samples.slice(0, last + 1),
      ...busy.filter(({ round }) => round <= last).map(({ sizes }) => sizes),
    ];
    const growing = grownParts(upTo(LAST_USUAL), lastOf(CHURN.last), scenario.nodes);
    if (growing.length > 0)
      throw new PropertyBroken(
        'sizes level off',
        `in weeks of steady churn these grew: ${growing.join('; ')}`,
      );
    const left = grownParts(upTo(CHURN.first - 1), lastOf(ROUNDS - 1), scenario.nodes);
    if (left.length > 0)
      throw new PropertyBroken(
        'space is given back',
        `everything is deleted, but these have grown since the start: ${left.join('; ')}`,
      );
  }

  return {
    observer: {
      ...feeds.observer,
      started(node, boot, step, version) {
        pages.note(step.effects);
        feeds.observer.started(node, boot, step, version);
      },
      stepped(node, before, turn, step, bent) {
        pages.note(step.effects);
        feeds.observer.stepped(node, before, turn, step, bent);
      },
    },
    startClients(world) {
      ({ nodes } = world);
      callAt(world, startOfRound(0) * US_PER_MS, () => runRound(world, 0));
    },
    unfinished: () => (samples.length < ROUNDS ? 1 : 0),
    settled: () => true,
    describe: (healed) => `round ${samples.length}; ${describeReplicas(nodes, healed)}`,
    judge() {
      const failure =
        failureBy(() => checkConvergence(pages.wholeNodes(nodes)), context.nowUs()) ??
        failureBy(checkSizes, context.nowUs());
      return { verdict: failure === undefined ? 'valid' : 'invalid', failure };
    },
    checked: () => ({ 'sizes over months': samples.length === ROUNDS }),
    operations: () => ({ asked, answered }),
    finalHash: () => hashValue(pages.wholeNodes(nodes).map(({ state }) => hashFinal(state))),
  };
}

/** Whether the answer is an error. That fails the run, because refused requests would create no data and so hide leaks. */
function isWrong(answer: NodeAnswer): boolean {
  if (isClientAnswer(answer)) return isErrored(answer) || isInvalid(answer);
  return (
    'code' in answer && (answer.code === KeyValueCode.errored || answer.code === KeyValueCode.invalidInput)
  );
}
