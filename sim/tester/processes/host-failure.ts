/** Converts a failure that a host reports into a `PropertyBroken`, with its source location. */

import { placeInStack } from '../../world/place.js';
import { PropertyBroken } from '../../world/state.js';
import type { Notice } from './protocol.js';

export const THROWS = 'no program throws';

const PACKAGE = /^ +at .*node_modules\/((?:@[^/]+\/)?[^/]+)\//m;

export function brokenBy(
  host: string,
  { property, detail, unheard }: Extract<Notice, { type: 'Failed' }>,
): PropertyBroken {
  const emitter = unheard?.emitter;
  // Use the emitter as the location, because one missing listener causes many different errors.
  const place = emitter === undefined ? placeInStack(detail) : `'error' event of ${emitter}`;
  return new PropertyBroken(
    property,
    `${host}: ${detail}`,
    place ??
      (property === THROWS ? [host, ...(PACKAGE.exec(detail)?.slice(1) ?? [])].join(' in ') : undefined),
  );
}
