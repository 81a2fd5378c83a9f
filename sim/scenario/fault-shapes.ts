/**
 * The validation schema (`Shape`) of every fault in `fault.ts`. The compiler refuses this file when a fault or one of its fields
 * is missing.
 */

import {
  FILE_DAMAGES,
  MESSAGE_FAULTS,
  OPERATOR_STEPS,
  SERVICE_FAULTS,
  SESSION_FAULTS,
  SWAPPED_DISKS,
  type Fault,
  type FaultOf,
} from './fault.js';
import type { RecordShape, Shape } from './shape.js';
import { AIMS, DISRUPTIONS } from './step-rule.js';

const MOST = Number.MAX_SAFE_INTEGER;
/** A year: more virtual time than any run has. */
const MAX_MS = 31_536_000_000;

export function milliseconds(about: string, least = 0): Shape {
  return { type: 'whole', about, least, most: MAX_MS };
}

export function microseconds(about: string, least = 0): Shape {
  return { type: 'whole', about, least, most: MAX_MS * 1_000 };
}

export function perMillion(about: string): Shape {
  return { type: 'whole', about: `${about} In parts per million.`, least: 0, most: 1_000_000 };
}

export function count(about: string, least = 0, most = MOST): Shape {
  return { type: 'whole', about, least, most };
}

const nodeNumber: Shape = count('A node of the scenario, by number from 1.', 1);

const atMs = milliseconds('When it begins, in milliseconds of virtual time.');
const untilMs = milliseconds('When it ends, later than it begins.', 1);
const downMs = milliseconds('How long the node stays down.');
const stopAfterMs = milliseconds('How long the node keeps running after that.');
const lateMs = milliseconds('How late the statement or the answer is.');
const atByte = count(
  'The next write breaks after this number of bytes, wrapping around at its end. Without it, idle connections break.',
  -MOST,
);
const sparedBytes = count('The number of bytes that always pass in the first write of a connection.');
const again = count('The number of further connections that break in their first writes.');
const nodesOf = (about: string): Shape => ({ type: 'list', about, of: nodeNumber });
const target: Shape = {
  type: 'either',
  about: 'Its target: {"node": 2}, or {"leaderOf": 1} for whoever leads group 1 at that moment.',
  of: { node: nodeNumber, leaderOf: count('A group, by number from 1.', 1) },
};
const side: Shape = {
  type: 'list',
  about: 'The nodes on one side; the others are on the other.',
  of: nodeNumber,
  least: 1,
};

const stepRule: Shape = {
  type: 'record',
  about: 'Meanwhile, this rule draws further faults at steps of the nodes.',
  fields: {
    disruptions: {
      type: 'list',
      about: 'Each injected fault is one of these.',
      least: 1,
      of: { type: 'choice', about: 'What happens around the node that took the step.', of: DISRUPTIONS },
    },
    aim: { type: 'choice', about: 'Which steps get faults.', of: AIMS },
    nodes: { type: 'list', about: 'Only steps of these nodes get faults.', least: 1, of: nodeNumber },
    skips: {
      type: 'list',
      about: 'The rule is never on for these kinds of step.',
      least: 0,
      of: { type: 'text', about: 'A kind of step.' },
    },
    kindChance: perMillion('The kinds of step for which the rule is on.'),
    strikeChance: perMillion('The steps that get a fault, of those that the rule aims at.'),
    maxLaterSteps: count('The maximum number of steps of the node by which the fault is delayed.', 0, 1_000),
    paceMs: milliseconds('The time by which a kind of step counts as rare or frequent.', 1),
    minMs: milliseconds('The shortest fault.', 1),
    maxMs: milliseconds('The longest fault.', 1),
  },
  optional: ['nodes', 'skips'],
};

