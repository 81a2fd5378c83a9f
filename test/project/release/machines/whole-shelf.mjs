// The machine of `shelf.mjs` for the second release 0.1.0, which had no `durableFields`.
import { systemOf } from './shelf.mjs';

export const system = systemOf({ durable: true });
