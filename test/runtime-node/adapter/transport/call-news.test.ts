/** The news of slow calls, as notices on the connections. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { HEADER_BYTES } from '../../../../runtime-node/adapter/transport/frame.js';
import { noticeFrame, readPacket } from '../../../../runtime-node/adapter/transport/packet.js';

function through(notice: object) {
  const packet = readPacket(noticeFrame(0, notice).subarray(HEADER_BYTES));
  return typeof packet !== 'string' && packet.type === 'Notice' ? packet.notice : expect.unreachable();
}

const CALL = { kind: 'apply', digest: 'abc', leftMs: 1, forMs: 2 };

it('a notice carries them', () => {
  const news = { busyMs: 0, running: CALL, ended: CALL, slow: CALL, hung: CALL };

  expect(through(news)).toEqual(news);
});

it('a field of another shape is left out', () => {
  const other = fc.jsonValue({ maxDepth: 2 }).filter((value) => !Number.isSafeInteger(value));
  const field = fc.constantFrom('leftMs', 'forMs');

  fc.assert(
    fc.property(other, field, (value, name) => {
      expect(
        through({
          busyMs: value,
          running: value,
          ended: value,
          slow: value,
          hung: { ...CALL, [name]: [value] },
        }),
      ).toEqual({});
    }),
  );
});
