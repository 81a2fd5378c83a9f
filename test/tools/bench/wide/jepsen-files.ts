/** Histories of a correct database for each model of `wavetank check`, as Jepsen writes them. */

import { drawBelow, streamOf } from '../../../../sim/world/chance.js';
import type { Draw } from '../recorded.js';

type Value = null | number | string | readonly Value[];

interface Call {
  readonly f: string;
  readonly key?: string;
  readonly value: Value;
  /** Takes effect, and gives the value of the completion. Undefined for a failure. */
  readonly perform: () => Value | undefined;
}

type Workload = (draw: Draw) => (number: number) => Call;

const CLIENTS = 12;
const ONE_LOST_IN = 500;
const WRITES_OF_A_KEY = 24;

const register: Workload = (draw) => {
  let held: Value = null;
  return (number) =>
    draw(3) === 0
      ? { f: 'write', value: number, perform: () => (held = number) }
      : { f: 'read', value: null, perform: () => held };
};

/** As in Jepsen's independent keys, a new key takes over from time to time. */
const casRegister: Workload = (draw) => {
  const held = new Map<number, number>();
  return (number) => {
    const [key, from, to] = [Math.floor(number / 300), draw(5), draw(5)];
    const write = (value: Value): Value => (held.set(key, to), [key, value]);
    const calls: readonly Call[] = [
      { f: 'read', value: [key, null], perform: () => [key, held.get(key) ?? null] },
      { f: 'write', value: [key, to], perform: () => write(to) },
      {
        f: 'cas',
        value: [key, [from, to]],
        perform: () => (held.get(key) === from ? write([from, to]) : undefined),
      },
    ];
    return calls[draw(3)] as Call;
  };
};

const kv: Workload = (draw) => {
  const held = new Map<string, string>();
  return (number) => {
    const [key, value, kind] = [`${draw(16)}`, `x ${number} y`, draw(8)];
    const read = (): string => held.get(key) ?? '';
    if (kind < 4) return { f: 'get', key, value: null, perform: read };
    const perform = (): Value => (held.set(key, kind === 4 ? value : read() + value), value);
    return { f: kind === 4 ? 'put' : 'append', key, value, perform };
  };
};

function transactions(write: ':append' | ':w'): Workload {
  return (draw) => {
    const held = new Map<number, Value>();
    const counts = Array.from({ length: 8 }, () => 0);
    function step(): readonly [string, number, Value] {
      const slot = draw(counts.length);
      const count = counts[slot] ?? 0;
      const key = slot + counts.length * Math.floor(count / WRITES_OF_A_KEY);
      if (draw(2) === 0) return [':r', key, null];
      counts[slot] = count + 1;
      return [write, key, 1 + (count % WRITES_OF_A_KEY)];
    }
    function perform([f, key, value]: ReturnType<typeof step>): Value {
      if (f === ':r') return [f, key, held.get(key) ?? null];
      held.set(key, f === ':w' ? value : [...((held.get(key) ?? []) as readonly Value[]), value]);
      return [f, key, value];
    }
    return () => {
      const value = Array.from({ length: 1 + draw(4) }, step);
      return { f: 'txn', value, perform: () => value.map(perform) };
    };
  };
}

export const WORKLOADS: Readonly<Record<string, Workload>> = {
  register,
  'cas-register': casRegister,
  kv,
  'list-append': transactions(':append'),
  'rw-register': transactions(':w'),
};

/** Each client begins, performs and completes its calls at drawn moments. Some answers are lost. */
export function historyOf(workload: Workload, operations: number): string {
  const stream = streamOf(operations, 'bench/wide');
  let draws = 0;
  const draw: Draw = (below) => drawBelow(stream, below, (draws += 1), 0);
  const next = workload(draw);
  const lines: string[] = [];
  const open = new Map<number, { readonly call: Call; result?: Value | undefined }>();
  const processes = Array.from({ length: CLIENTS }, (_, client) => client);
  for (let begun = 0; begun < operations || open.size > 0;) {
    const client = draw(CLIENTS);
    const process = processes[client] ?? 0;
    const print = (type: string, { f, key }: Call, value: Value): void => {
      const what = `:f :${f}, ${key === undefined ? '' : `:key "${key}", `}:value ${edn(value)}`;
      lines.push(
        `{:index ${lines.length}, :time ${draws * 7_919}, :type :${type}, :process ${process}, ${what}}\n`,
      );
    };
    const running = open.get(client);
    if (running === undefined) {
      if (begun === operations) continue;
      const call = next((begun += 1));
      open.set(client, { call });
      print('invoke', call, call.value);
    } else if (!('result' in running)) {
      running.result = running.call.perform();
    } else {
      const { call, result } = running;
      open.delete(client);
      if (draw(ONE_LOST_IN) === 0) {
        print('info', call, call.value);
        processes[client] = process + CLIENTS;
      } else if (result === undefined) print('fail', call, call.value);
      else print('ok', call, result);
    }
  }
  return lines.join('');
}

function edn(value: Value): string {
  if (value === null) return 'nil';
  if (typeof value === 'object') return `[${value.map(edn).join(' ')}]`;
  return typeof value === 'string' && !value.startsWith(':') ? `"${value}"` : `${value}`;
}
