/** A node does not run code whose `initial` has another shape than that of the version which has stored the data. */

import { describeOtherShape, shapeOfState, type Shape } from '../machine/shape.js';
import { codeAt, MissingCode, type Code } from './code.js';
import { openContents } from './contents.js';

export function shapeOf({ initial }: Code): Shape {
  return shapeOfState(openContents(initial));
}

/** What a replica has of it. */
interface Shaped {
  readonly version: number;
  readonly service?: { readonly shape: Shape };
}

/** @throws MissingCode */
export function checkShape(newest: Code, { version, service }: Shaped): void {
  if (service === undefined) return;
  const code = codeAt(newest, version);
  const problem = describeOtherShape(code.name, { version, shape: service.shape }, shapeOf(code));
  if (problem !== undefined)
    throw new MissingCode(
      `${problem}. Keep the earlier definition as \`previous\`, raise \`version\`, and give \`migrate\`; while you develop, delete the data folders`,
    );
}
