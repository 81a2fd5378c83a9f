/** The programs of the guide for users of etcd, as files, and an operator who uses the same cluster. */

import { mkdirSync, mkdtempSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { blocksOf, fileOf } from './blocks.js';

const PROJECT = dirname(createRequire(import.meta.url).resolve('wavetank/package.json'));

/** Raises the limits of the pool again and again, registers an instance that is dead, and prints the tokens that the report gets. */
const OPERATOR = `
import { setTimeout as sleep } from 'node:timers/promises';
import { client, LEASE_MS, warn } from './store.mjs';

const raise = client.script(\`
  let old = get "config/min"
  let next = 1
  if old != null then let next = to_int(old) + 1 end
  set "config/min" next
  set "config/max" next + 10
  return next\`);

await client.keys.mirror('report/', {
  timeoutMs: Infinity,
  onChange: (_keys, report) => report.size > 0 && console.log('report has token ' + report.getText('report/token')),
});
await client.keys.set('services/billing/dead', '', { expiresMs: LEASE_MS }).catch(warn);
for (; ; await sleep(1_500)) await raise.run().then((result) => console.log('raised to ' + result.texts()[0]), warn);
`;

/** Returns a new folder with the guide's files and `operator.mjs`. The caller removes it. */
export function saveFirstDay(): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'wavetank-first-day-')));
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(PROJECT, join(folder, 'node_modules/wavetank'));
  for (const block of blocksOf(readFileSync(join(PROJECT, 'runtime-node/docs/from-etcd.md'), 'utf8'))) {
    const file = fileOf(block);
    if (file !== undefined) writeFileSync(join(folder, file), block.text);
  }
  writeFileSync(join(folder, 'operator.mjs'), OPERATOR);
  return folder;
}

/** By host: the file and its arguments. */
export const FIRST_DAY: Readonly<Record<string, readonly [file: string, ...argv: string[]]>> = {
  ada: ['leader.mjs'],
  bob: ['leader.mjs'],
  billing: ['instance.mjs', 'billing:80'],
  balancer: ['balancer.mjs'],
  service: ['service.mjs'],
  operator: ['operator.mjs'],
};

export const ONLY_LIVE_INSTANCE = 'instances: services/billing/billing:80';

/** Judges the programs by the lines that they print. */
export interface FirstDayChecks {
  /** Returns the broken property, if any. */
  printed(host: string, line: string): string | undefined;
  /** From now on, each example must show again that it works. */
  demandProgress(): void;
  unfinished(): string | undefined;
}

export function firstDayChecks(): FirstDayChecks {
  const granted = new Set<number>();
  let reportToken = -1;
  let shownMin = 0;
  let instances = '';
  let hasReport = false;
  /** The first limit that was acknowledged since progress was demanded. */
  let owedMin: number | undefined;
  return {
    printed(host, line) {
      const [first = 0, second = 0] = line.match(/\d+/g)?.map(Number) ?? [];
      if (line.startsWith('leading with token')) {
        if (granted.has(first)) return `a token has one leader: ${host} leads with ${first} too`;
        granted.add(first);
      } else if (line.startsWith('report has token')) {
        if (first < reportToken) return `the report is fenced: it got token ${first} after ${reportToken}`;
        [reportToken, hasReport] = [first, true];
      } else if (line.startsWith('pool:')) {
        if (first < shownMin) return `the configuration never goes back: ${line} after ${shownMin}`;
        if (second !== (first === 0 ? 0 : first + 10)) return `the configuration is whole: ${line}`;
        shownMin = first;
      } else if (line.startsWith('instances:')) instances = line;
      else if (line.startsWith('raised to')) owedMin ??= first;
      return undefined;
    },
    demandProgress: () => void ([hasReport, owedMin] = [false, undefined]),
    unfinished() {
      if (!hasReport) return 'no leader has published a report';
      if (instances !== ONLY_LIVE_INSTANCE) return `the balancer has "${instances}"`;
      return shownMin >= (owedMin ?? Infinity) ? undefined : `the service still has the limit ${shownMin}`;
    },
  };
}
