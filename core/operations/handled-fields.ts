/**
 * Makes the compiler name each file that must handle a new field of a request.
 *
 * Code that copies, checks or executes a request field by field still compiles when the request gets an optional field, and drops
 * it. So each such file ends with a list of the fields that it has considered. The list is a type, and costs nothing at run time.
 * The tables of `core/wire` need none, because their types demand every field.
 */

/** Compiles only if `Listed` has each field of each request, and no other. List a field after you have handled it, or ruled it out. */
export type HandledFields<
  Request extends { readonly type: string },
  Listed extends {
    readonly [One in Request as One['type']]: Expected<
      Exclude<keyof One, 'type'>,
      Listed[One['type'] & keyof Listed]
    >;
  },
> = Listed;

/** The text appears in the compiler's error. */
type Expected<Field, Listed> = [Field] extends [Listed]
  ? Field
  : `handle the field ${Exclude<Field, Listed> & string} in this file, and then list it`;
