/** Mistakes in chains of faults. No sweep of the store reaches them, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const CHAINS: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/search/chains.test.ts': [
    bug(
      'chain-loses-on-reliable-links',
      'a chain loses messages of reliable links',
      edit('sim/faults/chain.ts', 'settings.network.neverLoses !== true', 'true'),
    ),
    bug(
      'chain-overtakes',
      'a new message overtakes a held one on an ordered link',
      edit('sim/faults/chain.ts', ' && !this.#held.isBehind(route)', ''),
    ),
    bug(
      'chain-releases-out-of-order',
      'a held message overtakes another on an ordered link',
      edit('sim/faults/held-messages.ts', 'this.isBehind(message) || ', ''),
    ),
    bug(
      'chain-keeps-messages',
      'the end of a chain loses its held messages',
      edit('sim/faults/chain.ts', 'chain?.end();', ''),
    ),
    bug(
      'chain-holds-all',
      'a chain holds any number of messages',
      edit('sim/faults/held-messages.ts', '> MAX_HELD', '> Infinity'),
    ),
    bug(
      'chain-spares-stalled',
      'an answer restarts no node with a stalled disk',
      edit('sim/faults/chain.ts', '? this.#takeStalled()', '? []'),
    ),
    bug(
      'chain-with-fixed-delay',
      'a chain delays messages that have a fixed delay',
      edit('sim/system/storms.ts', "(profile === 'chains' || profile === 'bursts') &&", 'false &&'),
    ),
    bug(
      'chain-for-calm-seed',
      'a chain takes a seed that checks costs',
      edit('sim/system/storms.ts', ' && !isCalm(plan, seed)', ''),
    ),
    bug(
      'chain-for-goal-seed',
      'a chain takes a seed that a goal may need',
      edit('sim/system/storms.ts', 'goals.some((name) => !easyGoals.includes(name))', 'false'),
    ),
    bug(
      'chain-waits-for-log-goals',
      'the goals of a replicated log put chains off',
      edit('sim/system/define.ts', 'needsNoFault === true', 'false'),
    ),
    bug(
      'chain-by-period',
      'some shards have only chains',
      edit(
        'sim/system/storms.ts',
        "drawBelow(streamOf(seed, 'storm', 'is chain'), CHAINS.of, 0)",
        'seed % CHAINS.of',
      ),
    ),
    bug(
      'chain-on-one-node',
      'most chains have a single node',
      edit('sim/system/storms.ts', '.filter(hasLinks)', ''),
    ),
    bug(
      'chain-in-every-mix',
      'chains replace the storms of a copied system',
      edit('sim/system/sweep-storm.ts', 'this.storm === storm ? ofSweep', 'true ? ofSweep'),
    ),
    bug(
      'chain-without-variant',
      'a sweep runs no variant',
      edit('sim/system/choose-variant.ts', 'of(sweepStorm)', 'sweepStorm'),
    ),
    bug(
      'chain-keeps-clients',
      'clients do not avoid a node that is cut off',
      edit('sim/workload/operation.ts', '? drawWith(10)', '? node'),
    ),
    bug(
      'chain-ignores-loss',
      'an intervention loses no message during a chain',
      edit('sim/world/sending.ts', 'world.nowUs, isLost)', 'world.nowUs, false)'),
    ),
  ],
};
