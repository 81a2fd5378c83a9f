/**
 * Side clients work beside the clients of a profile while the faults last, and some also afterwards, on keys of their own. They bring the operations that the
 * profiles lack, so that those meet every other feature.
 */

import type { RequestId } from '../../../core/operations/command.js';
import type { RunContext } from '../../system/system.js';
import { drawBelow, streamOf } from '../../world/chance.js';
import { callAt } from '../../world/state.js';
import type { ClientOperation } from '../client-history/history.js';
import { keepsToDrift } from '../leases.js';
import type { NodeWorld } from '../replicas.js';
import type { KeyValueScenario, SideClientName } from '../settings.js';
import { clientEnvironmentOf } from '../transactions/client-environment.js';
import { buckets } from './buckets.js';
import { bursts } from './bursts.js';
import { claims } from './claims.js';
import { crowds } from './crowds.js';
import { diaries } from './diaries.js';
import { erasures } from './erasures.js';
import { extensions } from './extensions.js';
import { historyHolds } from './history-holds.js';
import { inquiries } from './inquiries.js';
import { listings } from './listings.js';
import { names } from './names.js';
import { namesakes } from './namesakes.js';
import { observers } from './observers.js';
import { pairs } from './pairs.js';
import type { Round, RoundContext, SideClient } from './round.js';
import { splits } from './splits.js';
import { statements } from './statements.js';
import { waiters } from './waiters.js';

export const SIDE_CLIENTS: Readonly<Record<SideClientName, SideClient>> = {
  pairs,
  claims,
  buckets,
  statements,
  names,
  namesakes,
  crowds,
  erasures,
  'history holds': historyHolds,
  inquiries,
  diaries,
  observers,
  extensions,
  listings,
  bursts,
  waiters,
  splits,
};

const US_PER_MS = 1_000;
/** A side client waits for an answer for this number of election timeouts. */
const PATIENCE = 5;

/** The rounds after the faults begin after this number of election timeouts, and are given up after this time. */
const RECOVERY = 2;
const CALM_WORK_MS = 15_000;

export interface SideClients {
  /** What the clients have recorded so far. */
  readonly history: ClientOperation[];
  readonly replaced: Set<string>;
  /** The number of workers that have rounds left for the time after the faults. */
  unfinished: number;
}

export function startSideClients(
  world: NodeWorld,
  scenario: KeyValueScenario,
  context: RunContext,
  copying: RoundContext['copying'],
): SideClients {
  const all: SideClients = { history: [], replaced: new Set(), unfinished: 0 };
  for (const name of scenario.settings.sideClients ?? []) {
    const client = SIDE_CLIENTS[name];
    for (let worker = 1; worker <= client.workers; worker += 1) {
      const start = (label: string, isCalm: boolean): void =>
        startWorker(
          world,
          scenario,
          context,
          { client, name: label, isCalm, copying, isStray: worker <= (client.strays ?? 0) },
          all,
        );
      start(`${name} ${worker}`, false);
      if (client.calmRounds === undefined) continue;
      all.unfinished += 1;
      const atMs = scenario.calm.atMs + RECOVERY * scenario.settings.node.electionTimeoutMs;
      callAt(world, atMs * US_PER_MS, () => start(`late ${name} ${worker}`, true));
    }
  }
  return all;
}

interface Worker extends Pick<RoundContext, 'copying'> {
  readonly client: SideClient;
  readonly name: string;
  /** Whether it works after the faults, and not while they last. */
  readonly isCalm: boolean;
  /** See `SideClient.strays`. */
  readonly isStray: boolean;
}

function startWorker(
  world: NodeWorld,
  scenario: KeyValueScenario,
  context: RunContext,
  { client, name, isCalm, isStray, copying }: Worker,
  all: SideClients,
): void {
  const { seed, settings } = scenario;
  const paceUs = settings.node.electionTimeoutMs * US_PER_MS;
  const pauseUs = Math.ceil(client.pauses * paceUs);
  const { ask } = clientEnvironmentOf(world, scenario, context);
  const stream = streamOf(seed, 'side client', name);
  const later = (us: number, call: () => void): void => callAt(world, world.nowUs + us, call);
  const states: RoundContext['states'] = () => world.nodes.flatMap(({ state }) => state ?? []);
  const nowMs = (): number => world.nowUs / US_PER_MS;

  const { history, replaced } = all;
  const isLate = (): boolean => (isCalm ? nowMs() > scenario.calm.atMs + CALM_WORK_MS : world.calm);
  const finish = (): void => {
    if (isCalm) all.unfinished -= 1;
  };

  let requests = 0;

  function begin(number: number): void {
    if (isCalm ? number > (client.calmRounds ?? 0) : requests >= client.requests) return finish();
    const burst = Math.floor(world.nowUs / pauseUs) + 1;
    let draws = 0;
    const below = (bound: number): number => drawBelow(stream, bound, number, (draws += 1));
    const oneOf = <T>(choices: readonly T[]): T => choices[below(choices.length)] as T;
    const reach = (feature: string): void => context.reach(feature);
    const goOn = (work: Round, answer?: Parameters<Round['next']>[0]): void => {
      if (isLate()) return finish();
      const next = work.next(answer);
      if (next.done === true) return begin(number + 1);
      if ('pauseMs' in next.value) return later(1 + next.value.pauseMs * US_PER_MS, () => goOn(work));
      let isOver = false;
      const end = (given?: typeof answer): void => {
        // Continue outside the step of the node.
        if (!isOver) later(0, () => goOn(work, given));
        isOver = true;
      };
      requests += 1;
      const requestId = `s:${name}:${requests}` as RequestId;
      ask(
        client.isInBursts ? burst + (isStray ? 1 << 20 : 0) : below(1 << 20),
        'operation' in next.value ? { requestId, ...next.value } : next.value,
        end,
      );
      later(PATIENCE * paceUs, end);
    };
    const own = `${name.replaceAll(' ', '-')}.${number}`;
    later(client.isInBursts ? burst * pauseUs - world.nowUs : 1 + below(pauseUs), () =>
      goOn(
        client.round({
          settings,
          name: own,
          number,
          isCalm,
          below,
          oneOf,
          states,
          copying,
          reach,
          trustsLeases: keepsToDrift(scenario),
          nowMs,
          history,
          replaced,
        }),
      ),
    );
  }

  begin(1);
}
