/** A scenario, or a part of one, as any release has stored it. Nothing has checked its shape yet. */

export type Stored = Readonly<Record<string, unknown>>;

/** The conversion of a system's own scenarios. It returns the same object if nothing is old, and leaves damaged fields to the schema. */
export type Migration = (scenario: Stored) => Stored;

export function isStored(value: unknown): value is Stored {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Converts the record in one field. Returns the same object if the field holds no record, or if `convert` returns the same one. */
export function withConverted(record: Stored, field: string, convert: (inner: Stored) => Stored): Stored {
  const inner = record[field];
  if (!isStored(inner)) return record;
  const converted = convert(inner);
  return converted === inner ? record : { ...record, [field]: converted };
}

/** Returns the same object if it has none of the fields. */
export function withoutFields(record: Stored, fields: readonly string[]): Stored {
  if (!fields.some((field) => field in record)) return record;
  return Object.fromEntries(Object.entries(record).filter(([field]) => !fields.includes(field)));
}

/** Adds the values whose fields are absent. Returns the same object if it has them all. */
export function withAbsentFields(record: Stored, values: Stored): Stored {
  const absent = Object.entries(values).filter(([field]) => record[field] === undefined);
  return absent.length === 0 ? record : { ...record, ...Object.fromEntries(absent) };
}
