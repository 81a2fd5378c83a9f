/** How Node's `http2` talks to its binding: through callbacks that it sets once, and through arrays that are filled right before they are read. */

import { assume, sourceText } from '../../imitation.js';
import { internals } from '../../internals.js';
import { numberAt } from './frames.js';

interface Native {
  readonly settingsBuffer: Uint32Array;
  readonly optionsBuffer: Uint32Array;
  readonly sessionState: Float64Array;
  readonly streamState: Float64Array;
  readonly kSessionUint8FieldCount: number;
  readonly Http2Stream: { readonly prototype: object };
  packSettings(): Uint8Array | undefined;
}

export const native = (): Native => internals().internalBinding('http2') as unknown as Native;

const EVENTS = [
  'error',
  'priority',
  'settings',
  'ping',
  'headers',
  'frameError',
  'goaway',
  'altsvc',
  'origin',
  'trailers',
  'close',
] as const;
let callbacks: readonly ((...args: unknown[]) => unknown)[] = [];

export function setCallbackFunctions(...given: typeof callbacks): void {
  assume(given.length === EVENTS.length, `http2 has ${EVENTS.length} callbacks`);
  callbacks = given;
}

export function tell(handle: object, event: (typeof EVENTS)[number], ...args: unknown[]): void {
  callbacks[EVENTS.indexOf(event)]?.apply(handle, args);
}

/** The errors of nghttp2 that Node's code knows. */
export const ERRORS = { protocol: -505, noStreamId: -509, badPreface: -903 };
export const STREAM_OPTIONS = { empty: 1, trailers: 2 };

/** The initial HTTP/2 settings, in the order of Node's `settingsBuffer`. */
export const FIRST_SETTINGS = {
  table: 4_096,
  push: 1,
  window: 65_535,
  frame: 16_384,
  streams: 2 ** 32 - 1,
  headers: 2 ** 32 - 1,
  connect: 0,
};
export type Settings = Readonly<typeof FIRST_SETTINGS>;
const SETTINGS_BY_ID = [
  undefined,
  'table',
  'push',
  'streams',
  'window',
  'frame',
  'headers',
  undefined,
  'connect',
] as const;
const CUSTOM_COUNT = 8;

export function withChanges(settings: Settings, payload: string): Settings {
  const changed = { ...settings };
  for (let at = 0; at < payload.length; at += 6) {
    const name = SETTINGS_BY_ID[numberAt(payload, at, 2)];
    if (name !== undefined) changed[name] = numberAt(payload, at + 2);
  }
  return changed;
}

export function showSettings(settings: Settings): void {
  native().settingsBuffer.fill(0).set(Object.values(settings));
}

export const hasCustomSettings = (): boolean => native().settingsBuffer[CUSTOM_COUNT] !== 0;

export interface Limits {
  readonly sentHeaderBytes: number;
  /** The limit of concurrent streams until the peer has sent its settings. */
  readonly streams: number;
  readonly headerPairs: number;
  readonly openPings: number;
  readonly openSettings: number;
  /** The flow-control window of the whole connection. */
  readonly windowBytes: number | undefined;
}

/** Reads the options of the session that is being created. The last number of the array says which are set. */
export function takeLimits(): Limits {
  const { optionsBuffer } = native();
  const option = (name: string): number | undefined => {
    const place = optionPlaces().get(name);
    assume(place !== undefined || name === 'CONNECTION_WINDOW_SIZE', `http2 has the option ${name}`);
    return place !== undefined && ((optionsBuffer.at(-1) ?? 0) >> place) & 1
      ? optionsBuffer[place]
      : undefined;
  };
  return {
    sentHeaderBytes: option('MAX_SEND_HEADER_BLOCK_LENGTH') ?? 65_536,
    streams: option('PEER_MAX_CONCURRENT_STREAMS') ?? 100,
    headerPairs: Math.max(4, option('MAX_HEADER_LIST_PAIRS') ?? 128),
    openPings: option('MAX_OUTSTANDING_PINGS') ?? 10,
    openSettings: option('MAX_OUTSTANDING_SETTINGS') ?? 10,
    windowBytes: option('CONNECTION_WINDOW_SIZE'),
  };
}

let places: ReadonlyMap<string, number> | undefined;

function optionPlaces(): ReadonlyMap<string, number> {
  return (places ??= new Map(
    [...sourceText('internal/http2/util').matchAll(/^const IDX_OPTIONS_(\w+) = (\d+);/gm)].map(
      ([, name = '', place]) => [name, Number(place)],
    ),
  ));
}
