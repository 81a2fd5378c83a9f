/**
 * Finds the instructions that reach the kernel, the real clock or real randomness without an import. The same bytes also occur
 * inside other instructions and in constants. So a match counts only at the start of an instruction, in a function that the
 * unwinder's table lists.
 */

import type { Elf } from './elf.js';

export interface Forbidden {
  readonly address: number;
  readonly name: string;
  /** If false, the bytes may be a constant, and must not be changed. */
  readonly isCertain: boolean;
}

/** The illegal instructions `ud2` and `udf`. */
export const ILLEGAL = { x64: Uint8Array.of(0x0f, 0x0b), arm64: new Uint8Array(4) };

const X64_OPCODES = ['0f05', '0f34', 'cd80', '0f31', '0f01f9', '0fc7'];
const X64_NAMES = ['syscall', 'sysenter', 'int 0x80', 'rdtsc', 'rdtscp'];
/** The forbidden arm64 instructions, each with the mask of its fixed bits. */
const ARM64 = [
  ['svc', 0xd4000001, 0xffe0001f],
  ['mrs cntpct_el0', 0xd53be020, 0xffffffe0],
  ['mrs cntvct_el0', 0xd53be040, 0xffffffe0],
  ['mrs cntpctss_el0', 0xd53be0a0, 0xffffffe0],
  ['mrs cntvctss_el0', 0xd53be0c0, 0xffffffe0],
  ['mrs rndr', 0xd53b2400, 0xffffffc0],
] as const;

export function forbiddenInstructions(elf: Elf): readonly Forbidden[] {
  const around = functionFinder(elf);
  return elf.code.flatMap(({ address: start, bytes }) => {
    if (elf.architecture === 'arm64')
      return hitsOfArm64(bytes).map(([at, name]) => ({
        address: start + at,
        name,
        isCertain: around(start + at).isFunction,
      }));
    // The hits come in ascending order, so each function or gap is decoded once.
    let [begun, next] = [-1, 0];
    return hitsOfX64(bytes).flatMap(([at, name]) => {
      const { from, isFunction } = around(start + at);
      if (from !== begun) [begun, next] = [from, Math.max(0, from - start)];
      let opcodeAt = -1;
      while (next <= at) {
        const instruction = decodeX64(bytes, next);
        opcodeAt = instruction.opcodeAt;
        next += instruction.length;
      }
      return opcodeAt === at ? { address: start + at, name, isCertain: isFunction } : [];
    });
  });
}

function hitsOfX64(bytes: Buffer): (readonly [number, string])[] {
  return X64_OPCODES.flatMap((opcode, index) => {
    const hits: (readonly [number, string])[] = [];
    const pattern = Buffer.from(opcode, 'hex');
    for (let at = bytes.indexOf(pattern); at >= 0; at = bytes.indexOf(pattern, at + 1)) {
      const operand = bytes[at + 2] ?? 0;
      const name = X64_NAMES[index] ?? (operand >= 0xf8 ? 'rdseed' : operand >= 0xf0 ? 'rdrand' : undefined);
      if (name !== undefined) hits.push([at, name]);
    }
    return hits;
  }).sort(([a], [b]) => a - b);
}

function hitsOfArm64(bytes: Buffer): (readonly [number, string])[] {
  const hits: (readonly [number, string])[] = [];
  for (let at = 0; at + 4 <= bytes.length; at += 4) {
    if (((bytes[at + 3] ?? 0) & 0xfe) !== 0xd4) continue;
    for (const [name, bits, mask] of ARM64)
      if ((bytes.readUInt32LE(at) & mask) >>> 0 === bits) hits.push([at, name]);
  }
  return hits;
}

/** The usual start of `.eh_frame_hdr` in hex: version 1, and table entries that are 32-bit offsets from the section. */
const FRAME_TABLE = '011b033b';

/** Returns a look-up from an address to its function, or to the gap after the preceding function. */
function functionFinder({ frames, at }: Elf): (address: number) => { from: number; isFunction: boolean } {
  const table = frames?.bytes ?? Buffer.alloc(0);
  const base = frames?.address ?? 0;
  const isKnown = table.length >= 12 && table.toString('hex', 0, 4) === FRAME_TABLE;
  const count = isKnown ? Math.min(table.readUInt32LE(8), (table.length - 12) >> 3) : 0;
  const startOf = (index: number): number => base + table.readInt32LE(12 + 8 * index);
  return (address) => {
    let low = 0;
    for (let high = count; low < high;) {
      const middle = (low + high) >>> 1;
      if (startOf(middle) <= address) low = middle + 1;
      else high = middle;
    }
    if (low === 0) return { from: 0, isFunction: false };
    const from = startOf(low - 1);
    const description = at(base + table.readInt32LE(8 + 8 * low));
    const to = from + (description.length < 16 ? 0 : description.readUInt32LE(12));
    return address < to ? { from, isFunction: true } : { from: to, isFunction: false };
  };
}

