/** Colours are for terminals. By itself picocolors also uses them in pipes and files when `CI` is set, where they break what reads the output. */

import picocolors from 'picocolors';

const { NO_COLOR = '', FORCE_COLOR = '', TERM } = process.env;
const isWanted = FORCE_COLOR === '' ? process.stdout.isTTY === true && TERM !== 'dumb' : FORCE_COLOR !== '0';

export const pc: ReturnType<typeof picocolors.createColors> = picocolors.createColors(
  NO_COLOR === '' && isWanted,
);
