/** The scripts with which simulated and real clients read and write the keys of a `ClientOperation`. */

import type { KeyWrite } from './history.js';

/** A script that returns the values of the keys `reads`, and then makes the writes. An absent key gives an empty value. */
export function scriptOf(
  reads: readonly string[],
  writes: readonly KeyWrite[],
  isEphemeral: boolean = false,
): string {
  const space = isEphemeral ? 'e' : '';
  const read = (key: string, place: number): string =>
    `let r${place} = ${space}get \`${key}\` if r${place} == null then let r${place} = "" end`;
  const write = ({ key, element, timeToLiveMs, isExtension }: KeyWrite): string => {
    if (isExtension === true) return `${space}extend \`${key}\` ${timeToLiveMs}`;
    const set = `${space}set \`${key}\``;
    if (timeToLiveMs !== undefined) return `${set} "${element}" ex ${timeToLiveMs}`;
    return `let l = ${space}get \`${key}\` if l == null then ${set} "${element}" else ${set} concat(l, " ${element}") end`;
  };
  const returned = reads.map((_, place) => `r${place}`).join(', ');
  return [
    ...reads.map(read),
    ...writes.map(write),
    `return ${reads.length === 0 ? 'true' : `[${returned}]`}`,
  ].join('\n');
}
