/**
 * Side clients work beside the clients of a profile while the faults last, on keys of their own. They bring the operations that the
 * profiles lack, so that those meet every other feature.
 */

import type { RequestId } from '../../../core/operations/command.js';
import type { RunContext } from '../../system/system.js';
import { drawBelow, streamOf } from '../../world/chance.js';
import { callAt } from '../../world/world.js';
import type { NodeWorld } from '../replicas.js';
import type { KeyValueScenario, SideClientName } from '../settings.js';
import { clientEnvironmentOf } from '../transactions/client-environment.js';
import { buckets } from './buckets.js';
import { claims } from './claims.js';
import { crowds } from './crowds.js';
import { diaries } from './diaries.js';
import { erasures } from './erasures.js';
import { historyHolds } from './history-holds.js';
import { inquiries } from './inquiries.js';
import { names } from './names.js';
import { pairs } from './pairs.js';
import type { Round, RoundContext, SideClient } from './round.js';
import { statements } from './statements.js';

export const SIDE_CLIENTS: Readonly<Record<SideClientName, SideClient>> = {
  pairs,
  claims,
  buckets,
  statements,
  names,
  crowds,
  erasures,
  'history holds': historyHolds,
  inquiries,
  diaries,
};

const US_PER_MS = 1_000;
/** A side client waits for an answer for this number of election timeouts. */
const PATIENCE = 5;

export function startSideClients(world: NodeWorld, scenario: KeyValueScenario, context: RunContext): void {
  for (const name of scenario.settings.sideClients ?? []) {
    const client = SIDE_CLIENTS[name];
    for (let worker = 1; worker <= client.workers; worker += 1)
      startWorker(world, scenario, context, client, `${name} ${worker}`);
  }
}

function startWorker(
  world: NodeWorld,
  scenario: KeyValueScenario,
  context: RunContext,
  client: SideClient,
  name: string,
): void {
  const { seed, settings } = scenario;
  const paceUs = settings.node.electionTimeoutMs * US_PER_MS;
  const pauseUs = Math.ceil(client.pauses * paceUs);
  const { ask } = clientEnvironmentOf(world, scenario, context);
  const stream = streamOf(seed, 'side client', name);
  const later = (us: number, call: () => void): void => callAt(world, world.nowUs + us, call);
  const states: RoundContext['states'] = () => world.nodes.flatMap(({ state }) => state ?? []);

  let requests = 0;

  function begin(number: number): void {
    if (requests >= client.requests) return;
    const burst = Math.floor(world.nowUs / pauseUs) + 1;
    let draws = 0;
    const below = (bound: number): number => drawBelow(stream, bound, number, (draws += 1));
    const oneOf = <T>(choices: readonly T[]): T => choices[below(choices.length)] as T;
    const reach = (feature: string): void => context.reach(feature);
    const goOn = (work: Round, answer?: Parameters<Round['next']>[0]): void => {
      if (world.calm) return;
      const next = work.next(answer);
      if (next.done === true) return begin(number + 1);
      let isOver = false;
      const end = (given?: typeof answer): void => {
        // Continue outside the step of the node.
        if (!isOver) later(0, () => goOn(work, given));
        isOver = true;
      };
      requests += 1;
      const requestId = `s:${name}:${requests}` as RequestId;
      ask(
        client.isInBursts ? burst : below(1 << 20),
        'operation' in next.value ? { requestId, ...next.value } : next.value,
        end,
      );
      later(PATIENCE * paceUs, end);
    };
    const own = `${name.replaceAll(' ', '-')}.${number}`;
    later(client.isInBursts ? burst * pauseUs - world.nowUs : 1 + below(pauseUs), () =>
      goOn(client.round({ settings, name: own, number, below, oneOf, states, reach })),
    );
  }

  begin(1);
}
