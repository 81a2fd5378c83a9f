/** `--page` of `serve` and `up`. */

import type { Command } from 'commander';

import type { Address } from '../../adapter/support/address.js';
import { refuseArguments } from '../shared/refuse.js';
import { machineIn, type Service } from '../../service/modules/service-file.js';

/** The page is on loopback, wherever the API listens, and one port above the API. */
export function defaultPageAddress({ port }: Address): Address {
  return { host: '127.0.0.1', port: port === 0 ? 0 : port + 1 };
}

export function refusePageOfMachine(service: Service | undefined, command: Command): void {
  if (machineIn(service) === undefined) return;
  refuseArguments(
    command,
    '--page shows members and partitions, which a machine of your own does not have. Use --record, and open the recording.',
  );
}
