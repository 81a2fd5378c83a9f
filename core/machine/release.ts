/** A workflow runs partly on the code of the package that defined it. So that package and the node must be of one release. */

/** The version in `package.json`. */
export const RELEASE: string = '0.9.0';

const DEFINED_BY = Symbol.for('wavetank.release');

/** Marks a workflow or an effect with the release that defined it; spread it into that object. */
export const OF_THIS_RELEASE: object = { [DEFINED_BY]: RELEASE };

export function problemWithRelease(part: {
  readonly kind: string;
  readonly name: string;
}): string | undefined {
  const release = (part as { readonly [DEFINED_BY]?: string })[DEFINED_BY] ?? RELEASE;
  if (release === RELEASE) return undefined;
  const what = part.kind === 'effect' ? 'effect' : 'workflow';
  return `the ${what} "${part.name}" was defined with version ${release} of Wavetank, but this is version ${RELEASE}. Install the same version of wavetank and wavetank-client (runtime-node/docs/install.md)`;
}
