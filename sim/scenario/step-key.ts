/** Reads the key by which a saved scenario names a kind of step, such as `gets Vote`. `faults/step-kinds.ts` makes the keys. */

export interface StepKey {
  /** `starts`, `gets`, `sends`, `writes`, `answers` or `sets`. */
  readonly verb: string;
  /** For `sets`. */
  readonly field?: string;
  readonly value?: string;
}

export function readStepKey(key: string): StepKey {
  const [verb = '', field = '', , ...value] = key.split(' ');
  return verb === 'sets' ? { verb, field, value: value.join(' ') } : { verb };
}
