/** Transfers between two random accounts, with a fixed number outstanding. A transfer reads both balances and writes both. */

import { offerCalls, type Loop } from './closed-loop.js';
import type { Answers } from './offered-load.js';

export interface TransferOffer extends Loop {
  readonly work: 'transfer';
  readonly keys: number;
}

/** One way to keep accounts in one system. A balance is a number in decimal text. */
export interface Bank {
  setBalance(account: string, balance: number): Promise<void>;
  balanceOf(account: string): Promise<number>;
  /** Moves 1. It rejects unless the transfer is known to be committed. */
  transfer(from: string, to: string): Promise<void>;
}

/** The banks of one system, by the name of their way. They share its connections. */
export interface Banks {
  readonly byWay: Readonly<Record<string, Bank>>;
  close(): Promise<void>;
}

const FIRST_BALANCE = 1_000_000;
const ACCOUNTS_AT_ONCE = 250;

/** The names have no bucket, so seven of eight pairs are in two partitions. */
export async function openAccounts(bank: Bank, name: string, count: number): Promise<readonly string[]> {
  const accounts = Array.from({ length: count }, (_, i) => `${name}-${String(i).padStart(5, '0')}`);
  await forEachAccount(accounts, (account) => bank.setBalance(account, FIRST_BALANCE));
  return accounts;
}

/** Resolves when every transfer has ended. */
export function offerTransfers(bank: Bank, accounts: readonly string[], loop: Loop): Promise<Answers> {
  return offerCalls(() => {
    const from = Math.floor(Math.random() * accounts.length);
    const to = (from + 1 + Math.floor(Math.random() * (accounts.length - 1))) % accounts.length;
    return bank.transfer(accounts[from] as string, accounts[to] as string);
  }, loop);
}

/** @throws Error if the transfers have changed the sum of the balances. */
export async function checkSum(bank: Bank, accounts: readonly string[], system: string): Promise<void> {
  const balances = await forEachAccount(accounts, (account) => bank.balanceOf(account));
  const sum = balances.reduce((total, balance) => total + balance, 0);
  const expected = accounts.length * FIRST_BALANCE;
  if (sum !== expected)
    throw new Error(`${system}: the ${accounts.length} balances add up to ${sum}, and not to ${expected}`);
}

async function forEachAccount<Result>(
  accounts: readonly string[],
  work: (account: string) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (let first = 0; first < accounts.length; first += ACCOUNTS_AT_ONCE)
    results.push(...(await Promise.all(accounts.slice(first, first + ACCOUNTS_AT_ONCE).map(work))));
  return results;
}
