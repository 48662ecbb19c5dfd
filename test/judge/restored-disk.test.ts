import { expect, test } from 'vitest';
import { acknowledgedRecordsComeBack as property } from '../../src/judge/built-in-invariants.ts';

test.each([
  ['a restart', {}, false],
  ['a restore from a backup', { backup: { recoversWithinUs: null } }, true],
])('an acknowledged record that is neither back nor listed as lost, after %s', (_, cause, holds) => {
  const state = property.start();
  const observe = (kind: string, data: object) =>
    property.observe(state, { kind, data, node: 'a-00', at: 0, sequence: 0 } as never);
  observe('world-save-acknowledged', { key: 'log/15', revision: 1 });
  expect(observe('world-restored', { revisions: {}, damaged: [], lost: [], ...cause })).toMatchObject({ holds });
});
