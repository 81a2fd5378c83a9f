/** Reads a 64-bit shared object: its segments, symbols and relocations (System V ABI, chapters 4 and 5). Addresses count from its base. */

export type Architecture = 'x64' | 'arm64';

export interface Segment {
  readonly type: number;
  /** The protection bits, as `mprotect` takes them. */
  readonly access: number;
  readonly address: number;
  readonly size: number;
  readonly alignment: number;
  /** The bytes from the file. The rest of the segment is zero. */
  readonly bytes: Buffer;
}

export interface ElfSymbol {
  readonly name: string;
  /** Empty if the symbol has no version. */
  readonly version: string;
  readonly value: number;
  readonly kind: 'function' | 'indirect' | 'data' | 'thread-local' | 'unknown';
  readonly isDefined: boolean;
  readonly isWeak: boolean;
  /** Whether the symbol is bound within its object, so that another object's symbol cannot override it. */
  readonly isLocal: boolean;
  /** Whether only imports that name this symbol's version resolve to it. */
  readonly isHidden: boolean;
}

export interface Relocation {
  readonly address: number;
  readonly type: number;
  readonly symbol: number;
  readonly addend: number;
}

export interface Elf {
  readonly architecture: Architecture;
  readonly size: number;
  readonly loads: readonly Segment[];
  readonly threadLocals: Segment | undefined;
  /** The segment with the unwinder's table. */
  readonly frames: Segment | undefined;
  readonly headers: Buffer;
  /** The parts that contain instructions. */
  readonly code: readonly { readonly address: number; readonly bytes: Buffer }[];
  readonly needed: readonly string[];
  readonly searchPaths: readonly string[];
  readonly symbols: readonly ElfSymbol[];
  readonly relocations: readonly Relocation[];
  /** The slots of packed relocations, to which only the base is added. */
  readonly packed: readonly number[];
  readonly init: number | undefined;
  readonly initArray: { readonly address: number; readonly count: number };
  /** Returns the bytes from an address to the end of its segment. */
  readonly at: (address: number) => Buffer;
}

/** The file is not a shared object that Linux could load. */
export class BadElf extends Error {}

export const HEADER_BYTES = 56;
export const MAX_OBJECT_BYTES = 2 ** 30;
const MAGIC = '\x7fELF\x02\x01';
const SHARED_OBJECT = 3;
const MACHINES: Readonly<Record<number, Architecture>> = { 62: 'x64', 183: 'arm64' };
const PT = { LOAD: 1, DYNAMIC: 2, TLS: 7, GNU_EH_FRAME: 0x6474e550 };
const DT = {
  ...{
    NEEDED: 1,
    PLTRELSZ: 2,
    STRTAB: 5,
    SYMTAB: 6,
    RELA: 7,
    RELASZ: 8,
    INIT: 12,
    RPATH: 15,
    JMPREL: 23,
    HASH: 4,
  },
  ...{ INIT_ARRAY: 25, INIT_ARRAYSZ: 27, RUNPATH: 29, RELRSZ: 35, RELR: 36 },
  ...{ GNU_HASH: 0x6ffffef5, VERSYM: 0x6ffffff0, VERDEF: 0x6ffffffc, VERNEED: 0x6ffffffe },
};
const KINDS: Readonly<Record<number, ElfSymbol['kind']>> = {
  1: 'data',
  2: 'function',
  6: 'thread-local',
  10: 'indirect',
};
const [SYMBOL_BYTES, RELOCATION_BYTES, SECTION_BYTES] = [24, 24, 64];
const SHF_EXECINSTR = 4;
const MAX_NAME_BYTES = 2 ** 16;

type Tags = (tag: number) => number | undefined;

const long = (bytes: Buffer, at: number): number =>
  bytes.readInt32LE(at + 4) * 2 ** 32 + bytes.readUInt32LE(at);

function slice(bytes: Buffer, from: number, size: number): Buffer {
  if (from < 0 || size < 0 || from + size > bytes.length) throw new BadElf('it is cut off or damaged');
  return bytes.subarray(from, from + size);
}

function records<Item>(bytes: Buffer, size: number, read: (at: number, index: number) => Item): Item[] {
  return Array.from({ length: Math.floor(bytes.length / size) }, (_, i) => read(i * size, i));
}

/** @throws BadElf */
export function readElf(file: Buffer): Elf {
  try {
    return read(file);
  } catch (error) {
    throw error instanceof RangeError ? new BadElf('it is cut off or damaged') : error;
  }
}

