import { expect, it } from 'vitest';
import { baseText, problemsOf } from './reading.ts';

it('says that the missing id of a fault is a name, since selectors have an id too', () => {
  const text = baseText.replace('faults:\n', 'faults:\n  - { at: 1s, kill: { id: worker-00 } }\n');
  expect(problemsOf(text)).toEqual([
    expect.stringContaining('faults.0.id: is missing; give the fault a name of your choice'),
  ]);
});
