/** The state of the page, and the loop that asks the session for frames: after each input, while it plays, and while the session has work. */

import type { Intent } from '../../../../sim/page/actions.js';
import type { Frame, PageRow, Selection, View } from '../../../../sim/page/protocol.js';
import { positionOf } from '../../../../sim/page/row-position.js';
import type { PageRequest, Reply } from '../driver.js';
import { askSession } from './connection.js';

export interface Player {
  readonly frame: Frame | undefined;
  readonly view: View;
  readonly isPlaying: boolean;
  /** Virtual time for each unit of real time. */
  readonly speed: number;
  /** True while the displayed frame does not reflect the user's last input yet. */
  readonly isBehind: boolean;
  readonly isOpening: boolean;
  readonly error: string | undefined;
  /** What the last click has done, if the picture hardly shows it. */
  readonly notice: string | undefined;
}

interface Order {
  /** Returns undefined while the command must wait for a later frame. */
  command(): PageRequest['command'];
  done(reply: Reply): void;
}

export const FIRST_VIEW: View = { position: { atUs: 0 }, group: 1, node: 1, path: [] };
/** The most time that one frame may advance, so that the run does not jump after a pause, such as in a hidden tab. */
const LONGEST_FRAME_MS = 100;
/** During playback, only one frame in this many leaves time for other work. */
const FRAMES_PER_WORK = 30;

export let player: Player = {
  frame: undefined,
  view: FIRST_VIEW,
  isPlaying: false,
  speed: 0.2,
  isBehind: false,
  isOpening: true,
  error: undefined,
  notice: undefined,
};

const listeners: (() => void)[] = [];
const orders: Order[] = [];
let shownView: View | undefined;
let isRunning = false;
/** After an action the session repeats the run from its start. The page shows nothing of that. */
let isRepeating = false;

export function onChange(listener: () => void): void {
  listeners.push(listener);
}

export function update(change: Partial<Player>): void {
  player = { ...player, ...change };
  for (const listener of listeners) listener();
}

export function look(change: Partial<View>): void {
  update({ view: { ...player.view, ...change }, isBehind: true, error: undefined });
  void run();
}

export function goTo(position: Selection): void {
  player = { ...player, isPlaying: false };
  look({ position });
}

export function goToRow(row: PageRow): void {
  goTo(positionOf(row));
}

/** Jumps to the end of the run. For a real cluster, which has no end, the page follows the newest status report. */
export function goToEnd(): void {
  const { frame } = player;
  goTo(frame?.run === undefined || frame.isOver ? {} : { atUs: frame.endUs });
}

export function step(events: number): void {
  const { frame, view } = player;
  if (frame === undefined) return;
  const { n, atUs, run: { choice } = {} } = frame;
  if (choice?.taken !== undefined) {
    // Keys may come faster than frames.
    const base: Selection = view === shownView ? { n, atUs, taken: choice.taken } : view.position;
    return goTo({ ...base, by: (base.by ?? 0) + events });
  }
  const from = Math.min(view.position.n ?? frame.n, frame.count);
  // From the last known event, jump to the end of the simulated time. An idle cluster may have no next event yet.
  if (from === frame.count && events > 0) goToEnd();
  else goTo({ n: Math.max(0, Math.min(frame.count, from + events)) });
}

export function isMoving({ frame, view, isPlaying }: Player): boolean {
  return isPlaying || (frame?.live !== undefined && Object.keys(view.position).length === 0);
}

export function togglePlay(): void {
  const { frame } = player;
  if (frame === undefined) return;
  if (frame.live !== undefined) return goTo(isMoving(player) ? { n: frame.n } : {});
  player = { ...player, isPlaying: !player.isPlaying };
  look(player.isPlaying && isAtEnd(frame) ? { position: { atUs: 0 } } : {});
}

export function send(command: NonNullable<PageRequest['command']>): Promise<Reply> {
  return enqueue(() => command);
}

/** Acts at the moment that is shown once all earlier input has been applied. */
export function act(intent: Intent | ((frame: Frame) => Intent)): void {
  void enqueue(() => {
    const { frame, view } = player;
    if (frame?.isReached !== true || view !== shownView) return undefined;
    return {
      type: 'Act',
      action: { ...(typeof intent === 'function' ? intent(frame) : intent), atUs: frame.atUs },
    };
  });
}

function enqueue(command: Order['command']): Promise<Reply> {
  return new Promise((done) => {
    orders.push({ command, done });
    // A node's status report is not user input, so it leaves the error message in place for the user to read.
    update({ isBehind: true, ...(command()?.type !== 'Report' && { error: undefined, notice: undefined }) });
    void run();
  });
}

async function run(): Promise<void> {
  if (isRunning) return;
  isRunning = true;
  let playedAt = performance.now();
  for (
    let frames = 1;
    player.isBehind || player.isPlaying || player.frame?.progress !== undefined;
    frames += 1
  ) {
    if (player.isPlaying) await new Promise(requestAnimationFrame);
    const { frame, view, speed, isPlaying, isBehind } = player;
    const passedMs = Math.min(LONGEST_FRAME_MS, performance.now() - playedAt);
    playedAt = performance.now();
    if (isPlaying && !isBehind && frame !== undefined) {
      player = {
        ...player,
        view: { ...view, position: { atUs: frame.atUs + Math.ceil(passedMs * speed * 1_000) } },
      };
    }
    const mayWork = !isPlaying || frames % FRAMES_PER_WORK === 0 || frame?.isOver === false;
    if (!(await exchange(!isBehind && mayWork))) break;
  }
  isRunning = false;
}

/** Sends one request and handles its reply. Returns false if another request is pointless. */
async function exchange(isIdle: boolean): Promise<boolean> {
  const command = orders[0]?.command();
  const order = command && orders.shift();
  const asked = player.view;
  const reply = await askSession({ command, view: asked, isIdle });
  const { moveTo, error } = reply;
  isRepeating =
    reply.frame?.isReached === false && (command === undefined ? isRepeating : command.type !== 'Open');
  const frame =
    isRepeating && player.frame !== undefined
      ? { ...player.frame, isReached: false, progress: reply.frame?.progress }
      : (reply.frame ?? player.frame);
  if (error !== undefined && order === undefined) for (const waiting of orders.splice(0)) waiting.done(reply);
  const isCurrent = player.view === asked;
  const view =
    moveTo === undefined || player.view.position !== asked.position
      ? player.view
      : { ...player.view, position: moveTo };
  shownView = isCurrent ? view : asked;
  // A lesson waits for the user after each goal.
  const stops =
    frame === undefined ||
    error !== undefined ||
    (command !== undefined && frame.run?.hand !== undefined) ||
    (isCurrent && !isRepeating && isAtEnd(frame)) ||
    goalsMet(frame) > goalsMet(player.frame);
  update({
    frame,
    view,
    error: error ?? player.error,
    isPlaying: player.isPlaying && !stops,
    isBehind: orders.length > 0 || (error === undefined && (!isCurrent || frame?.isReached === false)),
  });
  order?.done(reply);
  return error === undefined || order !== undefined;
}

function isAtEnd({ isOver, atUs, endUs }: Frame): boolean {
  return isOver && atUs >= endUs;
}

function goalsMet(frame: Frame | undefined): number {
  return frame?.run?.lesson?.goals.filter(({ isMet }) => isMet).length ?? 0;
}
