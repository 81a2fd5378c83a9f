/** Names that a release exported from `wavetank/fast-check` and that are not part of the supported API. They keep working. Add none. */

export { /** @deprecated */ decisions } from './scenario.js';
export { /** @deprecated */ shrinking } from '../store/arbitraries.js';
export type {
  /** @deprecated */ EntityScenario,
  /** @deprecated */ EntitySettings,
} from '../store/entities/scenario.js';
