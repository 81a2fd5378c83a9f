/** Sends the requests in order, and then with a hold or a fault. The bug shows if that leaves rows which no order leaves. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Reproduction } from './data.js';
import { prepareService } from './inside.js';
import { cleanUp, play, type Played, type Stage } from './play.js';
import { changesOf, noiseOf } from './rows.js';
import { checkNeeds } from './service.js';

const MAX_POINTS = 60;
const LATE_MS = 8_000;

export async function main(finding: Reproduction): Promise<void> {
  // Each process of the service loads this script too.
  if (process.env['REPRODUCTION'] !== undefined) return prepareService(finding);
  let ending: Promise<never> | undefined;
  const end = (code: number, text: string): void => {
    ending ??= cleanUp().then(() => {
      console.log(text);
      return process.exit(code);
    });
  };
  const giveUp = (error: unknown): void => end(2, `It could not be tried: ${String(error)}`);
  for (const event of ['uncaughtException', 'SIGINT', 'SIGTERM', 'SIGHUP']) process.on(event, giveUp);
  await showsBug(finding).then(
    (shows) =>
      shows
        ? end(1, 'The bug shows: the last result fits none of the orders.')
        : end(0, 'The bug does not show: each result fits an order.'),
    giveUp,
  );
}

async function showsBug(finding: Reproduction): Promise<boolean> {
  finding.programs.forEach(checkNeeds);
  const { action } = finding;
  const orders = new Map<string, Played>();
  const noise = new Set(finding.ignored);
  async function inOrder(order: string): Promise<Played> {
    const known = orders.get(order);
    if (known !== undefined) return known;
    const act = async ({ send, settle }: Stage): Promise<void> => {
      for (const name of order) await send(name).then(settle);
    };
    const played = await play(finding, act);
    // A second run shows the values that vary by chance, such as ids and times.
    if (order.length > 1 || action !== 'hold')
      for (const column of noiseOf(played, await play(finding, act))) noise.add(column);
    orders.set(order, played);
    return played;
  }
  const show = (title: string, played: Played): void =>
    console.log([`${title}: ${played.answers.join(', ')}`, ...changesOf(played, noise)].join('\n    '));

  for (const name of action === 'hold' ? 'AB' : 'A') {
    const alone = await inOrder(name);
    if (alone.accepted === '' || changesOf(alone, noise).length === 0)
      throw new Error(
        `alone, the request does not succeed and write (${alone.answers.join()}). It may need an expired row, or a login in memory.\n${alone.log}`,
      );
  }
  for (const order of action === 'hold' ? ['AB', 'BA'] : ['A', 'AA'])
    show([...order].join(' then '), await inOrder(order));
  let reached = 0;
  for (const { text, nth } of pointsOf(finding, await inOrder('A'))) {
    const played = await play(finding, (stage) => disturb(finding, stage, text, nth));
    reached += Number(played.statements.includes(text));
    const allowed: Played[] = [];
    for (const order of allowedOrders(finding, played)) allowed.push(await inOrder(order));
    const title = `${action} at «${text.slice(0, 200)}»`;
    if (allowed.some((each) => changesOf(each, noise).join() === changesOf(played, noise).join())) {
      console.log(`${title}: fits`);
      continue;
    }
    show(title, played);
    return true;
  }
  if (reached === 0) throw new Error('the service has sent none of its statements a second time');
  return false;
}

/** A fix changes the statements, so all are tried. That of the finding comes first. */
function pointsOf(
  { statement }: Reproduction,
  { statements }: Played,
): readonly { readonly text: string; readonly nth: number }[] {
  const letters = (text: string): string => text.replace(/….*|[^a-z]/gis, '');
  const rank = (text: string): number => Number(!letters(text).startsWith(letters(statement)));
  return statements
    .map((text, place) => ({
      text,
      nth: statements.slice(0, place + 1).filter((each) => each === text).length,
    }))
    .filter(({ text }) => !/^(begin|start|set|show)\b/i.test(text))
    .sort((a, b) => rank(a.text) - rank(b.text) || a.nth - b.nth)
    .slice(0, MAX_POINTS);
}

async function disturb({ action }: Reproduction, stage: Stage, text: string, nth: number): Promise<void> {
  let other: Promise<unknown> | undefined;
  stage.arm(text, nth, async () => {
    if (action === 'hold') await stage.untilBlocked((other = stage.send('B')));
    if (action === 'late answer') await sleep(LATE_MS);
    if (action === 'kill') await stage.kill();
  });
  const status = await stage.send('A');
  await stage.settle();
  if (action === 'hold') await (other ?? stage.send('B'));
  else if (status === 0 || status >= 500) await stage.send('A');
  await stage.settle();
}

/** A refused request need leave nothing. After an error, a retry without an idempotency key may do the work again. */
function allowedOrders(
  { action, hasIdempotencyKey }: Reproduction,
  { accepted, answers }: Played,
): readonly string[] {
  if (action === 'hold') return ['AB', 'BA', accepted];
  return ['A', accepted, ...(answers.length > 1 && !hasIdempotencyKey ? ['AA'] : [])];
}
