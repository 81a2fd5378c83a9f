/** A caveat on a checker's verdict. The table of rules in `sim/system/findings` says whether it is more than advice. */
export interface Note {
  readonly rule:
    | 'nothing succeeded'
    | 'nothing was read'
    | 'the search gave up'
    | 'examples are left out'
    | 'a client overlaps itself';
  readonly text: string;
}

export function textsOf(notes: readonly { readonly text: string }[]): readonly string[] {
  return notes.map(({ text }) => text);
}
