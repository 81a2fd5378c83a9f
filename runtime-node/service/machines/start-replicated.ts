/** A node of a replicated service in the user's own process. The client talks to its host as to one endpoint, without a socket. */

import { readValue, writeValue } from '../../../core/data/tagged-json.js';
import { present } from '../../../core/machine/assert.js';
import { codeIn } from '../../../core/replicated/carried.js';
import { problemWithRequest, refused } from '../../../core/replicated/protocol.js';
import type { ReplicatedState } from '../../../core/replicated/state.js';
import type { Replicated } from '../../../sim/replicated/definition.js';
import { Pacing } from '../client/attempts.js';
import type { Exchange } from '../client/http.js';
import type { MachineNodes } from '../machine-clients/machine-nodes.js';
import { connect, type ReplicatedClient } from '../machine-clients/replicated-client.js';
import type { MachineBackups } from './api.js';
import type { AnyHost } from './hosting.js';
import type { ProcessOptions } from './process-options.js';
import type { MachineServer, MachineServerOptions } from './server.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { ANY, refuseUnknown, type Known } from '../../../core/machine/known-options.js';
import { hostOptions } from './settings.js';

/** The news that a node has gained or lost the lead. */
export interface Leadership {
  readonly isLeader: boolean;
  /** The term in which the node leads, or has led. No two leaders of a cluster have the same, and a later leader has a higher one. */
  readonly term: number;
}

/** The options of `startReplicated` that other nodes do not have. */
interface OwnOptions {
  readonly dataFolder: string;
  readonly timeoutMs?: number;
  readonly onLeadership?: ((news: Leadership) => void) | undefined;
}

const ANY_PORT = { host: '127.0.0.1', port: 0 };
const OWN: Known<OwnOptions> = { dataFolder: ANY, timeoutMs: ANY, onLeadership: ANY };

type OpenBackups = (host: AnyHost, options: ProcessOptions) => Promise<MachineBackups>;

/** `store/replicated/start.ts` adds backups, and has the public function. @throws StartRefused with what is wrong and what to do. */
export async function startOwnNode<State, Command, Reply, Reads, Input>(
  system: Replicated<State, Command, Reply, Reads, Input>,
  options: Partial<MachineServerOptions> & OwnOptions,
  added: { readonly options: object; readonly openBackups?: OpenBackups | undefined },
): Promise<ReplicatedClient<Command | Input, Reply, Reads>> {
  const code = codeIn(system);
  if (code !== undefined)
    refuseUnknown(
      'startReplicated',
      options,
      { ...OWN, ...hostOptions(true), ...added.options },
      StartRefused,
    );
  if (code === undefined || typeof options?.dataFolder !== 'string')
    throw new StartRefused('startReplicated takes what defineReplicated gave, and then { dataFolder }');
  if (options.onLeadership !== undefined && typeof options.onLeadership !== 'function')
    throw new StartRefused('onLeadership must be a function that takes { isLeader, term }');
  const { node = 1, seeds, clientAddress } = options;
  const { peers = new Map(seeds === undefined ? [[node, options.peerAddress ?? ANY_PORT]] : []) } = options;
  if (!(peers instanceof Map))
    throw new StartRefused("peers must be a Map, such as new Map([[1, { host: '10.0.0.1', port: 2075 }]])");
  const { peerAddress = peers.get(node) as MachineServerOptions['peerAddress'] | undefined } = options;
  if (peerAddress === undefined || (options.node === undefined && peers.size !== 1))
    throw new StartRefused(
      'give `node`, the id of this node, and its address in `peers` or as `peerAddress`',
    );
  // Loaded lazily; otherwise every system that imports `wavetank` would load the whole node.
  const { serveMachine } = await import('./server.js');
  const { SILENT_LOG } = await import('../../adapter/support/log.js');
  let fatal: string | undefined;
  const { openBackups } = added;
  const tellLead = createLeadNews(options.onLeadership);
  const whole: MachineServerOptions = {
    cluster: 'wavetank',
    log: SILENT_LOG,
    ...options,
    node,
    peers,
    peerAddress,
    clientAddress: clientAddress ?? ANY_PORT,
    hasNoClientPort: clientAddress === undefined,
    openBackups: openBackups && ((host) => openBackups(host, whole)),
    watch: (state) => tellLead(state as ReplicatedState),
    onFatal(reason) {
      fatal = reason;
      tellLead(undefined);
      // By default the node has no log, so nothing else would say why.
      if (options.onFatal === undefined)
        process.emitWarning(`the node of "${code.name}" has stopped: ${reason}`);
      else options.onFatal(reason);
    },
  };
  const server = await serveMachine(system, whole);
  const nodes = ownNode(
    server,
    () => fatal,
    () => tellLead(undefined),
  );
  return connect<Reads>(code.name, code.version, nodes, options.timeoutMs) as ReplicatedClient<
    Command | Input,
    Reply,
    Reads
  >;
}

/** Returns a function to call after each turn, and without a state when the node stops. Gains and losses then alternate. */
function createLeadNews(listener: OwnOptions['onLeadership']): (state: ReplicatedState | undefined) => void {
  let led: number | undefined;
  let hasStopped = false;
  // After the turn, so that an error of the listener does not stop the node.
  const tell = (isLeader: boolean, term: number): void =>
    queueMicrotask(() => listener?.({ isLeader, term }));
  return (state) => {
    hasStopped ||= state === undefined;
    // A term counts once an entry of it is committed. Before that, a crash may undo it, and the node would tell it twice.
    const leads = !hasStopped && state?.raft.role === 'leader' && state.applied >= state.raft.termStart;
    const term = leads ? state.raft.term : undefined;
    if (term === led) return;
    if (led !== undefined) tell(false, led);
    if (term !== undefined) tell(true, term);
    led = term;
  };
}

function ownNode(
  server: MachineServer,
  whyStopped: () => string | undefined,
  closes: () => void,
): MachineNodes {
  const host = present(server.host, () => 'the server has no host');
  let closing: Promise<void> | undefined;

  async function close(): Promise<void> {
    closes();
    // A node that has stopped by itself cannot hand over.
    await server.handOver?.().catch(() => undefined);
    await server.stop();
  }

  async function ask(body: string, signal: AbortSignal): Promise<Exchange> {
    const reason = whyStopped();
    if (reason !== undefined) return { type: 'Unreachable', reason };
    try {
      const request = readValue(body);
      const problem = problemWithRequest(request);
      const answer =
        problem === undefined ? await host.request(request, signal) : refused('invalidInput', problem);
      return { type: 'Answered', status: 200, body: writeValue(answer) };
    } catch (error) {
      return { type: 'Lost', reason: reasonOf(error) };
    }
  }

  return {
    count: 1,
    pacing: new Pacing(1),
    placeOf: () => 0,
    preferred: () => 'this node',
    after: (endpoint) => endpoint,
    passOver: () => undefined,
    turnTo: () => Promise.resolve(false),
    isClosed: () => closing !== undefined,
    close: () => (closing ??= close()),
    ask(_endpoint, body, done) {
      const end = new AbortController();
      const endWith = (got: Exchange): void => {
        if (end.signal.aborted) return;
        end.abort();
        done(got);
      };
      void ask(body, end.signal).then(endWith);
      return (reason) => endWith({ type: 'Lost', reason });
    },
  };
}
