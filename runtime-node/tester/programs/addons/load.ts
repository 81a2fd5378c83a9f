/** Loads an addon into a process: it copies the image, runs the constructors, and lets the addon fill its exports. */

import { constants } from 'node:os';
import { basename } from 'node:path';
import { versions as realVersions } from 'node:process';
import { attempt } from '../kernel/files/tree.js';
import { openFiles } from '../node-internals/fs/open-files.js';
import { outside, type Process } from '../node/process.js';
import { crash, environmentOf } from './calls/machine.js';
import { BadElf, HEADER_BYTES } from './linker/elf.js';
import { Image, VARIABLES } from './linker/image.js';
import { Imports } from './linker/imports.js';
import { objectsOf, OF_THE_SYSTEM, stampOf } from './linker/libraries.js';
import * as memory from './native.js';
import {
  cText,
  native,
  READ,
  readInt,
  readWord,
  symbol,
  WORD,
  WRITE,
  writeBytes,
  writeWords,
} from './native.js';
import { each, handler, Space, valueFor, type Handlers } from './space.js';

/** Thrown for an addon that cannot run in the simulator, before any of its code has run. */
export class NotLoadable extends Error {}

/** The maximum total size of the cache of recently used images. */
export const MAX_IMAGE_BYTES = 2 ** 28;
const images = new Map<string, Image>();
/** The single handle that the simulated `dlopen` returns for every library. */
const ALL_OBJECTS = 1;

interface Loaded {
  image?: Image;
  /** The module that a constructor has registered. */
  registered?: {
    readonly address: number;
    readonly isOfV8: boolean;
    readonly data?: number;
    readonly version?: number;
  };
  hasDlError?: boolean;
}

const loaded = (): Loaded => ({});
const imageIn = (space: Space): Image => space.local(loaded).image as Image;

function lookUp(space: Space, name: string): number {
  const image = imageIn(space);
  const found = image.find(name);
  if (found !== undefined && /indirect|thread-local/.test(found.symbol.kind))
    space.refuse(`dlsym of ${name}`);
  if (found !== undefined) return space.settings.base + found.object.offset + found.symbol.value;
  return VARIABLES.includes(name)
    ? space.settings.base + WORD * VARIABLES.indexOf(name)
    : image.imports.addressOf(name, '', true);
}

function orDlError(space: Space, result: number): number {
  if (result === 0) space.local(loaded).hasDlError = true;
  return result;
}

const dlErrorText = (space: Space): number => space.keep(cText('no such library or symbol'));

const LOADER_CALLS: Handlers = {
  refuse: handler('s', (space, call) => space.refuse(call)),
  fault: handler('iw', (space, number, address) => {
    const place = address - space.settings.base;
    const {
      path = '',
      offset = 0,
      forbidden = [],
    } = imageIn(space).objects.findLast((each) => each.offset <= place) ?? {};
    const instruction = forbidden.find(
      (each) => each.isCertain && each.address - (place - offset) >= 0 && each.address - (place - offset) < 4,
    );
    if (instruction !== undefined && number === constants.signals.SIGILL)
      space.refuse(`the instruction ${instruction.name}`);
    const [signal = ''] = Object.entries(constants.signals).find((entry) => entry[1] === number) ?? [];
    crash(space, signal, ` at ${basename(path)}+0x${(place - offset).toString(16)}`);
  }),
  'throw later': handler('w', (space, value) => void space.thrown.push(memory.valueAt(value))),
  'take exception': handler('w', (space, out) => {
    if (space.process.end !== undefined) return valueFor(out, new Error('the process has ended'));
    return space.thrown.length > 0
      ? valueFor(out, space.thrown.pop())
      : space.refuse('a call with too little stack left');
  }),
  undefined: handler('w', (_, out) => valueFor(out, undefined)),
  // The offsets are those of the structs `napi_module` and `node_module`.
  napi_module_register: handler('w', (space, module) => {
    space.local(loaded).registered = { address: readWord(module + 2 * WORD), isOfV8: false };
  }),
  node_module_register: handler('w', (space, module) => {
    const [plain, withContext, data] = [3, 4, 6].map((place) => readWord(module + place * WORD)) as [
      number,
      number,
      number,
    ];
    space.local(loaded).registered = {
      address: withContext || plain,
      isOfV8: true,
      data,
      version: readInt(module),
    };
  }),
  dlopen: handler('s', (space, path) => {
    const isThere =
      path === '' ||
      OF_THE_SYSTEM.test(path) ||
      imageIn(space).objects.some(({ elf }) => elf.needed.includes(path));
    if (isThere) return ALL_OBJECTS;
    const isMissing = path.includes('/') && attempt(() => openFiles().find(path)) === undefined;
    return isMissing ? orDlError(space, 0) : space.refuse(`dlopen of ${path}`);
  }),
  ...each(
    'dlsym dlvsym',
    handler('_s', (space, name) => orDlError(space, lookUp(space, name))),
  ),
  dlerror(space) {
    const { hasDlError } = space.local(loaded);
    space.local(loaded).hasDlError = false;
    return hasDlError === true ? space.local(dlErrorText) : 0;
  },
  ...each('dlclose dladdr', () => 0),
};