/** A table with 1 for each opcode of a list such as `80-8f c0`. */
function opcodes(list: string): Uint8Array {
  const table = new Uint8Array(256);
  for (const range of list.split(' ')) {
    const [from = 0, to = from] = range.split('-').map((digits) => parseInt(digits, 16));
    table.fill(1, from, to + 1);
  }
  return table;
}

// Intel's manual, volume 2, appendix A.
const PREFIXES = opcodes('26 2e 36 3e 40-4f 64-67 f0 f2 f3');
const WITH_OPERAND = opcodes(
  '00-03 08-0b 10-13 18-1b 20-23 28-2b 30-33 38-3b 63 69 6b 80-8f c0 c1 c6 c7 d0-d3 d8-df f6 f7 fe ff',
);
const WITH_BYTE = opcodes('04 0c 14 1c 24 2c 34 3c 6a 6b 70-80 82 83 a8 b0-b7 c0 c1 c6 cd e0-e7 eb');
const WITH_WORD = opcodes('05 0d 15 1d 25 2d 35 3d 68 69 81 a9 b8-bf c7');
const OTHER_BYTES = Object.assign(new Uint8Array(256), { 0xe8: 4, 0xe9: 4, 0xc2: 2, 0xca: 2, 0xc8: 3 });
const ESCAPED_WITHOUT_OPERAND = opcodes('05-09 0b 0e 30-37 77 80-8f a0-a2 a8-aa c8-cf');
const ESCAPED_WITH_BYTE = opcodes('0f 70-73 a4 ac ba c2 c4-c6');
const [SHORT_VEX, VEX, EVEX] = [0xc5, 0xc4, 0x62];

/** Decodes the length of an x86-64 instruction, and the position of its opcode after the prefixes. */
export function decodeX64(
  bytes: Uint8Array,
  start: number,
): { readonly opcodeAt: number; readonly length: number } {
  const byte = (place: number): number => bytes[place] ?? 0;
  let at = start;
  let hasShortData = false;
  let hasShortAddress = false;
  for (; PREFIXES[byte(at)]; at += 1) {
    hasShortData ||= byte(at) === 0x66;
    hasShortAddress ||= byte(at) === 0x67;
  }
  const opcodeAt = at;
  const isWide = at > start && (byte(at - 1) & 0xf8) === 0x48;
  const first = byte(at);
  let map = 0;
  if (first === SHORT_VEX || first === VEX || first === EVEX) {
    map = first === SHORT_VEX ? 1 : byte(at + 1) & 7;
    at += first === SHORT_VEX ? 2 : first === VEX ? 3 : 4;
  } else if (first === 0x0f) {
    map = byte(at + 1) === 0x38 ? 2 : byte(at + 1) === 0x3a ? 3 : 1;
    at += map === 1 ? 1 : 2;
  }
  const opcode = byte(at);
  const operand = byte((at += 1));
  if (map === 0 ? WITH_OPERAND[opcode] : map > 1 || !ESCAPED_WITHOUT_OPERAND[opcode]) {
    const mode = operand >> 6;
    const hasIndex = mode < 3 && (operand & 7) === 4;
    const base = (hasIndex ? byte(at + 1) : operand) & 7;
    at += 1 + Number(hasIndex) + (mode === 1 ? 1 : mode === 2 || (mode === 0 && base === 5) ? 4 : 0);
  }
  const wordBytes = !isWide && hasShortData ? 2 : 4;
  if (map === 1) at += ESCAPED_WITH_BYTE[opcode] ? 1 : opcode >> 4 === 8 ? 4 : 0;
  else if (map > 1) at += Number(map === 3);
  else if (WITH_BYTE[opcode]) at += 1;
  else if (WITH_WORD[opcode]) at += isWide && opcode >> 3 === 0xb8 >> 3 ? 8 : wordBytes;
  else if (opcode >> 1 === 0xf6 >> 1) at += (operand & 0x30) !== 0 ? 0 : opcode === 0xf6 ? 1 : wordBytes;
  else if (opcode >> 2 === 0xa0 >> 2) at += hasShortAddress ? 4 : 8;
  else at += OTHER_BYTES[opcode] ?? 0;
  return { opcodeAt, length: at - start };
}
