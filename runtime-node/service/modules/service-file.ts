/** Loads a user's file, which defines entities or a system. */

import { isEntity, problemWithEntities, type AnyEntity } from '../../../core/machine/entity.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { importFile } from './load-module.js';
import { isEffect, type AnyEffect } from '../../../core/machine/effect.js';
import { codeIn } from '../../../core/replicated/carried.js';
import { LOCAL_FOLDER } from '../../adapter/support/ignored-folder.js';

export interface Service {
  /** The system that the file exports for the simulator; undefined if it exports only entities. */
  readonly system: AnySystem | undefined;
  /** The entities that the file defines. Empty if its system is a state machine that the user wrote with `defineSystem`. */
  readonly entities: readonly AnyEntity[];
  readonly effects: readonly AnyEffect[];
}

/** @throws Error that says what is wrong with the file. */
export async function loadService(file: string): Promise<Service> {
  const module = await importFile(file, { isNarrow: true });
  const ofEntities = [...new Set(Object.values(module).filter(isSystem))].filter(
    (each) => each.entities ?? codeIn(each),
  );
  // A single `entitySystem` or `defineReplicated` is accepted under any export name, because its properties would otherwise be silently left out. The
  // export `system` is awaited, because a CommonJS file has no top-level await and may export a promise.
  const system = (await module['system']) ?? (ofEntities.length === 1 ? ofEntities[0] : undefined);
  if (isSystem(system)) {
    const { entities = [], effects = [] } = system;
    return { system, entities, effects };
  }
  const effects = [...new Set(Object.values(module).filter(isEffect))];
  const entities = [...new Set(Object.values(module).filter(isEntity))];
  const problem = problemWithEntities([...entities, ...effects]);
  if (problem !== undefined) throw new Error(`${file}: ${problem}`);
  if (entities.length > 0) return { system: undefined, entities, effects };
  const names = Object.keys(module);
  const found =
    system === undefined
      ? `it exports ${names.length === 0 ? 'nothing' : names.join(', ')}`
      : 'what it exports as `system` was not made by defineSystem';
  throw new Error(
    `${file} exports no system: ${found}. It must hold \`export const system = defineSystem({ … })\`, or export what defineEntity or defineReplicated gives. ` +
      '`wavetank new` makes an example',
  );
}

export function isSystem(value: unknown): value is AnySystem {
  const system = value as Partial<AnySystem> | null | undefined;
  return typeof system?.begin === 'function' && typeof system.storm === 'function';
}

/** Returns the file's system if it is a state machine that the user wrote, and undefined if the file defines entities. */
export function machineIn(service: Service | undefined): AnySystem | undefined {
  return service?.entities.length === 0 ? service.system : undefined;
}

/**
 * The default folder for the data of all nodes. A state machine that the user wrote gets a subfolder, because it cannot share a
 * folder with the store's nodes.
 */
export function dataFolderFor(service: Service | undefined): string {
  const name = machineIn(service)?.name;
  return name === undefined ? LOCAL_FOLDER : `${LOCAL_FOLDER}/${name.replace(/[^\w-]+/g, '-')}`;
}
