/** The entities that the nodes host under `npm run nemesis -- --workflows`: purchases that need an operator. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { defineEffect, defineWorkflow, type Flow } from '../../../runtime-node/wavetank.js';
import { payments as named } from './application-system.js';

/** It names no key, so that the service sees a step that is taken twice. */
export const payments = defineEffect({ ...named, idempotencyKey: 'perCall' });

const DAY_MS = 86_400_000;

function* charge({ call }: Flow<string>, order: string) {
  const paid = yield* call(payments, { type: 'charge', order, cents: 5 });
  return paid.ok && paid.value ? 'paid' : 'refused';
}

/** A file in the folder `FIXES` stands for the deployment that fixes the code for this run. */
function failUnlessFixed({ id }: Flow<string>): void {
  if (!existsSync(join(process.env['FIXES'] ?? '', id))) throw new Error('a mistake in the code');
}

export const bill = defineWorkflow({
  name: 'bill',
  *run(flow: Flow<string>, waits: boolean) {
    if (waits) yield* flow.receive(DAY_MS);
    return yield* charge(flow, flow.id);
  },
});

function* waitForBill(flow: Flow<string>, waits: boolean) {
  const billed = yield* flow.child(bill.of(flow.id), waits);
  return billed.ok ? billed.value : yield* charge(flow, flow.id);
}

/** Each charges the order with the id of its run. `failing` and `branch` charge `ID/second` too. */
const KINDS = {
  plain: (flow: Flow<string>) => charge(flow, flow.id),
  child: (flow: Flow<string>) => waitForBill(flow, false),
  continued: (flow: Flow<string>) => flow.continueAsNew({ kind: 'plain', waits: false }),
  *failing(flow: Flow<string>) {
    yield* charge(flow, flow.id);
    failUnlessFixed(flow);
    return yield* charge(flow, `${flow.id}/second`);
  },
  *branch(flow: Flow<string>) {
    function* second() {
      yield* flow.sleep(1);
      failUnlessFixed(flow);
      return yield* charge(flow, `${flow.id}/second`);
    }
    return (yield* flow.all([charge(flow, flow.id), second()]))[0];
  },
  /** The fixed code takes another step of the same effect where the void is recorded. That must not pass for a payment. */
  *voided(flow: Flow<string>) {
    let isPaid = false;
    try {
      yield* charge(flow, flow.id);
      failUnlessFixed(flow);
      yield* charge(flow, `${flow.id}/second`);
      isPaid = true;
      return 'paid';
    } finally {
      if (!isPaid) yield* flow.call(payments, { type: 'void', order: flow.id, cents: 5 });
    }
  },
  childErased: (flow: Flow<string>) => waitForBill(flow, true),
  childTerminated: (flow: Flow<string>) => waitForBill(flow, true),
  parentErased: (flow: Flow<string>) => waitForBill(flow, true),
};
export type Kind = keyof typeof KINDS;
export const ALL_KINDS = Object.keys(KINDS) as readonly Kind[];

export const purchase = defineWorkflow({
  name: 'purchase',
  keepMs: 300 * DAY_MS,
  *run(flow: Flow<string>, { kind, waits }: { readonly kind: Kind; readonly waits: boolean }) {
    if (waits) yield* flow.receive(DAY_MS);
    return (yield* KINDS[kind](flow)) as string;
  },
});
