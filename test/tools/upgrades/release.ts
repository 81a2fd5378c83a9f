/** An earlier release as the simulator runs it: its own node machine, behind its own codecs. */

import type { NodeOptions } from '../../../core/settings/options.js';
import type { Step } from '../../../core/machine/machine.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeEffect, NodeEvent, NodeMachine } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import type { Command } from '../../../core/operations/command.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import type { Decoded } from '../../../core/data/decoded.js';
import { decodeFrame, encodeFrame } from '../../../core/wire/messages/node-message.js';
import type { Chunk, ChunkPlace } from '../../../core/wire/records/snapshot-chunk.js';
import { decodeStored, encodeStored } from '../../../core/wire/records/stored.js';
import type { KeyPages } from '../../../sim/store/check/key-pages.js';
import { PropertyBroken } from '../../../sim/world/state.js';

/**
 * The parts of the release's core that are needed. Its values are typed as ours, which they resemble; only its own functions look
 * into them.
 */
export interface Release {
  /** The newest cluster version that it knows. */
  readonly newestVersion: number;
  /** Absent from the first release, which has all keys in memory. */
  readonly createKeyPages?: () => KeyPages;
  createNode(options: NodeOptions): NodeMachine;
  encodeFrame(messages: readonly NodeMessage[]): Uint8Array;
  decodeFrame(bytes: Uint8Array): Decoded<readonly NodeMessage[]>;
  encodeStored(stored: Stored): Uint8Array;
  decodeStored(bytes: Uint8Array): Decoded<Stored>;
  encodeCommand(command: Command): Uint8Array;
  decodeCommand(bytes: Uint8Array): Decoded<Command>;
  readonly encodeChunk: (state: PartitionState, from: ChunkPlace, maxBytes: number) => Chunk;
}

export const COMPATIBLE = 'both versions read each other';

/** `releaseNode` marks the states that it gives. */
export function isOfRelease(state: NodeState): boolean {
  return Object.hasOwn(state, 'isOfRelease');
}

export function readable<Value>(decoded: Decoded<Value>, reader: string): Value {
  if (decoded.ok) return decoded.value;
  throw new PropertyBroken(COMPATIBLE, `${reader} cannot read ${decoded.reason}`);
}

/** Whether the transport of the sender has a connection to the release. */
function reaches({ newestVersion }: Release, message: NodeMessage): boolean {
  if (message.type === 'MemberMessage')
    return (message.clusterVersion ?? (message.upgrade === undefined ? 1 : 2)) <= newestVersion;
  // Only a node of a later version asks for its identity.
  return newestVersion > 1 || message.type !== 'IdentityAsk';
}

/** A node of the release. All that it gets and gives goes through bytes, which one version writes and the other reads. */
export function releaseNode(release: Release, options: NodeOptions): NodeMachine {
  // The servers of the release set these options.
  const machine = release.createNode({
    ...options,
    ...{ namesItsRun: true, savesTurns: true, usesBackgroundLane: true },
  });
  const toRelease = (stored: Stored): Stored =>
    readable(release.decodeStored(encodeStored(stored)), 'the release');

  function eventsOf(event: NodeEvent): readonly NodeEvent[] {
    switch (event.type) {
      case 'MessageReceived': {
        if (!reaches(release, event.message)) return [];
        const messages = readable(release.decodeFrame(encodeFrame([event.message])), 'the release');
        return messages.map((message) => ({ ...event, message }));
      }
      case 'ReadCompleted':
        return [event.value === undefined ? event : { ...event, value: toRelease(event.value) }];
      case 'RequestReceived':
        // The first release has no route for it.
        return release.newestVersion === 1 &&
          'admin' in event.request &&
          event.request.admin.type === 'FinalizeUpgrade'
          ? []
          : [event];
      default:
        return [event];
    }
  }

  function effectOf(effect: NodeEffect): NodeEffect {
    if (effect.type === 'Send')
      return {
        ...effect,
        messages: readable(decodeFrame(release.encodeFrame(effect.messages)), 'this version'),
      };
    if (effect.type !== 'Persist') return effect;
    const changes = effect.changes.map((change) =>
      change.type === 'Put'
        ? { ...change, value: readable(decodeStored(release.encodeStored(change.value)), 'this version') }
        : change,
    );
    return { ...effect, changes };
  }

  const fromRelease = ({ state, effects }: Step<NodeState, NodeEffect>): Step<NodeState, NodeEffect> => ({
    state: isOfRelease(state) ? state : Object.assign({ isOfRelease: true }, state),
    effects: effects.map(effectOf),
  });
  return {
    start: (boot) =>
      fromRelease(
        machine.start({
          ...boot,
          stored: boot.stored.map(({ key, value }) => ({ key, value: toRelease(value) })),
        }),
      ),
    step: (state, turn) =>
      fromRelease(machine.step(state, { ...turn, events: turn.events.flatMap(eventsOf) })),
  };
}
