/** Remarks on the faults that came before a finding. */
import { expect, test } from 'vitest';
import { withCorruptionRemark, withInterruptionRemark } from '../../src/run/fault-remarks.ts';

const finding = { class: 'fail', property: 'safe', at: 5e6, message: 'first\nsecond' };

test.each([
  [{}, 5e6, 'first (after a fault corrupted a datagram)\nsecond'],
  [{ property: '' }, 5e6, 'first\n(after a fault corrupted a datagram)\nsecond'],
  [{}, 5e6 + 1, finding.message],
  [{ class: 'vacuous' }, 0, finding.message],
])('a finding with %j at 5 s tells of a corruption at %i µs only if that may be its cause', (parts, atUs, message) => {
  const scenario = { faults: [{ id: 'other' }, { id: 'noise' }] };
  expect(withCorruptionRemark({ ...finding, ...parts }, new Map([['noise', atUs]]), scenario).message).toBe(message);
});

test('a finding tells of the last three interruptions before it, in their order', () => {
  const interruptions = new Map([5, 1, 6, 3, 2].map((seconds) => [`kill${seconds}`, seconds * 1e6]));
  expect(withInterruptionRemark(finding, interruptions).message.match(/kill\d/gu)).toEqual(['kill2', 'kill3', 'kill5']);
  expect(withInterruptionRemark(finding)).toBe(finding);
});
