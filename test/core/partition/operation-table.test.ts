import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { nameIn, OPERATIONS } from '../../../core/operations/operation-table.js';
import { refusalOf } from '../../../core/operations/operation.js';
import { operation } from '../wire/arbitraries.js';

describe('the table of operations', () => {
  it('names the field by which an operation is placed, and the family of its refusal', () => {
    fc.assert(
      fc.property(operation, (one) => {
        const fields = new Map(Object.entries(one));
        const named = ['key', 'prefix', 'resource', 'name', 'transaction', 'hold', 'holder'].find((field) =>
          fields.has(field),
        );

        expect(nameIn(one)).toBe(fields.get(named ?? '') ?? '');
        expect(refusalOf(one, 'errored').family ?? 'key').toBe(OPERATIONS[one.type].family);
      }),
    );
  });

  it('lets a permission to read allow only reads, and keeps the steps of commits and moves from users', () => {
    for (const [type, { family, effect, permission }] of Object.entries(OPERATIONS)) {
      if (family === 'transaction' || family === 'range') expect(permission, type).toBe('internal');
      else expect(permission.endsWith(':read'), type).toBe(effect === 'read');
    }
  });
});
