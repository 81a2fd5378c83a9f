/** The versions of Prisma whose native engine is swapped. */

/** Prisma's client loads its engine from the file that this variable names. */
export const ENGINE_VARIABLE = 'PRISMA_QUERY_ENGINE_LIBRARY';

/** The engine in WebAssembly of earlier versions has other conventions, such as for JSON. */
export const isSwappable = (version: string): boolean => /^(?:5\.2[0-2]|6\.1?\d)\.\d+$/.test(version);

export const PRISMA_REMEDY =
  'Wavetank swaps it only for Postgres, in Prisma 5.20 to 6.19. Take one of those versions, or a driver adapter with engineType = "client".';

export const isForPostgres = (schema: string): boolean =>
  /^[^/\n]*\bprovider\s*=\s*"postgres(?:ql)?"/m.test(schema);