function imageOf(path: string): Image {
  const known = images.get(path);
  images.delete(path);
  const image =
    known?.objects.every((object) => object.stamp === stampOf(object.path)) === true ? known : link(path);
  let size = image.size;
  for (const [other, { size: more }] of [...images].reverse())
    if ((size += more) > MAX_IMAGE_BYTES) images.delete(other);
  images.set(path, image);
  return image;
}

function link(path: string): Image {
  const objects = objectsOf(path);
  if (objects.some(({ elf }) => elf.symbols.some(({ name }) => name === '_cgo_topofstack')))
    throw new BadElf('it has the runtime of Go, which calls the kernel directly');
  try {
    memory.loadNative();
  } catch (error) {
    throw new NotLoadable((error as Error).message);
  }
  return new Image(objects, new Imports(LOADER_CALLS));
}

/** Links the addon at a real path, or returns its cached image. @throws NotLoadable */
export function prepareAddon(path: string): Image {
  try {
    return outside(() => imageOf(path));
  } catch (error) {
    throw error instanceof BadElf ? new NotLoadable(error.message) : error;
  }
}

function copy(space: Space, image: Image): void {
  const { address, settings } = space;
  const { base } = settings;
  const page = native('page_size');
  const locals = Buffer.alloc(image.locals.size);
  for (const { elf, offset } of image.objects)
    for (const load of elf.loads) writeBytes(base + offset + load.address, load.bytes);
  native('space_relocate', address, image.relative, image.relative.length);
  for (const { elf, offset, localsOffset } of image.objects) {
    const { threadLocals, headers } = elf;
    if (threadLocals !== undefined)
      memory
        .readBytes(base + offset + threadLocals.address, threadLocals.bytes.length)
        .copy(locals, localsOffset);
    native('space_add_object', address, base + offset, space.keep(headers), headers.length / HEADER_BYTES);
    for (const load of elf.loads) {
      const from = load.address - (load.address % page);
      if (!(load.access & WRITE))
        native('space_protect', base + offset + from, load.address + load.size - from, load.access);
    }
  }
  const slots = space.keep(BigInt64Array.from(image.localSlots, BigInt));
  native(
    'space_set_locals',
    address,
    space.keep(locals),
    locals.length,
    image.locals.alignment,
    slots,
    image.localSlots.length / 2,
  );
}

function start(space: Space, image: Image): void {
  const { base } = space.settings;
  const variables = Object.entries(environmentOf(space)).map(([name, value]) =>
    space.keep(cText(`${name}=${value}`)),
  );
  const environment = space.keep(BigInt64Array.from([...variables, 0], BigInt));
  const streams = [0, 1, 2].map((fd) => native('space_stream', space.address, fd));
  writeWords(base, ...streams, environment, 0, space.keep(cText('node')));
  for (const slot of image.indirect) space.enter(symbol('resolve_indirect'), base + slot);
  for (const { elf, offset } of image.inOrderOfStart()) {
    if (elf.init !== undefined) space.enter(base + offset + elf.init);
    space.enter(
      symbol('run_constructors'),
      base + offset + elf.initArray.address,
      elf.initArray.count,
      environment,
    );
  }
}

/** @throws NotLoadable if the file is not an addon for this Node. */
export function loadAddon(
  process: Process,
  image: Image,
  names: Pick<Space['settings'], 'name' | 'owner'>,
  module: { exports: unknown },
): void {
  const base = native('map_memory', 0, image.size, READ | WRITE, 0);
  if (base === -1) throw new NotLoadable('there is no memory for it');
  const space = new Space(process, { ...names, base, size: image.size, handlerOf: image.imports.handlerOf });
  space.local(loaded).image = image;
  space.guest = outside(() => memory.guestOf(0));
  for (const { path, forbidden } of image.objects) {
    const doubtful = forbidden.find(({ isCertain }) => !isCertain);
    const text = `${basename(path)} may use the instruction ${doubtful?.name} in code without unwind tables. The simulator would not notice that.`;
    if (doubtful !== undefined) process.notify({ type: 'Warning', text });
  }
  copy(space, image);
  start(space, image);

  const exported = (name: string): number =>
    image.objects[0]?.exports.has(name) === true ? lookUp(space, name) : 0;
  const ownVersion = Number(realVersions.modules);
  const ofV8 = exported(`node_register_module_v${ownVersion}`);
  const {
    address,
    isOfV8,
    data = 0,
    version = ownVersion,
  } = space.local(loaded).registered ?? {
    address: ofV8 || exported('napi_register_module_v1'),
    isOfV8: ofV8 !== 0,
  };
  if (address === 0 || version !== ownVersion)
    throw new NotLoadable('it is not built for this version of Node. Run `npm rebuild`');
  if (isOfV8) return void space.enter(symbol('initialize_with_v8'), address, module.exports, module, data);
  const versionAt = exported('node_api_module_get_api_version_v1');
  const apiVersion = versionAt && space.enter(versionAt) | 0;
  space.guest = outside(() => memory.guestOf(apiVersion));
  module.exports =
    space.guest.enterForValue(space.address, address, space.guest.env(), module.exports) ?? module.exports;
}
