/**
 * Takes the events of a world in the order of their virtual time, which never goes back. Scheduled events are never removed. Instead
 * each names the run, timer or connection that it belongs to, and is dropped if that has ended.
 */

import { assert } from '../../core/machine/assert.js';
import { backgroundFinished, readFinished, syncFinished } from './disk-results.js';
import { nextTime, popEvent } from './event-queue.js';
import { isLostInFlight } from './network.js';
import { arrive, receiveRequest, takeTurnIfFree } from './turns.js';
import { failureOf, nodeOf, type Happening, type World } from './state.js';

const TIMER_FIRED = { type: 'TimerFired' } as const;

/** Goes on until `done` or a failure, or until nothing more will happen. */
export function runWorld<S, M, Q, A, D>(world: World<S, M, Q, A, D>, done: () => boolean): void {
  while (world.failure === undefined && !done()) {
    const at = nextTime(world.queue);
    const happening = popEvent(world.queue);
    if (at === undefined || happening === undefined) return;
    assert(at >= world.nowUs, () => `virtual time would go back from ${world.nowUs} to ${at} us`);
    world.nowUs = at;
    try {
      happen(world, happening);
    } catch (error) {
      world.failure = failureOf(error, at);
    }
  }
}

function happen<S, M, Q, A, D>(world: World<S, M, Q, A, D>, happening: Happening<M, Q, A, D>): void {
  switch (happening.type) {
    case 'Event':
      if (happening.link !== undefined && isLostInFlight(world.network, happening.link, happening.connection))
        return;
      return arrive(world, nodeOf(world, happening.node), happening.event);
    case 'Timer': {
      const node = nodeOf(world, happening.node);
      if (node.run !== happening.run || node.timer !== happening.timer) return;
      node.timerAt = undefined;
      arrive(world, node, TIMER_FIRED);
      return;
    }
    case 'Ready': {
      const node = nodeOf(world, happening.node);
      if (node.run !== happening.run) return;
      node.readyScheduled = false;
      takeTurnIfFree(world, node);
      return;
    }
    case 'Synced':
      return syncFinished(world, nodeOf(world, happening.node), happening.run);
    case 'BackgroundSynced':
      return backgroundFinished(world, nodeOf(world, happening.node), happening.run);
    case 'Read':
      return readFinished(world, nodeOf(world, happening.node), happening.run, happening.effect);
    case 'Request':
      return receiveRequest(world, nodeOf(world, happening.node), happening.request, happening.answered);
    case 'Call':
      return happening.call();
  }
}
