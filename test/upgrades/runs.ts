/** The application whose runs an earlier release leaves at every kind of stop. */

interface Outcome {
  /** The steps that are charged after `before`. */
  readonly charged: readonly string[];
  /** Undefined for a run that ends as cancelled. */
  readonly output?: unknown;
}

/** By the stop of an `order`. The service does not answer a charge of the step `held` until the test lets it. */
export const OUTCOMES = {
  call: { charged: ['held', 'after'], output: 'held' },
  sleep: { charged: ['after'], output: 'slept' },
  receive: { charged: ['after'], output: 'go' },
  all: { charged: ['first', 'held', 'last', 'after'], output: ['first', 'held', 'last'] },
  race: { charged: ['held', 'after'], output: 'go' },
  child: { charged: ['held', 'last', 'after'], output: ['held', 'last'] },
  beforeChild: { charged: ['first', 'last', 'after'], output: ['first', 'last'] },
  continued: { charged: ['held', 'last', 'after'], output: 'last' },
  cancelledInCall: { charged: ['unanswered', 'undo'] },
  cancelledInCleanUp: { charged: ['held', 'undo'] },
  cancelledInChild: { charged: ['held', 'undo'] },
  uncancellable: { charged: ['held', 'undo'] },
  failed: { charged: ['after'], output: 'mended' },
  failedInBranch: { charged: ['held', 'after'], output: ['held', 'mended'] },
  stuckMessage: { charged: ['after'], output: 1 },
  wrongCode: { charged: ['held', 'after'], output: 'held' },
  journal: { charged: ['first', 'after'], output: ['first', 'go'] },
} satisfies Record<string, Outcome>;
export type Stop = keyof typeof OUTCOMES;

/**
 * Each node takes the definitions from its own version. The code that comes with the upgrade hosts `ledger`, and no longer throws.
 *
 * @param hasWrongStep the release then asks for another step at the stop `wrongCode`.
 */
export function sourceOf(serviceUrl: string, hasWrongStep: boolean): string {
  return `
const { defineEntity, defineEffect, defineWorkflow } = await import(process.argv[1].replace(/runtime-node.(?!.*runtime-node).*/, 'core/index.js'));
const isMended = !process.argv[1].includes('previous-release');
const HOUR = 3600000;
const [pay, payBriefly] = [['pay', HOUR], ['pay-briefly', 3000]].map(([name, timeoutMs]) => defineEffect({
  name, timeoutMs, idempotencyKey: 'perCall', fake: { initial: {}, receive: () => '' },
  run: async (input, { key, signal }) =>
    (await fetch(${JSON.stringify(serviceUrl)}, { method: 'POST', body: JSON.stringify({ ...input, key }), signal })).json(),
}));
export { pay, payBriefly };
const ledger = defineEntity({ name: 'ledger', initial: { count: 0 }, receive: (state, _, { reply }) => reply((state.count += 1)) });
export const hosted = isMended ? ledger : undefined;
function* charge(flow, step, effect = pay) { return (yield* flow.call(effect, { run: flow.id, step })).value; }
function* undone(flow, ...steps) {
  try { yield* flow.receive(HOUR); } finally { for (const step of steps) yield* flow.uncancellable(charge(flow, step)); }
}
function* mended() { if (!isMended) throw new Error('a mistake'); return 'mended'; }
export const bill = defineWorkflow({
  name: 'bill',
  *run(flow, first) { return first === 'undone' ? yield* undone(flow, 'held') : [yield* charge(flow, first), yield* charge(flow, 'last')]; },
});
const STOPS = {
  call: (flow) => charge(flow, 'held'),
  *sleep(flow) { yield* flow.sleep(20000); return 'slept'; },
  receive: (flow) => flow.receive(HOUR),
  all: (flow) => flow.all([charge(flow, 'first'), charge(flow, 'held'), (function* () { yield* flow.receive(HOUR); return yield* charge(flow, 'last'); })()]),
  race: (flow) => flow.race([charge(flow, 'held'), flow.sleep(HOUR), flow.receive(HOUR)]),
  *child(flow) { return (yield* flow.child(bill.of(flow.id), 'held')).value; },
  *beforeChild(flow) { yield* flow.receive(HOUR); return (yield* flow.child(bill.of(flow.id), 'first')).value; },
  *continued(flow, round) {
    if (round === 2) return yield* charge(flow, 'last');
    if (round === 1) yield* charge(flow, 'held');
    return yield* flow.continueAsNew({ stop: 'continued', round: round + 1 });
  },
  *cancelledInCall(flow) { try { yield* charge(flow, 'unanswered', payBriefly); } finally { yield* flow.uncancellable(charge(flow, 'undo')); } },
  cancelledInCleanUp: (flow) => undone(flow, 'held', 'undo'),
  *cancelledInChild(flow) { try { yield* flow.child(bill.of(flow.id), 'undone'); } finally { yield* flow.uncancellable(charge(flow, 'undo')); } },
  *uncancellable(flow) { yield* flow.uncancellable(charge(flow, 'held')); yield* undone(flow, 'undo'); },
  failed: mended,
  failedInBranch: (flow) => flow.all([charge(flow, 'held'), (function* () { yield* flow.sleep(1); return yield* mended(); })()]),
  *stuckMessage(flow) { return (yield* flow.call(ledger.of(flow.id), 1)).value; },
  wrongCode: (flow) => (${hasWrongStep} && !isMended ? flow.sleep(1) : charge(flow, 'held')),
  *journal(flow) {
    const first = yield* charge(flow, 'first');
    for (let i = 0; i < 30; i += 1) yield* flow.sleep(1);
    return [first, yield* flow.receive(HOUR)];
  },
};
export const order = defineWorkflow({
  name: 'order',
  *run(flow, { stop, round }) {
    if (round === 0) yield* charge(flow, 'before');
    const value = yield* STOPS[stop](flow, round);
    yield* charge(flow, 'after');
    return value;
  },
});`;
}
