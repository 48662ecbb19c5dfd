/** The direct cause of each step, on written commands and inputs. */
import { expect, test } from 'vitest';
import { DirectCauses } from '../../src/run/direct-causes.ts';

test('an answer is caused by the step that asked for it, at its own node and only once', () => {
  const causes = new DirectCauses();
  causes.command(1, 'a-00', { type: 'save', key: 'log', ticket: 1 });
  causes.command(2, 'a-00', { type: 'save', key: 'log', ticket: 2 });
  causes.command(3, 'a-00', { type: 'compute', task: 'train', key: 'x' });
  const saved = { event: { type: 'saved', key: 'log', ticket: 1 } };
  expect(causes.input(4, 'a-01', saved, null)).toEqual(['none', undefined]);
  expect(causes.input(5, 'a-00', saved, 9)).toEqual(['save', 1]);
  expect(causes.input(6, 'a-00', saved, 9)).toEqual(['save', 9]);
  expect(causes.input(7, 'a-00', { event: { type: 'computeFailed', task: 'train', key: 'x' } }, null)).toEqual([
    'task',
    3,
  ]);
});

test('a vault answers in order, and a restart follows the last step and forgets what was asked', () => {
  const causes = new DirectCauses();
  const input = (step, event, cause = null) => causes.input(step, 'a-00', { event }, cause);
  expect(input(0, { type: 'start' })).toEqual(['none', undefined]);
  for (const step of [1, 2]) causes.command(step, 'a-00', { type: 'vault' });
  expect(input(3, { type: 'vaultDone' })).toEqual(['task', 1]);
  expect(input(4, { type: 'start' })).toEqual(['life', 3]);
  expect(input(5, { type: 'vaultDone' })).toEqual(['none', undefined]);
  expect([input(6, { type: 'received', message: {} }, 0), input(7, { type: 'timer' }, 2)]).toEqual([
    ['message', 0],
    ['timer', 2],
  ]);
});
