import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  applyCommand,
  EMPTY_PARTITION,
  logIndex,
  nodeId,
  wallMs,
  type PartitionState,
  type RequestId,
} from '../../../core/index.js';
import { OWN_REQUEST_ID_PREFIX } from '../../../core/operations/command.js';
import { countRetries } from '../../../core/partition/retry-table.js';
import { RETRY_CODEC } from '../../../core/wire/records/retry-blocks.js';
import { encodeChunk, FIRST_CHUNK } from '../../../core/wire/records/snapshot-chunk.js';
import { set } from '../node/support.js';
import { runs } from '../../support/tiers.js';

const WINDOW = 200;

function chunksOf(state: PartitionState, size: number): string[] {
  const chunks: string[] = [];
  for (let place = FIRST_CHUNK; place.in !== 'end';) {
    const { bytes, next } = encodeChunk(state, place, size);
    chunks.push(bytes.join());
    place = next;
  }
  return chunks;
}

it('a retry table with blocks gives the outcomes and the snapshots of one without', () => {
  fc.assert(
    fc.property(
      fc.array(fc.nat(300), { minLength: 600, maxLength: 700 }),
      fc.integer({ min: 1, max: 5_000 }),
      (ages, size) => {
        let [plain, packed] = [EMPTY_PARTITION, EMPTY_PARTITION];

        ages.forEach((age, i) => {
          // Every third request is an earlier one. That of a client comes with a new basis, that of a gateway with its first one.
          const first = i % 3 === 0 ? Math.max(0, i - age) : i;
          const isOwn = first % 2 === 0;
          const requestId = `${isOwn ? OWN_REQUEST_ID_PREFIX : ''}${first}` as RequestId;
          const stampedAt = { node: nodeId(1), wall: wallMs(1 + i), counter: 0 };
          const command = {
            requestId,
            basis: logIndex(isOwn ? first : i),
            stampedAt,
            operation: set('k', 'v').operation,
          };
          plain = applyCommand(plain, logIndex(i + 1), command, WINDOW).state;
          packed = applyCommand(packed, logIndex(i + 1), command, WINDOW, {
            separateFrom: Infinity,
            retryCodec: RETRY_CODEC,
          }).state;
        });

        expect(packed.retries.blocks?.length).toBeLessThanOrEqual(4);
        expect(packed.digest).toBe(plain.digest);
        expect(countRetries(packed.retries)).toBe(plain.retries.indexOf.size);
        expect(chunksOf(packed, size)).toEqual(chunksOf(plain, size));
      },
    ),
    { numRuns: runs(20) },
  );
});
