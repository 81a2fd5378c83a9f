import fc from 'fast-check';
import { expect, it } from 'vitest';
import { readCompose } from '../../../../runtime-node/tester/init/compose.js';

const FILE = `x-common: &common { PIN: 007, PRICE: "5$$ # each", EMPTY: null }
services:
  app:
    environment: { <<: *common, PORT: "\${PORT:-81}", KEY: $KEY }
    labels: { OTHER: a }
  db:
    image: postgres:17 # not redis
    environment: [PORT=5432, A=b=c]
    volumes:
      # - ./old:/docker-entrypoint-initdb.d
      - { type: bind, source: ./my sql, target: /docker-entrypoint-initdb.d }
      - ./data:/var/lib/postgresql`;

it('a compose file is read as YAML, and a damaged one gets a note', () => {
  const { variables, ...rest } = readCompose(['services: [', FILE]);

  expect(variables).toEqual({ PIN: '007', PRICE: '5$ # each', EMPTY: '', PORT: '81', KEY: '', A: 'b=c' });
  expect(rest).toMatchObject({
    images: ['postgres:17'],
    initPaths: ['./my sql'],
    notes: [expect.stringContaining('line 1')],
  });
});

it('any compose file gives only variables that a shell could set', () => {
  const piece = fc.oneof(
    fc.constantFrom('\n', '- ', '=', ': ', '"', '${', '}', '[]', '*common'),
    fc.string(),
  );
  const property = fc.property(fc.nat(FILE.length), fc.nat(20), piece, (at, length, text) => {
    const { variables } = readCompose([FILE.slice(0, at) + text + FILE.slice(at + length)]);

    for (const [name, value] of Object.entries(variables))
      expect(`${name} ${typeof value}`).toMatch(/^[A-Z]\w* string$/);
  });
  fc.assert(property, { seed: 1, numRuns: 300 });
});
