// The version of `billing.mjs` that the file `deployed` names. The file `open` lets timers and calls end.
import { existsSync, readFileSync } from 'node:fs';
import { versionsOf } from './billing.mjs';

const versions = versionsOf(() => existsSync(new URL('../open', import.meta.url)));

export const system = versions[readFileSync(new URL('../deployed', import.meta.url), 'utf8')];
