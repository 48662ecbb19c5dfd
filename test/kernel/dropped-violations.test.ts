/** Only the frames of a property's own code decide whether a dropped violation was a failure. */
import { expect, test } from 'vitest';
import { applyProperty } from '../../src/kernel/properties.ts';
import { isLostFailure } from '../../src/kernel/user-code/dropped-violations.ts';

test.each([
  [applyProperty.name, false],
  ['checkEach', true],
])('a `forEach` that has called %s loses the violation: %s', (callee, isLost) => {
  const frames = ['violated (absent.ts:1:1)', `${callee} (absent.ts:2:1)`, 'Array.forEach (<anonymous>)'];
  const origin = Object.assign(new Error(), { stack: ['Error', ...frames].join('\n    at ') });
  expect(isLostFailure(origin)).toBe(isLost);
});
