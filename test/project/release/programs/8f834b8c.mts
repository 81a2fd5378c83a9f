/** Entities as a class, a wrapper and a double, and code that reads options and definitions. */

import { dataCodec, defineEntity, startEmbedded, type Entity, type EntityContext } from 'wavetank';
import type { EntityClient, WavetankClient } from 'wavetank/client';
import type { ServerOptions } from 'wavetank/runtime-node';
import { always, eventually, sometimes, type Definition } from 'wavetank/sim';

const ceiling = 5;

class Capped {
  name = 'capped';
  initial = { n: 0 };
  receive = (state: { n: number }, amount: number, { reply }: EntityContext<number, number>): void =>
    reply((state.n = Math.min(ceiling, amount)));
}

function wrapped<S, M, R>(inner: Entity<S, M, R>): Entity<S, M, R> {
  return defineEntity<S, M, R>({
    ...inner,
    receive: (state, message, context) => inner.receive(state, message, context),
  });
}

const double: Entity<{ n: number }, number, number> = {
  kind: 'entity',
  name: 'double',
  version: 2,
  codec: dataCodec(),
  maxBytes: 1000,
  initial: { n: 0 },
  receive: (_, amount, { reply }) => reply(2 * amount),
};
let capped = defineEntity(new Capped());
capped = wrapped(capped);

const options: Pick<ServerOptions, 'entities'> = { entities: [capped, double] };
const node = await startEmbedded(options);
let handle = node.entity(capped, 'a');
const replies = [await handle.ask(9), await node.entity(double, 'a').ask(9)];
const fake: EntityClient<{ n: number }, number, number> = { ask: async () => 7, read: async () => undefined };
handle = fake;
await node.close();

const definition: Pick<Definition<object, object, 1, 2, 3, 4>, 'properties'> = {
  properties: (make) => [make.always('holds', () => true)],
};
const names = definition.properties({ always, sometimes, eventually }).map(({ name }) => name);
console.log(
  [...replies, await handle.ask(0), options.entities?.map(({ version }) => version), ...names].join(' '),
);

// A type of the program's own names the members that it needs.
interface Store {
  entity: WavetankClient['entity'];
  keys: { watch(prefix: string): unknown };
}
export const storeOf = (client: WavetankClient): Store => client;
