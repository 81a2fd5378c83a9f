import { expect, it } from 'vitest';
import { dataCodec, defineEntity, defineWorkflow, type Flow } from '../../../core/index.js';
import { entityKey } from '../../../core/operations/entity-command.js';
import { startReadyCluster, type InFlight } from './support.js';

const stock = defineEntity<{ taken: number }, null, number>({
  name: 'stock',
  initial: { taken: 0 },
  receive: (state, _, { reply }) => reply((state.taken += 1)),
});
const IDS = ['a', 'b', 'c', 'd', 'e', 'f'];
const order = defineWorkflow({
  name: 'order',
  run: ({ all, call }: Flow) => all(IDS.map((id) => call(stock.of(id), null))),
});

it.each([0, 3_000])(
  'a run ends, with each message handled once, %i ms after the link between two leaders was cut',
  (ms) => {
    const cluster = startReadyCluster(3, { partitions: 2, entities: { types: [stock, order] } });
    const leaders = () => [1, 2].map((group) => cluster.leader(group).id as number);
    const ends = leaders();
    const third = [1, 2, 3].find((node) => !ends.includes(node)) as number;
    const passes = ({ from, to }: InFlight) => from === third || to === third;
    const operation = {
      type: 'AskEntity',
      key: entityKey('order', '1'),
      message: dataCodec().encode({ start: null }),
    } as const;
    cluster.pass(ms, passes);

    for (const token of [1, 2]) {
      cluster.ask(third, token, { operation });
      cluster.pass(2_000, passes);
    }

    expect([new Set(ends).size, leaders()]).toEqual([2, ends]);
    expect(cluster.node(third).answers.get(2)).toMatchObject({
      value: dataCodec().encode(IDS.map(() => ({ ok: true, value: 1 }))),
    });
  },
);
