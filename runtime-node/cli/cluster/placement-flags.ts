/** The flags of `serve` and `up` about the placement of replicas. All but the zone are short forms of `--set`. */

import { InvalidArgumentError, Option } from 'commander';

import { wholeNumber } from '../shared/arguments.js';
import type { Settings } from './settings.js';

export interface PlacementFlags {
  readonly replicationFactor?: number;
  readonly rebalance?: boolean;
  readonly set: Settings;
}

const ZONE = /^[^\p{C}]{0,64}$/u;

export function zoneOption(): Option {
  return new Option(
    '--zone <name>',
    'where this node stands; the replicas of a partition are spread over zones',
  )
    .env('WAVETANK_ZONE')
    .argParser((text: string) => {
      if (ZONE.test(text.trim())) return text.trim();
      throw new InvalidArgumentError(
        '--zone wants a name of at most 64 printable characters, for example --zone rack-1.',
      );
    });
}

export function replicationFactorOption(): Option {
  return new Option(
    '--replication-factor <number>',
    'replicas of each partition; the same on every node (default: 0, one on every node)',
  ).argParser(wholeNumber('--replication-factor', 0));
}

export function rebalanceOption(): Option {
  return new Option(
    '--rebalance',
    'move replicas and leaders automatically, to repair and to even out the nodes',
  );
}

/** `--set` counts before the short forms. */
export function settingsOf({ replicationFactor, rebalance, set }: PlacementFlags): Settings {
  return {
    ...(replicationFactor === undefined ? {} : { replicationFactor }),
    ...(rebalance === true ? { placementRebalancer: 1, leaderBalancer: 1 } : {}),
    ...set,
  };
}
