/** Access to the C library in `native`, and to the memory of the real process. An address is a number. */

import { libraryFile, type Library } from '../../databases/real/library.js';

export const ADDON_LIBRARY: Library = { folder: 'programs/addons/native', user: 'a native addon' };
// These three limits must equal those in `native/space.h`.
const MAX_ARGUMENTS = 16;
export const MAX_IMPORTS = 4_096;
export const MAX_OBJECTS = 128;
export const WORD = 8;
export const [READ, WRITE, EXECUTE] = [1, 2, 4];

/**
 * Calls from JavaScript into C. A number argument is passed as itself, a typed array as the address of its bytes, and any other
 * value as its Node-API handle.
 */
export interface Bridge {
  /** The address of a symbol of the library or of glibc; 0 if there is none. */
  symbol(name: Uint8Array): number;
  call(address: number, ...args: unknown[]): number;
  /** Calls a function of an addon. @throws what the addon throws. */
  enter(space: number, address: number, ...args: unknown[]): number;
  enterForValue(space: number, address: number, ...args: unknown[]): unknown;
  valueAt(handle: number): unknown;
  view(address: number, size: number): ArrayBuffer;
  env(): number;
}

/** The field positions in `Call` of `native/space.h`. */
export const [WHICH, RESULT, ERROR, FORWARD] = [MAX_ARGUMENTS, 17, 18, 19];

const dlopen = process.dlopen.bind(process);
const symbols = new Map<string, number>();
const guests = new Map<number, Bridge>();
let kernel: { readonly bridge: Bridge; readonly record: DataView; readonly file: string } | undefined;

export const cText = (text: string): Buffer => Buffer.from(`${text}\0`);

function open(file: string): Bridge {
  const module = { exports: {} };
  dlopen(module, file);
  return module.exports as Bridge;
}

/** Compiles and loads the library at the first call. @throws Error with the remedy. */
export function loadNative(): void {
  if (kernel !== undefined) return;
  const file = libraryFile(ADDON_LIBRARY);
  const bridge = open(file);
  const record = bridge.view(bridge.call(bridge.symbol(cText('call_record'))), WORD * (FORWARD + 1));
  kernel = { bridge, record: new DataView(record), file };
}

function loaded(): NonNullable<typeof kernel> {
  if (kernel === undefined) throw new Error('the library for addons is not loaded');
  return kernel;
}

/**
 * The bridge with the `napi_env` for one version of Node-API. All addons of that version share it, because Node frees no
 * `napi_env` before its thread ends.
 */
export function guestOf(apiVersion: number): Bridge {
  const version = Math.min(Math.max(apiVersion, 8), Number(process.versions['napi']));
  if (!guests.has(version)) {
    native('set_api_version', version);
    guests.set(version, open(loaded().file));
  }
  return guests.get(version) as Bridge;
}

/** The address of a symbol of our C library or of glibc; 0 if neither has it. */
export const findSymbol = (name: string): number => loaded().bridge.symbol(cText(name));

export function symbol(name: string): number {
  let address = symbols.get(name);
  if (address === undefined) symbols.set(name, (address = findSymbol(name) || realSymbol(name)));
  if (address === 0) throw new Error(`the library for addons has no ${name}`);
  return address;
}

/** The address of a symbol of Node or its libraries; 0 if there is none. */
export const realSymbol = (name: string, version = ''): number =>
  native('real_symbol', cText(name), cText(version));

export const native = (name: string, ...args: unknown[]): number =>
  loaded().bridge.call(symbol(name), ...args);
export const valueAt = (handle: number): unknown => loaded().bridge.valueAt(handle);
export const viewOf = (address: number, size: number): ArrayBuffer => loaded().bridge.view(address, size);
export const callRecord = (): DataView => loaded().record;

export function readBytes(address: number, size: number): Buffer {
  const bytes = Buffer.allocUnsafe(size);
  native('memcpy', bytes, address, size);
  return bytes;
}

export const writeBytes = (address: number, bytes: ArrayBufferView): void =>
  void native('memcpy', address, bytes, bytes.byteLength);
export const readText = (address: number): string =>
  address === 0 ? '' : readBytes(address, native('strlen', address)).toString();
export const readWord = (address: number): number => Number(readBytes(address, WORD).readBigInt64LE());
export const readInt = (address: number): number => readBytes(address, 4).readInt32LE();

/** The two write functions ignore the address 0, which stands for a result that the caller does not want. */
export function writeWords(address: number, ...words: readonly number[]): void {
  if (address !== 0) writeBytes(address, BigInt64Array.from(words, BigInt));
}

export function writeInt(address: number, value: number): void {
  if (address !== 0) writeBytes(address, Int32Array.of(value));
}
