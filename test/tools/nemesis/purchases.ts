/** The customer and the operator of the purchases of `workflow-system.ts`, and what must hold of each in the end. */

import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { createClient, isWavetankError } from '../../../runtime-node/client/index.js';
import type { EraseAnswer } from '../../../runtime-node/store/protocol/retention-answers.js';
import type { PaymentMock } from './payment-mock.js';
import { pause } from './inject.js';
import { ALL_KINDS, bill, purchase, type Kind } from './workflow-system.js';

export interface Purchases {
  start(number: number): Promise<void>;
  /** Does what the purchase needs until it has ended, from whatever state it is in. @throws if it does not end. */
  finish(number: number): Promise<void>;
  exists(number: number): Promise<boolean>;
  /** @param isRepeated the cluster before the restore may have taken it further than the backup has it. */
  problemWith(number: number, isRepeated: boolean): Promise<string | undefined>;
  close(): Promise<void>;
}

export interface OperatorCounts {
  resumes: number;
  erasures: number;
  terminations: number;
}

export const TIMEOUT_MS: number = 300_000;
const LOOK_EVERY_MS = 200;
const NO_STEPS = { steps: 0 };
const GO = { idempotencyKey: 'go' };

const kindOf = (number: number): Kind => ALL_KINDS[number % ALL_KINDS.length] as Kind;
export const idOf = (number: number): string => `${kindOf(number)}-${number}`;

/** @param fixes the folder `FIXES` of the nodes. */
export function openPurchases(
  endpoints: readonly string[],
  mock: PaymentMock,
  fixes: string,
  counts: OperatorCounts,
): Purchases {
  const client = createClient({ endpoints, timeoutMs: TIMEOUT_MS });
  const runsOf = (id: string) => [client.workflow(purchase, id), client.workflow(bill, id)] as const;
  const describeBoth = (id: string) => Promise.all(runsOf(id).map((run) => run.describe(NO_STEPS)));

  async function erase(entity: string): Promise<void> {
    const init = { method: 'POST', headers: { 'content-type': 'application/json' } };
    let answer: EraseAnswer | undefined;
    for (let turn = 0, deadline = performance.now() + TIMEOUT_MS; performance.now() < deadline; turn += 1) {
      const url = `${endpoints[turn % endpoints.length]}/v1/retention/erase`;
      answer = await fetch(url, { ...init, body: JSON.stringify({ entity }) })
        .then((response) => response.json() as Promise<EraseAnswer>)
        .catch(() => undefined);
      if (answer?.outcome === 'Done' || answer?.outcome === 'Unchanged') return void (counts.erasures += 1);
      await pause(LOOK_EVERY_MS);
    }
    throw new Error(`${entity} cannot be erased: ${JSON.stringify(answer)}`);
  }

  /** @returns whether the purchase has ended. */
  async function act(kind: Kind, id: string): Promise<boolean> {
    const [run, child] = runsOf(id);
    const [status, ofChild] = (await describeBoth(id)).map((described) => described?.status);
    if (status === 'done' || status === 'cancelled') return true;
    if (status === undefined) {
      if (ofChild === 'running') await child.signal('go', GO);
      return ofChild !== 'running';
    }
    if (kind === 'voided' && existsSync(join(fixes, id))) {
      counts.terminations += Number(await isTaken(run.terminate()));
    } else if (status === 'failed') {
      writeFileSync(join(fixes, id), '');
      counts.resumes += Number(await isTaken(run.resume()));
    } else if (ofChild === 'running') {
      if (kind === 'childErased') await erase(`bill/${id}`);
      if (kind === 'parentErased') await erase(`purchase/${id}`);
      if (kind === 'childTerminated') counts.terminations += Number(await isTaken(child.terminate()));
    }
    return false;
  }

  return {
    async start(number) {
      const [run] = runsOf(idOf(number));
      // The refusal must leave the key free for the signal of `finish`.
      if (number % 2 === 0) await isTaken(run.signal('go', GO));
      await run.start({ kind: kindOf(number), waits: true });
    },
    async finish(number) {
      const id = idOf(number);
      const [run] = runsOf(id);
      if ((await run.describe(NO_STEPS)) !== undefined) await run.signal('go', GO);
      const deadline = performance.now() + TIMEOUT_MS;
      do {
        await pause(LOOK_EVERY_MS);
        if (await act(kindOf(number), id)) return;
      } while (performance.now() < deadline);
      throw new Error(`${id} does not end: ${JSON.stringify(await run.describe())}`);
    },
    exists: async (number) => (await describeBoth(idOf(number))).some((run) => run !== undefined),
    async problemWith(number, isRepeated) {
      const [kind, id] = [kindOf(number), idOf(number)];
      // The restored cluster has the fix from its start, and the service has the void of the earlier one.
      if (kind === 'voided' && isRepeated) return undefined;
      const [run, child] = await describeBoth(id);
      const { status, output } = (kind === 'parentErased' ? child : run) ?? {};
      const found = `${status} ${output}, with ${mock.chargesOf(id)} and ${mock.chargesOf(`${id}/second`)} charges`;
      const expected =
        kind === 'voided'
          ? 'cancelled undefined, with 0 and 0 charges'
          : `done paid, with 1 and ${Number(kind === 'failing' || kind === 'branch')} charges`;
      if (kind === 'parentErased' && run !== undefined) return `${id} is back after its erasure`;
      return found === expected ? undefined : `${id} is ${found}, and should be ${expected}`;
    },
    close: () => client.close(),
  };
}

/** False if the run refuses the message. */
async function isTaken(sent: Promise<void>): Promise<boolean> {
  try {
    await sent;
    return true;
  } catch (error) {
    if (isWavetankError(error) && error.code === 'handlerFailed') return false;
    throw error;
  }
}
