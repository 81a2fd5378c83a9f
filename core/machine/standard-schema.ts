/** Schemas of Zod, Valibot and other libraries that follow Standard Schema, version 1. */

/** A schema of Zod, Valibot or another library that follows Standard Schema. */
export interface Schema<Output> {
  readonly '~standard': {
    readonly version: 1;
    readonly validate: (value: unknown) => Checked<Output> | Promise<Checked<Output>>;
  };
}

/** The result of validating a value: the schema's output, or its issues. */
export type Checked<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly SchemaIssue[] };

/** One reason why a schema refuses a value. */
export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

export function problemWithSchema(schema: unknown, field: string): string | undefined {
  const check = (schema as Partial<Schema<unknown>> | null)?.['~standard']?.validate;
  if (typeof check !== 'function') return `${field} must be a Standard Schema, such as one of Zod or Valibot`;
  return check.constructor.name === 'AsyncFunction'
    ? `${field} always checks asynchronously, as those of Yup do, so it would refuse every message: use a synchronous library, such as Zod or Valibot`
    : undefined;
}

/** @throws Error for a schema that is asynchronous, and whatever the schema throws. */
export function validate<Output>(schema: Schema<Output>, value: unknown): Checked<Output> {
  const checked = schema['~standard'].validate(value);
  if (!('then' in checked)) return checked;
  // A rejection that nobody handles would end the process.
  checked.catch(() => undefined);
  throw new Error(
    'the schema is asynchronous, or has thrown: remove its `async` checks, or use a synchronous library, such as Zod or Valibot',
  );
}

const ISSUES_SHOWN = 5;

export function describeIssues(issues: readonly SchemaIssue[]): string {
  const texts = issues.slice(0, ISSUES_SHOWN).map(({ message, path = [] }) => {
    const place = path.map((step) => String(typeof step === 'object' ? step.key : step)).join('.');
    return place === '' ? message : `${place}: ${message}`;
  });
  const more = issues.length - texts.length;
  return texts.join('; ') + (more > 0 ? `; and ${more} more` : '');
}