function read(file: Buffer): Elf {
  if (file.toString('latin1', 0, MAGIC.length) !== MAGIC || file.readUInt16LE(16) !== SHARED_OBJECT)
    throw new BadElf('it is no shared object for 64-bit Linux');
  const architecture = MACHINES[file.readUInt16LE(18)];
  if (architecture === undefined) throw new BadElf('it is for another processor than x86-64 or arm64');
  const headers = slice(file, long(file, 32), HEADER_BYTES * file.readUInt16LE(56));
  const segments = records(headers, HEADER_BYTES, (at) => segmentOf(file, headers.subarray(at)));
  const ofType = (type: number): Segment | undefined => segments.find((segment) => segment.type === type);
  const loads = segments.filter(({ type }) => type === PT.LOAD);
  const dynamic = ofType(PT.DYNAMIC)?.bytes ?? Buffer.alloc(0);
  const entries = records(dynamic, 16, (at) => [long(dynamic, at), long(dynamic, at + 8)] as const);
  entries.length = Math.max(
    0,
    entries.findIndex(([tag]) => tag === 0),
  );
  const tags: Tags = (tag) => entries.find((entry) => entry[0] === tag)?.[1];

  function at(address = -1): Buffer {
    const segment = loads.find(
      (load) => address >= load.address && address < load.address + load.bytes.length,
    );
    if (segment === undefined) throw new BadElf('it points outside its segments');
    return segment.bytes.subarray(address - segment.address);
  }
  const table = (start: number, size: number): Buffer =>
    tags(size) ? slice(at(tags(start)), 0, tags(size) ?? 0) : Buffer.alloc(0);
  const strings = at(tags(DT.STRTAB));
  function text(offset: number): string {
    const length = slice(strings, offset, 1) && strings.subarray(offset, offset + MAX_NAME_BYTES).indexOf(0);
    return slice(strings, offset, length).toString();
  }
  const texts = (tag: number): string[] =>
    entries.filter((entry) => entry[0] === tag).map((entry) => text(entry[1]));

  const relocations = [table(DT.RELA, DT.RELASZ), table(DT.JMPREL, DT.PLTRELSZ)].flatMap((bytes) =>
    records(bytes, RELOCATION_BYTES, (at) => ({
      address: long(bytes, at),
      type: bytes.readUInt32LE(at + 8),
      symbol: bytes.readUInt32LE(at + 12),
      addend: long(bytes, at + 16),
    })),
  );
  const symbolCount = relocations.reduce(
    (most, { symbol }) => Math.max(most, symbol + 1),
    hashedSymbols(tags, at),
  );
  return {
    ...{ architecture, loads, headers, relocations, at },
    size: loads.reduce((most, { address, size }) => Math.max(most, address + size), 0),
    threadLocals: ofType(PT.TLS),
    frames: ofType(PT.GNU_EH_FRAME),
    code: codeOf(file, loads),
    needed: texts(DT.NEEDED),
    searchPaths: [...texts(DT.RUNPATH), ...texts(DT.RPATH)].flatMap((paths) => paths.split(':')),
    symbols: symbolsOf(slice(at(tags(DT.SYMTAB)), 0, SYMBOL_BYTES * symbolCount), tags, at, text),
    packed: unpack(table(DT.RELR, DT.RELRSZ)),
    init: tags(DT.INIT),
    initArray: {
      address: tags(DT.INIT_ARRAY) ?? 0,
      count: Math.floor(table(DT.INIT_ARRAY, DT.INIT_ARRAYSZ).length / 8),
    },
  };
}

function segmentOf(file: Buffer, header: Buffer): Segment {
  const flags = header.readUInt32LE(4);
  const [address, size, alignment] = [long(header, 16), long(header, 40), Math.max(1, long(header, 48))];
  const type = header.readUInt32LE(0);
  const bytes = Object.values(PT).includes(type)
    ? slice(file, long(header, 8), long(header, 32))
    : Buffer.alloc(0);
  if (address < 0 || size < bytes.length || Math.max(address + size, alignment) > MAX_OBJECT_BYTES)
    throw new BadElf('a segment is damaged, or larger than 1 GiB');
  // ELF has the bits for reading and executing in the opposite order.
  return {
    type,
    access: (flags & 2) | ((flags & 4) >> 2) | ((flags & 1) << 2),
    address,
    size,
    alignment,
    bytes,
  };
}

