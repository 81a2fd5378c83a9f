import { expect, it } from 'vitest';
import { mapForEach } from '../../../core/collections/ordered-map.js';
import { Driver, keyIn, put } from './driver.js';
import { commandsAfter } from './operations.js';
import { groupOf } from './support.js';
import { prepare, staged } from './transacting.js';

it.each([
  [1, ['import', 'import']],
  [0, []],
])(
  'with transactionOriginTags %i, the entries of a commit have the labels %j',
  (transactionOriginTags, labels) => {
    const driver = new Driver(1, { transactionOriginTags });
    const id = driver.start(1, { origin: 'import' });
    for (const group of [1, 2]) driver.do(1, id, put(keyIn(group), 'x'));

    driver.commit(1, id);

    const commands = [1, 2].flatMap((group) => commandsAfter(driver.cluster.node(1), 0, group));
    expect(commands.flatMap(({ operation }) => ('origin' in operation ? [operation.origin] : []))).toEqual(
      labels,
    );
  },
);

it('a prepared transaction has its label after a restart', () => {
  const driver = new Driver(1);
  const operation = { ...prepare('a', [staged(keyIn(1), 'x')]).operation, origin: 'import' };
  driver.plain(1, { operation });

  driver.cluster.restart(1);
  driver.cluster.pass(3_000);

  const labels: (string | undefined)[] = [];
  mapForEach(
    groupOf(driver.cluster.node(1).state, 1).partition.transactions.prepared,
    (_, { origin }) => labels.push(origin) > 0,
  );
  expect(labels).toEqual(['import']);
});
