/**
 * Links an addon and its libraries into one image, which each process copies to an address of its own. The system's loader would share
 * static variables between processes, run constructors before any guard is in place, and never unload.
 */

import { basename } from 'node:path';
import { symbol as ownSymbol, WORD } from '../native.js';
import { BadElf, MAX_OBJECT_BYTES, type ElfSymbol, type Relocation } from './elf.js';
import { HARMLESS_DATA } from './harmless.js';
import { isReplaced, type Imports } from './imports.js';
import { forbiddenInstructions, ILLEGAL, type Forbidden } from './instructions.js';
import type { SharedObject } from './libraries.js';

/** The variables of glibc that each process has for itself. They are the first words of the image. */
export const VARIABLES: readonly string[] = [
  'stdin',
  'stdout',
  'stderr',
  'environ',
  '__libc_single_threaded',
  'program_invocation_name',
];
/** The largest page size of Linux. */
const OBJECT_ALIGNMENT = 2 ** 16;

export interface Placed extends SharedObject {
  /** The object's offset in the image. */
  readonly offset: number;
  /** The offset of this object's thread-local variables in a thread's block. */
  readonly localsOffset: number;
  readonly exports: ReadonlyMap<string, ElfSymbol>;
  readonly forbidden: readonly Forbidden[];
}

type Kind =
  'none' | 'relative' | 'address' | 'indirect' | 'module' | 'in module' | 'from thread' | 'descriptor';
/** The relocation types of the ABI supplements for x86-64 and arm64. */
const KINDS: Readonly<Record<string, Readonly<Record<number, Kind>>>> = {
  x64: {
    0: 'none',
    1: 'address',
    6: 'address',
    7: 'address',
    8: 'relative',
    16: 'module',
    17: 'in module',
    18: 'from thread',
    36: 'descriptor',
    37: 'indirect',
  },
  arm64: {
    0: 'none',
    257: 'address',
    1025: 'address',
    1026: 'address',
    1027: 'relative',
    1028: 'module',
    1029: 'in module',
    1030: 'from thread',
    1031: 'descriptor',
    1032: 'indirect',
  },
};

const aligned = (value: number, alignment: number): number => Math.ceil(value / alignment) * alignment;

export class Image {
  readonly objects: readonly Placed[];
  readonly size: number;
  readonly locals: { readonly size: number; readonly alignment: number };
  /** The offsets of relative relocations: the words to which the image's load address is added. */
  readonly relative: Float64Array;
  /** The slots of indirect functions. Each holds a resolver function at first, and is then overwritten with the resolver's result. */
  readonly indirect: number[] = [];
  /** A flat list of pairs: a slot, and the thread-local variable whose offset from the thread pointer the slot must hold. */
  readonly localSlots: number[] = [];
  readonly #relative: number[] = [];

  /** Links the objects, and modifies their bytes in doing so. @throws BadElf */
  constructor(
    objects: readonly SharedObject[],
    readonly imports: Imports,
  ) {
    let [size, localsSize, alignment] = [OBJECT_ALIGNMENT, 0, 16];
    this.objects = objects.map((object) => {
      const { threadLocals, symbols } = object.elf;
      const [offset, localsOffset] = [size, aligned(localsSize, threadLocals?.alignment ?? 1)];
      size = aligned(size + object.elf.size, OBJECT_ALIGNMENT);
      localsSize = localsOffset + (threadLocals?.size ?? 0);
      alignment = Math.max(alignment, threadLocals?.alignment ?? 1);
      return {
        ...object,
        offset,
        localsOffset,
        exports: exportsOf(symbols),
        forbidden: forbiddenInstructions(object.elf),
      };
    });
    if (size + localsSize > 2 * MAX_OBJECT_BYTES)
      throw new BadElf('it is larger than 2 GiB with its libraries');
    this.size = size;
    this.locals = { size: localsSize, alignment };
    for (const object of this.objects) this.#link(object);
    this.relative = Float64Array.from(this.#relative.splice(0));
  }

  /** The first definition of a name. */
  find(name: string, version = ''): { readonly object: Placed; readonly symbol: ElfSymbol } | undefined {
    for (const object of isReplaced(name) ? [] : this.objects) {
      const plain = object.exports.get(name);
      const symbol =
        version === '' || plain?.version === '' ? plain : object.exports.get(`${name}@${version}`);
      if (symbol !== undefined) return { object, symbol };
    }
    return undefined;
  }

  /** The objects in initialization order: each comes after its dependencies. */
  inOrderOfStart(): readonly Placed[] {
    const seen = new Set<string>();
    const visit = ({ path, needs }: SharedObject): Placed[] =>
      seen.has(path)
        ? []
        : (seen.add(path), [...needs.flatMap(visit), ...this.objects.filter((each) => each.path === path)]);
    return this.objects.flatMap(visit);
  }

  #link(object: Placed): void {
    const { elf, offset } = object;
    for (const { address, isCertain } of object.forbidden)
      if (isCertain) elf.at(address).set(ILLEGAL[elf.architecture]);
    for (const address of elf.packed)
      this.#set(object, address, Number(this.#slot(object, address).readBigInt64LE()) + offset, true);
    for (const relocation of elf.relocations) this.#relocate(object, relocation);
  }

