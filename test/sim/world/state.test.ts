import { expect, it } from 'vitest';
import { CheckBroken } from '../../../sim/system/check-runner.js';
import { failureOf, PropertyBroken } from '../../../sim/world/state.js';

it('a property that another copy of the package has found broken is a failure of the run', () => {
  const foreign = Object.assign(new Error('by 4 cents'), { name: 'PropertyBroken', property: 'money stays' });

  expect(failureOf(foreign, 7)).toEqual({ property: 'money stays', detail: 'by 4 cents', atUs: 7 });
  expect(() => failureOf(new Error('other'), 7)).toThrow('other');
  expect(new PropertyBroken('a', 'b')).not.toBeInstanceOf(CheckBroken);
});