const lateTypes: Shape = {
  type: 'record',
  about: 'Meanwhile, messages of some types are late.',
  fields: {
    choice: count('Any whole number. It decides which types.'),
    byLink: { type: 'truth', about: 'Each link has its own late types.' },
    typeChance: perMillion('The types that are chosen.'),
    lateChance: perMillion('The messages of those types that are late.'),
    minMs: milliseconds('The shortest added delay.', 1),
    maxMs: milliseconds('The longest added delay.', 1),
    together: {
      type: 'choice',
      about: 'Which messages of a link are held together.',
      of: ['type', 'content'],
    },
  },
  optional: ['together'],
};

const chain: Shape = {
  type: 'record',
  about: 'Meanwhile, a minority is cut off, and one fault follows another at steps of the other nodes.',
  fields: {
    paceMs: milliseconds('The time in which the system reacts.', 1),
    answerChance: perMillion('The answers that get a fault.'),
    kindChance: perMillion('The other kinds of step that are chosen.'),
    strikeChance: perMillion(
      'The steps that get a fault, of the first of a chosen kind since the last fault.',
    ),
    cutChance: perMillion('The faults that cut another node off.'),
    restartChance: perMillion('The faults that restart nodes.'),
    blockChance: perMillion('The faults that block a type of message.'),
    stallsDisks: { type: 'truth', about: 'A disk stalls if its node sends before a write is durable.' },
  },
  optional: [],
};

