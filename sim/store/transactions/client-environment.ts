/** Connects the simulated clients of transactions to the simulator's clock and nodes. */

import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeState } from '../../../core/node/state.js';
import type { RunContext } from '../../system/system.js';
import { drawOne, streamOf } from '../../world/chance.js';
import { ask } from '../../world/client-link.js';
import { callAt, nodesInUse, type World } from '../../world/state.js';
import type { KeyValueScenario } from '../settings.js';
import type { AnyAnswer, AnyRequest, ClientEnvironment } from './asking.js';

const MS = 1_000;

export function clientEnvironmentOf(
  world: World<NodeState, NodeMessage, AnyRequest, AnyAnswer, Stored>,
  { seed, workload, settings }: Pick<KeyValueScenario, 'seed' | 'workload' | 'settings'>,
  context: RunContext,
): ClientEnvironment {
  const stream = streamOf(seed, 'transaction client');
  return {
    nowUs: () => world.nowUs,
    isCalm: () => world.calm,
    later: (us, call) => callAt(world, world.nowUs + us, call),
    ask(salt, request, hear) {
      // After the faults have ended, clients ask only healed nodes.
      const nodes = world.calm ? world.nodes.filter(({ calm }) => calm) : nodesInUse(world);
      const { id } = drawOne(stream, nodes.length > 0 ? nodes : world.nodes, salt);
      ask(world, id, request, (answer) => hear(answer, id));
    },
    takesConditions: settings.conditions === true,
    timeoutUs: workload.clientTimeoutMs * MS,
    reach: (feature) => context.reach(feature),
  };
}
