/**
 * Scripts write, delete and scan whole buckets, whose keys fill several leaves of a tree. One script changes all keys of a bucket, so a
 * scan shows all of them with one value, or none.
 */

import { PropertyBroken } from '../../world/state.js';
import { toText } from '../text.js';
import { runScript, type Round, type RoundContext, type SideClient } from './round.js';

export const BULK_SPACE = 'bulk';
export const BULK_KEYS = 70;

export function bulkKey(number: number, bucket: string = BULK_SPACE): string {
  return `${bucket}/${String(number).padStart(2, '0')}`;
}

function forAll(bucket: string, statement: (key: string) => string): string {
  return Array.from({ length: BULK_KEYS }, (_, i) => statement(`\`${bulkKey(i, bucket)}\``)).join('\n');
}

export const buckets: SideClient = {
  workers: 2,
  requests: 8,
  pauses: 4,
  isBulky: true,
  *round(context) {
    const { name, below, oneOf } = context;
    switch (oneOf(['set', 'set', 'delete', 'expire', 'read', 'read', 'read and write', 'scan'] as const)) {
      case 'set':
        yield* runScript(forAll(BULK_SPACE, (key) => `set ${key} "${name}"`));
        return yield* checkScan(context, `get by bucket \`${BULK_SPACE}\``);
      case 'delete':
        return void (yield* runScript(forAll(BULK_SPACE, (key) => `delete ${key}`)));
      case 'expire': {
        const statement = oneOf(['set', 'set', 'eset']);
        const ms = 100 + below(3_000);
        return void (yield* runScript(
          forAll('brief-bulk', (key) => `${statement} ${key} "${name}" ex ${ms}`),
        ));
      }
      case 'read':
        return yield* checkScan(context, `get by bucket \`${BULK_SPACE}\``);
      case 'read and write':
        return yield* checkScan(
          context,
          `begin (locking=${oneOf(['optimistic', 'pessimistic'])}) set \`bulk-reader/last\` "${name}" get by bucket \`${BULK_SPACE}\` commit end`,
        );
      case 'scan': {
        const script = `scan by prefix \`${BULK_SPACE}/\``;
        // It reads each partition at its own moment. The reference model judges each of these reads.
        if (isDivided(context)) return void (yield* runScript(script));
        return yield* checkScan(context, script);
      }
    }
  },
};

function isDivided({ settings }: RoundContext): boolean {
  const commands = settings.ranges?.commands ?? [];
  return commands.some((command) => command.type === 'RegisterKeySpace' && command.keySpace === BULK_SPACE);
}

function* checkScan({ reach }: RoundContext, script: string): Round {
  const answer = yield* runScript(script);
  if (answer === undefined || answer.entries.length === 0) return;
  const values = new Set(answer.entries.map(({ value }) => toText(value ?? null)));
  if (values.size === 1 && answer.entries.length === BULK_KEYS) return reach('a script read a whole bucket');
  throw new PropertyBroken(
    'scripts are atomic',
    `"${script}" shows ${answer.entries.length} of ${BULK_KEYS} keys, with the values ${[...values].join(', ')}`,
  );
}