/** For each fault: its description, and its fields besides `type`. */
const FAULTS: {
  readonly [T in Fault['type']]: readonly [
    about: string,
    fields: { readonly [F in Exclude<keyof Extract<Fault, { readonly type: T }>, 'type' | 'atStep'>]: Shape },
  ];
} = {
  Isolate: ['No message passes between the target and the others.', { atMs, untilMs, target }],
  Deafen: ['The target receives no messages, but its own arrive.', { atMs, untilMs, target }],
  Mute: ['The messages of the target are lost, but it receives those of others.', { atMs, untilMs, target }],
  Split: ['No message passes between the nodes of the side and the others.', { atMs, untilMs, side }],
  Partial: [
    'Only the links between these pairs of nodes are cut.',
    {
      atMs,
      untilMs,
      pairs: {
        type: 'list',
        about: 'Pairs of nodes.',
        of: {
          type: 'list',
          about: 'Two different nodes, such as [1, 3].',
          of: nodeNumber,
          least: 2,
          most: 2,
        },
        least: 1,
      },
    },
  ],
  Bridge: ['A split in which one node talks to both sides.', { atMs, untilMs, side, bridge: nodeNumber }],
  Flap: [
    "The target's links go down and up.",
    { atMs, untilMs, target, periodMs: milliseconds('How long each time.', 1) },
  ],
  Squall: [
    'Messages are lost, repeated, damaged and late more often.',
    {
      atMs,
      untilMs,
      lossChance: perMillion('Messages that are lost.'),
      duplicateChance: perMillion('Messages that are repeated.'),
      corruptChance: perMillion('Messages that are damaged.'),
      maxDelayUs: microseconds('The longest delay, in microseconds.'),
      stepRule,
      lateTypes,
      chain,
    },
  ],
  MessageFault: [
    'The messages of one type are dropped, held back or repeated.',
    {
      atMs,
      untilMs,
      kind: { type: 'choice', about: 'Held messages and copies arrive after untilMs.', of: MESSAGE_FAULTS },
      message: { type: 'text', about: 'The type of the messages, such as "Vote".' },
      to: nodeNumber,
    },
  ],
  Lag: [
    'Everything that is sent to the target is longer on its way.',
    { atMs, untilMs, target, delayMs: milliseconds('By how much.') },
  ],
  SlowLink: [
    'One link is slow, in one direction.',
    { atMs, untilMs, from: nodeNumber, to: nodeNumber, delayMs: milliseconds('By how much.') },
  ],
  Throttle: [
    'The links from the target have a limited bandwidth.',
    { atMs, untilMs, target, bytesPerSecond: count('Bytes in a second, on each link.', 1) },
  ],
  SlowDisk: ['Every sync takes longer.', { atMs, untilMs, target, syncMs: milliseconds('By how much.') }],
  StuckDisk: ['No sync finishes.', { atMs, untilMs, target }],
  FullDisk: [
    'Every write fails.',
    {
      atMs,
      untilMs,
      target,
      freeBytes: count('The bytes by which the files of a program can still grow. Syncs succeed.'),
    },
  ],
  LowDisk: ['The disk has little free space left, and the node is told.', { atMs, untilMs, target }],
  FailSync: ['The next sync fails.', { atMs, target }],
  TornWrite: ['A crash in the middle of the next write.', { atMs, downMs, target }],
  BitRot: [
    'What is stored is damaged, and the node starts again.',
    {
      atMs,
      node: nodeNumber,
      how: {
        type: 'choice',
        about: 'What happens to the files of its log: a bit flips unless something else is said.',
        of: FILE_DAMAGES,
      },
    },
  ],
  LoseDisk: ['Everything on the disk is gone, and the process with it.', { atMs, node: nodeNumber }],
  SwapDisk: [
    'The node stops, and starts again with another disk.',
    {
      atMs,
      downMs,
      node: nodeNumber,
      disk: { type: 'choice', about: 'What is on it.', of: SWAPPED_DISKS },
      ageMs: milliseconds('How old a copy is.'),
    },
  ],
  ClockJump: [
    'The clocks are set.',
    {
      atMs,
      target,
      wallMs: count('By how much the wall clock is moved; negative for back.', -MAX_MS, MAX_MS),
      monotonicMs: milliseconds('By how much the monotonic clock is moved forward.'),
    },
  ],
  ClockFreeze: ['The clocks stand still.', { atMs, untilMs, target }],
  ClockDrift: [
    'The clocks run at another rate.',
    {
      atMs,
      untilMs,
      target,
      driftPpm: count('Parts per million by which they run fast; negative for slow.', -900_000, 10_000_000),
    },
  ],
  Crash: ["The target's process ends, and starts again from its disk.", { atMs, untilMs, target }],
  CrashAtWrite: ['The target crashes when it next writes to its disk.', { atMs, downMs, target }],
  CrashLoop: [
    'The target crashes again and again.',
    {
      atMs,
      untilMs,
      target,
      upMs: milliseconds('How long it is up each time.', 1),
      downMs: milliseconds('How long it is down each time.', 1),
    },
  ],
  Blackout: ['All nodes crash at once, and start again one after another.', { atMs, untilMs }],
  Pause: ["The target's process is paused, and its inputs wait.", { atMs, untilMs, target }],
  KillChild: [
    'One child process of a program gets SIGKILL.',
    {
      atMs,
      target,
      rank: count('0 is the child that was active last, 1 the one before, and so on in a circle.'),
    },
  ],
  SlowNode: [
    'Every turn of the target takes longer.',
    { atMs, untilMs, target, turnUs: microseconds('By how much, in microseconds.') },
  ],
  Signal: [
    'The process gets a signal, and starts again at the end. Its host keeps its power.',
    { atMs, untilMs, target, signal: { type: 'choice', about: 'Which signal.', of: ['SIGKILL', 'SIGTERM'] } },
  ],
  Deploy: ['A program gets SIGTERM and its grace period, and then starts again.', { atMs, target }],
  KillAtFileChange: [
    'A program is killed inside a change of a file.',
    { atMs, untilMs, target, nth: count('Which change, counted from atMs.', 1) },
  ],
  SlowReader: ['The process runs on, but does not read its sockets.', { atMs, untilMs, target }],
  BreakConnection: [
    'Connections of the target break.',
    {
      atMs,
      untilMs,
      target,
      how: { type: 'choice', about: 'How both ends see it.', of: ['reset', 'close'] },
      atByte,
      skip: count('The number of writes that pass first.'),
      sparedBytes,
      again,
    },
  ],
  FailLookups: [
    'The name lookups of a program stall or fail.',
    { atMs, untilMs, target, how: { type: 'choice', about: 'Which of the two.', of: ['stall', 'fail'] } },
  ],
  SessionFault: [
    'A fault hits one session of a database at the next suitable moment.',
    {
      atMs,
      untilMs,
      target,
      kind: { type: 'choice', about: 'What happens to it.', of: SESSION_FAULTS },
      skip: count('The number of suitable moments that pass first.'),
      lateMs,
    },
  ],
  Failover: [
    'A database is killed, and its successor lacks the last writes.',
    {
      atMs,
      untilMs,
      target,
      lostMs: milliseconds('The data that was synced within this time before the failover is lost.'),
    },
  ],
  ServiceFault: [
    'The fake of an outside service fails its requests.',
    {
      atMs,
      untilMs,
      target,
      kind: { type: 'choice', about: 'What happens to each request.', of: SERVICE_FAULTS },
    },
  ],
  Upgrade: [
    'The node stops, and starts again as another version.',
    { atMs, downMs, node: nodeNumber, version: count('A version of the machine, from 0.') },
  ],
  Join: [
    'A spare node starts and is added to the cluster.',
    {
      atMs,
      node: nodeNumber,
      role: {
        type: 'choice',
        about: 'Its role. A voter catches up as a learner first.',
        of: ['voter', 'learner'],
      },
    },
  ],
  Promote: ['A learner becomes a voter.', { atMs, node: nodeNumber }],
  Leave: ['The node is taken out of the cluster.', { atMs, node: nodeNumber, stopAfterMs }],
  Replace: [
    'The node and its disk are lost, and a spare takes its place.',
    { atMs, node: nodeNumber, spare: nodeNumber },
  ],
  Reshape: [
    'Spares come and nodes go, all in one step.',
    { atMs, join: nodesOf('The spares that come.'), leave: nodesOf('The nodes that go.'), stopAfterMs },
  ],
  Transfer: [
    'The leadership of the group is transferred to the node.',
    { atMs, group: count('A group, by number.'), node: nodeNumber },
  ],
  HandOver: [
    'The node hands over all that it leads, stops, and starts again.',
    { atMs, node: nodeNumber, downMs },
  ],
  OperatorStep: [
    'The operator of the store follows a guide, when its previous step has ended.',
    {
      atMs,
      kind: { type: 'choice', about: 'What it does.', of: OPERATOR_STEPS },
      rank: count('Which member, from the oldest on, or which backup, from the newest on; in a circle.'),
    },
  ],
};

