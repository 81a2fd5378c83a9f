/** Keeps the page's URL in sync with the open run, the user's actions, and the moment that is shown. */

import type { Source } from '../../../../sim/page/protocol.js';
import { SERVED_BY } from './connection.js';
import { download, readFiles, servedFiles } from './files.js';
import { FIRST_VIEW, isMoving, look, player, send, togglePlay, update } from './player.js';
import { pollReports } from './polling.js';

const OF_THE_MOMENT = ['event', 'us', 'row', 'request', 'group', 'node', 'actions', 'branches'];

/** The part of the address that names what is open; undefined while something else is being opened. */
let opened: URLSearchParams | undefined;
/** The local files that the user opened last. They are kept here because a link holds only their names. */
let chosen: readonly File[] = [];
let openings = 0;

export async function openAddress(address: string): Promise<void> {
  await open(new URLSearchParams(new URL(address).hash.slice(1)), chosen);
}

export async function openChosen(files: readonly File[]): Promise<void> {
  const name = files[0]?.name;
  if (name === undefined) return;
  const link = new URLSearchParams(location.hash.slice(1));
  const isAwaited = link.get('name') === name && opened?.get('name') !== name;
  await open(isAwaited ? link : new URLSearchParams({ name }), files);
}

async function open(link: URLSearchParams, files: readonly File[]): Promise<void> {
  const mine = (openings += 1);
  const before = opened;
  opened = undefined;
  update({ isPlaying: false, isOpening: true });
  try {
    const {
      event: n,
      us: atUs,
      row: taken,
      ...selected
    } = numbersIn(link, ['event', 'us', 'row', 'group', 'node']);
    const request = link.get('request') ?? undefined;
    const [actions, branches] = [dataIn(link, 'actions'), dataIn(link, 'branches')];
    const source = await sourceOf(link, files);
    if (mine !== openings) return;
    const {
      error,
      moveTo = {},
      node = FIRST_VIEW.node,
    } = await send({ type: 'Open', source, actions, branches });
    if (mine !== openings) return;
    if (error !== undefined) throw new Error(error);
    chosen = files;
    opened = new URLSearchParams([...link].filter(([name]) => !OF_THE_MOMENT.includes(name)));
    const hasMoment = (n ?? atUs) !== undefined;
    const position = hasMoment
      ? { ...(n !== undefined && { n }), ...(atUs !== undefined && { atUs }), taken, request }
      : moveTo;
    look({ ...FIRST_VIEW, node, ...selected, position });
    // A long menu may have scrolled the page.
    scrollTo(0, 0);
    pollReports(source.type === 'Live');
    if (
      source.type === 'Playground' &&
      !hasMoment &&
      player.frame?.run?.hand === undefined &&
      !matchMedia('(prefers-reduced-motion)').matches
    )
      togglePlay();
    update({ isOpening: false });
  } catch (error) {
    if (mine !== openings) return;
    opened = before;
    update({ error: (error as Error).message, isOpening: false });
  }
}

async function sourceOf(link: URLSearchParams, files: readonly File[]): Promise<Source> {
  const withFiles = async (given: readonly File[]): Promise<Source> => ({
    type: 'Files',
    files: await readFiles(given),
    window: { untilUs: numbersIn(link, ['until']).until },
  });
  const [lesson, bug, name] = [link.get('lesson'), link.get('bug'), link.get('name')];
  if (lesson !== null) return { type: 'Lesson', id: lesson };
  if (bug !== null) return { type: 'Bug', id: bug };
  if (link.has('file'))
    return withFiles(await Promise.all(link.getAll('file').map((address) => download(address))));
  if (name === files[0]?.name) return withFiles(files);
  if (name !== null) throw new Error(`This link points into the file ${name}. Choose it with "Open file".`);
  if (!link.has('simulate') && SERVED_BY !== '') {
    if (SERVED_BY === 'live') return { type: 'Live' };
    if (SERVED_BY === 'export')
      return { type: 'Exported', text: document.getElementById('run')?.textContent ?? '' };
    const served = await servedFiles();
    if (served.length > 0) return withFiles(served);
  }
  return { type: 'Playground', ...numbersIn(link, ['nodes', 'seed']) };
}

function numbersIn<Name extends string>(
  link: URLSearchParams,
  names: readonly Name[],
): Partial<Record<Name, number>> {
  const numbers: Partial<Record<Name, number>> = {};
  for (const name of names) {
    const text = link.get(name);
    if (text === null) continue;
    if (!/^\d{1,15}$/.test(text))
      throw new Error(`In this link "${name}" must be a whole number, but is "${text}".`);
    numbers[name] = Number(text);
  }
  return numbers;
}

function dataIn(link: URLSearchParams, name: 'actions' | 'branches'): unknown {
  try {
    return JSON.parse(link.get(name) ?? 'null') ?? undefined;
  } catch {
    throw new Error(`The ${name} in this link are cut off or damaged. Copy the whole link.`);
  }
}

/** The link to what is shown; undefined where nothing can be linked to. */
export function currentLink(): string | undefined {
  const { frame, view } = player;
  if (opened === undefined || frame?.run === undefined) return undefined;
  const { actions, branch, others, comparison, choice: { taken = 0, request } = {} } = frame.run;
  const hasRequests =
    frame.run.report?.rows.some((row) => row.request !== undefined) === true ||
    frame.run.request !== undefined;
  const moment = {
    event: frame.n,
    us: frame.atUs,
    ...(taken > 0 && { row: taken }),
    ...(hasRequests && request !== undefined && { request }),
    group: frame.group,
    node: view.node,
    ...(actions.length > 0 && { actions }),
    ...(others.length > 0 && { branches: { shown: branch, compared: comparison?.branch, others } }),
  };
  return `#${new URLSearchParams([...opened, ...Object.entries(moment).map(([name, value]) => [name, typeof value === 'string' ? value : JSON.stringify(value)])])}`;
}

let timer: number | undefined;

/** Updates the address bar after a delay, because browsers limit how often a page may call `replaceState`. */
export function updateAddressSoon(): void {
  timer ??= setTimeout(
    () => {
      timer = undefined;
      const link = currentLink();
      if (link !== undefined && !player.isBehind && player.error === undefined)
        history.replaceState(null, '', link);
    },
    isMoving(player) ? 1_000 : 350,
  );
}
