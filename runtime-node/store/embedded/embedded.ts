/**
 * A node in this process: the same machine as in a cluster, but alone and without a socket. It is for tests, and for programs on
 * one computer that need persistent locks, keys and sequences.
 */

import type { Caller } from '../../../core/machine/caller.js';
import { clientOver, type ApplicationClient, type WavetankClient } from '../client/client.js';
import type { EmbeddedOptions, RunningNode } from './start-node.js';

/** A node in this process, with the methods of a client. Dispose of it to stop it. */
export interface EmbeddedNode extends WavetankClient, Omit<RunningNode, 'port' | 'portOf'> {
  /**
   * Returns a client of this node whose entity calls are made as the given caller. Closing that client stops the node.
   * @throws TypeError
   */
  as(caller: Caller): ApplicationClient;
}

/**
 * Starts a node in this process, and waits until it takes requests.
 *
 * @example
 * ```ts
 * await using node = await startEmbedded();
 * await node.keys.set('greeting', 'hello');
 * console.log(await node.keys.getText('greeting')); //=> hello
 * ```
 *
 * @throws StartRefused when the folder cannot be used, with what to do.
 */
export async function startEmbedded(
  options: EmbeddedOptions = {},
): Promise<ApplicationClient & EmbeddedNode> {
  // Loaded lazily; otherwise every system that imports `wavetank` would load the whole node.
  const { startNode } = await import('./start-node.js');
  const { port, portOf, ...node } = await startNode(options);
  return {
    ...clientOver(port, options),
    ...node,
    as: (caller: Caller) => clientOver(portOf(caller), options),
  };
}