  #relocate(object: Placed, { address, type, symbol: index, addend }: Relocation): void {
    const kind = KINDS[object.elf.architecture]?.[type];
    if (kind === undefined)
      throw new BadElf(`${basename(object.path)} has a relocation of the unknown type ${type}`);
    if (kind === 'none') return;
    if (kind === 'indirect') this.indirect.push(object.offset + address);
    if (kind === 'relative' || kind === 'indirect')
      return this.#set(object, address, object.offset + addend, true);
    const wanted = object.elf.symbols[index] as ElfSymbol;
    const found =
      wanted.isDefined && wanted.isLocal
        ? { object, symbol: wanted }
        : this.find(wanted.name, wanted.version);
    if (kind === 'address') {
      if (found === undefined) return this.#import(object, address, wanted, addend);
      if (found.symbol.kind === 'indirect') this.indirect.push(object.offset + address);
      return this.#set(object, address, found.object.offset + found.symbol.value + addend, true);
    }
    if (found === undefined)
      throw new BadElf(`it uses the thread-local variable ${wanted.name}, which is not simulated`);
    const [start, place] = [found.object.localsOffset, found.symbol.value + addend];
    if (kind === 'module' || kind === 'in module')
      return this.#set(object, address, kind === 'module' ? start : place, false);
    if (kind === 'descriptor') this.#set(object, address, ownSymbol('resolve_descriptor'), false);
    const slot = address + (kind === 'descriptor' ? WORD : 0);
    this.#set(object, slot, 0, false);
    this.localSlots.push(object.offset + slot, start + place);
  }

  #import(object: Placed, address: number, { name, version, kind, isWeak }: ElfSymbol, addend: number): void {
    const variable = VARIABLES.indexOf(
      name.replace(/^_+environ$/, 'environ').replace('_short_name', '_name'),
    );
    if (variable >= 0) return this.#set(object, address, WORD * variable + addend, true);
    // Refuse an unknown variable now, because a read of it cannot be intercepted later.
    if (kind === 'data' && !HARMLESS_DATA.has(name))
      throw new BadElf(`it uses the variable ${name}, which is not simulated`);
    this.#set(object, address, this.imports.addressOf(name, version, isWeak) + addend, false);
  }

  #slot({ elf }: Placed, address: number): Buffer {
    const bytes = elf.at(address);
    if (bytes.length < WORD) throw new BadElf('it points outside its segments');
    return bytes;
  }

  #set(object: Placed, address: number, value: number, isRelative: boolean): void {
    this.#slot(object, address).writeBigUInt64LE(BigInt.asUintN(64, BigInt(value)));
    if (isRelative) this.#relative.push(object.offset + address);
  }
}

/** Indexes the exports by name for the default version, and by `name@version`. */
function exportsOf(symbols: readonly ElfSymbol[]): ReadonlyMap<string, ElfSymbol> {
  const exports = new Map<string, ElfSymbol>();
  for (const symbol of symbols) {
    if (!symbol.isDefined || symbol.name === '') continue;
    if (!symbol.isHidden) exports.set(symbol.name, symbol);
    if (symbol.version !== '') exports.set(`${symbol.name}@${symbol.version}`, symbol);
  }
  return exports;
}
