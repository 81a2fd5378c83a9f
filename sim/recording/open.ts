/** Opens the files of a recording, of one node or of several, as one trace. */

import type { Scenario } from '../scenario/scenario.js';
import { STORE_SYSTEM } from '../system/forms.js';
import type { AnySystem } from '../system/system.js';
import { TRACE_FORMAT, type TraceHeader } from '../trace/record.js';
import type { Trace } from '../trace/replay.js';
import type { SystemSubject } from '../trace/subject.js';
import type { Failure } from '../world/state.js';
import { asTrace } from './as-trace.js';
import { chainsOf, endUsOf, type Chain } from './chains.js';
import type { SegmentHeader } from './format.js';
import { playChain, type Playback, type Played, type Verified } from './playback.js';
import type { Player } from './player.js';
import { readSegment, type RecordingFile, type Segment } from './segment.js';
import { DEFAULT_MAX_EVENTS, secondsOf, windowOf, type Window } from './window.js';

/** The options of `openRecording`. */
export interface RecordingOptions {
  /** The code of user-defined machines and entities. */
  readonly systems?: readonly AnySystem[];
  /** The approximate number of events in the trace, which are the last ones. The default is 50,000. */
  readonly maxEvents?: number | undefined;
  /** The end of the trace, as a time since the beginning of the recording. */
  readonly untilUs?: number | undefined;
  /** Also replays and verifies the files before those that the trace needs. */
  readonly verifiesAll?: boolean;
}

/** A recording as a trace. */
export interface OpenedRecording {
  /** The trace. In its scenario, only `system` and `nodes` are meaningful. */
  readonly trace: Trace<Scenario>;
  readonly subject: SystemSubject;
  /** Notes on the parts that were left out, and why. */
  readonly notes: readonly string[];
  /** The numbers of turn hashes and of whole states that matched those of the live nodes. Null for a redacted recording. */
  readonly verified: Readonly<Verified> | null;
}

/** If a node's recording ends at most this long before the end of the trace, the node is shown with its last state, and not as stopped. */
const END_TOGETHER_US = 2_000_000;
/** The notes list this many of the first node failures, and the last one. The limit is needed because a node may fail at every start. */
const REPORTED_FAILURES = 5;

/** @param base gives the fields of the trace's scenario that a recording does not have. */
export function openWith(
  files: readonly RecordingFile[],
  options: RecordingOptions,
  playerOf: (segment: Segment) => Player,
  base: Scenario,
): OpenedRecording {
  const { verifiesAll = false } = options;
  const notes: string[] = [];
  const segments = files.flatMap((file) => readSegment(file, notes) ?? []);
  const chains = chainsOf(segments, notes);
  const first = chains[0]?.segments[0];
  if (first === undefined)
    throw new Error(
      ['no file has a complete starting state: give the whole folder of the recording.', ...notes].join(' '),
    );
  refuseMixed(first, segments);
  const failures = chains.flatMap(failureOf).sort((a, b) => a.atUs - b.atUs);
  const window = chooseWindow(chains, options, notes);
  notes.push(
    ...failures
      .map(({ property, detail, atUs }) => `At second ${secondsOf(atUs)}, ${property}: ${detail}`)
      .filter((_, i) => i < REPORTED_FAILURES || i === failures.length - 1),
  );

  const playback: Playback = { window, verifiesAll, verified: { turns: 0, states: 0 } };
  const ofNodes = new Map<number, readonly Played[]>();
  chains.forEach((chain, i) => {
    const { node } = chain.segments[0].header;
    const isBefore = endUsOf(chain) < window.fromUs;
    if (isBefore && !verifiesAll) return;
    const played = playChain(chain, playerOf(chain.segments[0]), playback);
    const last = played.at(-1);
    if (last?.difference !== undefined) {
      const { name, header } = last.segment;
      notes.push(
        `The replay of ${name} differs at second ${secondsOf(last.atUs)}. Use the code that recorded it (version ${header.version}).`,
      );
    } else if (last === undefined || isBefore) return;
    ofNodes.set(node, [...(ofNodes.get(node) ?? []), ...played, ...endOf(chain, chains[i + 1], window)]);
  });

  const { lines, subject } = asTrace([...ofNodes.values()], playerOf(first).subject, window.fromUs);
  const failure = failures.find(({ atUs }) => atUs >= window.fromUs && atUs <= window.untilUs);
  const isRedacted = first.header.machine.type === 'Redacted';
  if (isRedacted)
    notes.push(
      'The recording is redacted: it shows what the nodes noted, and no machine is run or verified.',
    );
  const header: TraceHeader<Scenario> = {
    wavetank: 'trace',
    format: TRACE_FORMAT,
    version: first.header.version,
    about: `${kindOf(first.header)}, node${ofNodes.size === 1 ? '' : 's'} ${[...ofNodes.keys()].join(', ')}`,
    origin: 'recording',
    scenario: {
      ...base,
      system: systemOf(first.header),
      nodes: subject.nodes.length,
      spares: 0,
      faults: [],
    },
    failure: failure === undefined ? null : { ...failure, atUs: failure.atUs - window.fromUs },
  };
  return { trace: { header, lines }, subject, notes, verified: isRedacted ? null : playback.verified };
}

function chooseWindow(
  chains: readonly Chain[],
  { maxEvents = DEFAULT_MAX_EVENTS, untilUs }: RecordingOptions,
  notes: string[],
): Window {
  const endUs = Math.max(...chains.map(endUsOf));
  const window = windowOf(chains, maxEvents, untilUs ?? endUs);
  if (window.fromUs > 0 || window.untilUs < endUs) {
    notes.push(
      `The timeline shows the seconds ${secondsOf(window.fromUs)} to ${secondsOf(window.untilUs)} of ${secondsOf(endUs)}. ` +
        'For another part, give --until SECONDS to `wavetank view` or `wavetank replay`.',
    );
  }
  return window;
}

function failureOf(chain: Chain): readonly Failure[] {
  const { header, end } = chain.segments.at(-1) as Segment;
  return typeof end === 'string'
    ? [{ property: `node ${header.node} failed in run ${header.run}`, detail: end, atUs: endUsOf(chain) }]
    : [];
}

function endOf(chain: Chain, next: Chain | undefined, { untilUs }: Window): readonly Played[] {
  const segment = chain.segments.at(-1) as Segment;
  const atUs = endUsOf(chain);
  const isContinued = next?.segments[0].header.node === segment.header.node;
  if (atUs >= untilUs - (isContinued ? 0 : END_TOGETHER_US)) return [];
  const { end } = segment;
  const says =
    end === undefined
      ? 'was killed, or is not recorded from here on'
      : end === null
        ? 'stops'
        : `fails: ${end}`;
  return [{ type: 'End', segment, atUs, says }];
}

function refuseMixed(first: Segment, segments: readonly Segment[]): void {
  const other = segments.find(({ header }) => kindOf(header) !== kindOf(first.header));
  if (other === undefined) return;
  throw new Error(
    `${first.name} is a ${kindOf(first.header)}, but ${other.name} is a ${kindOf(other.header)}: open them separately`,
  );
}

function kindOf(header: SegmentHeader): string {
  return `${header.machine.type === 'Redacted' ? 'redacted ' : ''}recording of the ${systemOf(header)} cluster "${header.cluster}"`;
}

function systemOf({ machine }: SegmentHeader): string {
  return machine.type === 'System' ? machine.name : STORE_SYSTEM;
}
