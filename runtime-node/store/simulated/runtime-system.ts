/**
 * A simulated system that tests Wavetank's own Node.js runtime: two clients and three nodes, with the real client, API, machine
 * host, transport and log files.
 */

import type { ProcessSystem } from '../../../sim/tester/processes/system.js';
import type { AnyHintedSystem } from '../../../sim/system/system.js';
import { judgeClients, PACE_MS, watchClients } from '../../../sim/store/processes/client-checks.js';
import { WRITE_ROUTES } from '../../../sim/store/processes/late-writes.js';
import { ofDefaultLength } from '../../../sim/store/processes/run-length.js';
import { RUNTIME_SYSTEM } from '../../service/modules/trace-source.js';
import { defineProcesses } from '../../tester/programs/define.js';
import { programOf } from '../../tester/programs/program.js';
import { nodePrograms, ownCode } from './cluster.js';
import { drawSettings } from './runtime-settings.js';

export function runtimeSystem(): ProcessSystem {
  const nodes = nodePrograms(3, { env: { WAVETANK_HOSTS_WALLETS: 'true' } }, true);
  const code = ownCode('client-program');
  const endpoints = Object.keys(nodes).map((host) => `http://${host}:2070`);
  const clients = {
    alice: programOf(code, { argv: endpoints, env: { HAS_MIRRORS: 'true' } }),
    bob: programOf(code, { argv: endpoints.toReversed() }),
  };
  // A user's programs first run without faults, to see that they work at all. These are known to.
  const { firstProfile: _, ...system }: ProcessSystem & Pick<AnyHintedSystem, 'firstProfile'> =
    defineProcesses({
      name: RUNTIME_SYSTEM,
      processes: { ...nodes, ...clients },
      paceMs: PACE_MS,
      env: drawSettings,
      watch: () => watchClients(Object.keys(clients)),
      judge: judgeClients,
      sometimes: Object.values(WRITE_ROUTES),
    });
  return { ...system, storm: (seed) => ofDefaultLength(system.storm(seed)) };
}