/** Finds the executable code. Section headers separate code from constants in the same segment, but a file need not have them. */
function codeOf(file: Buffer, loads: readonly Segment[]): Elf['code'] {
  const executable = loads.filter(({ access }) => access & 4);
  const headers = file.subarray(long(file, 40)).subarray(0, SECTION_BYTES * file.readUInt16LE(60));
  const sections = records(headers, SECTION_BYTES, (at) => {
    const address = long(headers, at + 16);
    const load = executable.find(
      (each) => address >= each.address && address < each.address + each.bytes.length,
    );
    if (load === undefined || !(headers.readUInt32LE(at + 8) & SHF_EXECINSTR)) return [];
    return [{ address, bytes: slice(load.bytes, address - load.address, long(headers, at + 32)) }];
  }).flat();
  return sections.length > 0 ? sections : executable;
}

/** The number of dynamic symbols, which only the ELF hash table tells. */
function hashedSymbols(tags: Tags, at: (address?: number) => Buffer): number {
  if (tags(DT.GNU_HASH) === undefined) return at(tags(DT.HASH)).readUInt32LE(4);
  const table = at(tags(DT.GNU_HASH));
  const [bucketCount, first] = [table.readUInt32LE(0), table.readUInt32LE(4)];
  const start = 16 + 8 * table.readUInt32LE(8);
  const buckets = slice(table, start, 4 * bucketCount);
  let last = records(buckets, 4, (at) => buckets.readUInt32LE(at)).reduce((a, b) => Math.max(a, b), 0);
  if (last < first) return first;
  while ((table.readUInt32LE(start + 4 * (bucketCount + last - first)) & 1) === 0) last += 1;
  return last + 1;
}

/** Iterates over a list in which each entry holds the offset to the next. */
function* chain(bytes: Buffer, nextAt: number): Generator<Buffer> {
  for (let entry = bytes; ; entry = entry.subarray(entry.readUInt32LE(nextAt))) {
    yield entry;
    if (entry.readUInt32LE(nextAt) === 0) return;
  }
}

function symbolsOf(
  table: Buffer,
  tags: Tags,
  at: (address?: number) => Buffer,
  text: (offset: number) => string,
): ElfSymbol[] {
  const versions = new Map<number, string>();
  for (const entry of tags(DT.VERDEF) === undefined ? [] : chain(at(tags(DT.VERDEF)), 16))
    versions.set(entry.readUInt16LE(4), text(entry.readUInt32LE(entry.readUInt32LE(12))));
  for (const entry of tags(DT.VERNEED) === undefined ? [] : chain(at(tags(DT.VERNEED)), 12))
    for (const need of chain(entry.subarray(entry.readUInt32LE(8)), 12))
      versions.set(need.readUInt16LE(6), text(need.readUInt32LE(8)));
  // Index 1 is the base definition, which holds the file's name and is not a symbol version.
  versions.delete(1);
  const numbers = tags(DT.VERSYM) === undefined ? undefined : at(tags(DT.VERSYM));
  return records(table, SYMBOL_BYTES, (at, index) => {
    const [info, version] = [table.readUInt8(at + 4), numbers?.readUInt16LE(2 * index) ?? 0];
    return {
      name: text(table.readUInt32LE(at)),
      version: versions.get(version & 0x7fff) ?? '',
      value: long(table, at + 8),
      kind: KINDS[info & 15] ?? 'unknown',
      isDefined: index === 0 || table.readUInt16LE(at + 6) !== 0,
      isWeak: info >> 4 === 2,
      isLocal: info >> 4 === 0 || (table.readUInt8(at + 5) & 3) !== 0,
      isHidden: version >= 0x8000,
    };
  });
}

/**
 * Decodes packed relative relocations (RELR). An even word is an address to relocate, and an odd one a bitmap of the next 63
 * words.
 */
function unpack(table: Buffer): number[] {
  let next = 0;
  return records(table, 8, (at) => {
    const word = table.readBigUInt64LE(at);
    const first = (word & 1n) === 0n ? Number(word) : next;
    next = first + ((word & 1n) === 0n ? 8 : 8 * 63);
    if ((word & 1n) === 0n) return [first];
    return Array.from({ length: 63 }, (_, bit) =>
      (word >> BigInt(bit + 1)) & 1n ? [first + 8 * bit] : [],
    ).flat();
  }).flat();
}
