/** The first state of a world. All nodes are down, and nothing is scheduled. */

import { nodeId, writeNumber } from '../../core/machine/units.js';
import { machinesOf } from '../scenario/scenario.js';
import { createBuggifiers } from './buggify.js';
import { streamOf } from './chance.js';
import { isCold } from './disk-bytes.js';
import { createDisk } from './disk.js';
import { createEventQueue } from './event-queue.js';
import type { FaultEffects } from './fault-effects.js';
import { createNetwork, type MessageInfo } from './network.js';
import { drawClock } from './node-clocks.js';
import { NOTHING, type MachineOf, type Observer, type World, type WorldSettings } from './state.js';

const PLAIN_MESSAGE_INFO: MessageInfo = { kindOf: () => 'message', bytesOf: () => 100 };

export function createWorld<State, Message, Request, Answer, Stored>(
  settings: WorldSettings,
  machineOf: MachineOf<State, Message, Request, Answer, Stored>,
  observer: Observer<State, Message, Request, Answer, Stored>,
  parcels: MessageInfo = PLAIN_MESSAGE_INFO,
  isState: (key: string) => boolean = isCold,
): World<State, Message, Request, Answer, Stored> {
  const { seed } = settings;
  const ids = Array.from({ length: machinesOf(settings) }, (_, i) => nodeId(i + 1));
  const faultEffects: FaultEffects = new Map();
  return {
    settings,
    nodes: ids.map((id) => ({
      id,
      requests: 0,
      waiting: new Map(),
      machine: machineOf(id, 0),
      version: 0,
      disk: createDisk(),
      entropy: streamOf(seed, 'entropy', id),
      diskStream: streamOf(seed, 'disk', id),
      readStream: streamOf(seed, 'disk reads', id),
      state: undefined,
      run: 0,
      clock: drawClock(settings, id),
      driftPpm: drawClock(settings, id).driftPpm,
      drifts: [],
      turns: 0,
      turnKey: 0,
      syncs: 0,
      reads: 0,
      stuckReads: [],
      inbox: NOTHING,
      needsTurn: false,
      heldSends: [],
      durableWrite: writeNumber(0),
      busyUntilUs: 0,
      pausedUntilUs: 0,
      readyScheduled: false,
      timer: 0,
      timerAt: undefined,
      turnUs: settings.host.turnUs,
      eventUs: settings.host.eventUs ?? 0,
      crashAtWrite: undefined,
      mayHalt: false,
      refuses: undefined,
      calm: false,
      idle: id > settings.nodes,
    })),
    network: createNetwork(seed, machinesOf(settings), settings.network, parcels, faultEffects),
    queue: createEventQueue(),
    observer,
    machineOf,
    isState,
    clientStream: streamOf(seed, 'client link'),
    workloadStreams: [],
    otherStreams: [],
    bends: createBuggifiers(seed, settings.bends, faultEffects),
    felt: faultEffects,
    hosts: [],
    reportSpace: undefined,
    passFault: undefined,
    divert: undefined,
    chain: undefined,
    onStep: undefined,
    listeners: NOTHING,
    branchUs: undefined,
    groups: undefined,
    mayStop: undefined,
    hasRecoveringNode: undefined,
    underWay: [],
    nowUs: 0,
    nextQuestion: 1,
    events: 0,
    calm: false,
    lasting: undefined,
    failure: undefined,
  };
}
