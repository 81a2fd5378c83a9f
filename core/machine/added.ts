/**
 * Members that a type gained after its release. A test double may leave them out, and a caller needs no check for `undefined`.
 *
 * TypeScript adds no `undefined` to an optional member of a mapped type if the member's type mentions `void`.
 */
export type Added<Members> = Present<Partial<Members>, Members>;

type Present<Optional, Members> = {
  [Name in keyof Optional]: Members[Name & keyof Members] | (Members[Name & keyof Members] & void);
};