/** The optional fields of each type of fault. */
const OPTIONAL: { readonly [T in Fault['type']]?: readonly (keyof FaultOf<T> & string)[] } = {
  Squall: ['stepRule', 'lateTypes', 'chain'],
  MessageFault: ['to'],
  FullDisk: ['freeBytes'],
  BitRot: ['how'],
  BreakConnection: ['atByte', 'skip', 'sparedBytes', 'again'],
  SessionFault: ['skip', 'lateMs'],
};

const atStep: Shape = {
  type: 'record',
  about: 'From atMs on, the fault waits for this step.',
  fields: {
    node: nodeNumber,
    kind: {
      type: 'text',
      about: 'What the step does, such as "sends Vote"; `sim --coverage` lists the kinds.',
    },
    nth: count('Which step of this kind, from 1.', 1),
  },
};

const SHAPES: Readonly<Record<string, RecordShape>> = Object.fromEntries(
  Object.entries(FAULTS).map(([name, [about, fields]]) => [
    name,
    {
      type: 'record',
      about,
      fields: { type: { type: 'choice', about: 'The kind of fault.', of: [name] }, ...fields, atStep },
      optional: [...(OPTIONAL[name as Fault['type']] ?? []), 'atStep'],
    },
  ]),
);

/** The kinds of fault, in the order of `fault.ts`. */
export const FAULT_KINDS = Object.keys(FAULTS) as readonly Fault['type'][];

export const faultShape: Shape = {
  type: 'tagged',
  about: 'What goes wrong; "type" says which kind of fault it is.',
  by: 'type',
  of: SHAPES,
};
