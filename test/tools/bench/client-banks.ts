/** The ways to write a transfer with our client, each with the client's defaults. */

import { createClient, type Session } from '../../../runtime-node/client/index.js';
import type { Bank, Banks } from './transfers.js';

const TRANSFER = `
  let source = get @from
  let target = get @to
  set @from to_int(source) - 1
  set @to to_int(target) + 1
`;

export function openClientBanks(ports: readonly number[]): Banks {
  const client = createClient({ endpoints: ports.map((port) => `http://127.0.0.1:${port}`) });
  const script = client.script(TRANSFER);
  const bankOf = (transfer: Bank['transfer']): Bank => ({
    setBalance: async (account, balance) => void (await client.keys.set(account, `${balance}`)),
    balanceOf: async (account) => Number(await client.keys.getText(account)),
    transfer,
  });
  const byWay = {
    script: bankOf(async (from, to) => void (await script.run({ from, to }))),
    session: bankOf((from, to) => client.transaction((session) => transferIn(session, from, to))),
    'optimistic session': bankOf((from, to) =>
      client.transaction((session) => transferIn(session, from, to), { locking: 'optimistic' }),
    ),
  };
  return { byWay, close: () => client.close() };
}

async function transferIn(session: Session, from: string, to: string): Promise<void> {
  const source = Number(await session.getText(from));
  const target = Number(await session.getText(to));
  await session.set(from, `${source - 1}`);
  await session.set(to, `${target + 1}`);
}
