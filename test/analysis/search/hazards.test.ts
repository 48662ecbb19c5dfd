/** Hazards are recognized from the way in which fields change, under any names. */
import { expect, test } from 'vitest';
import { AbstractState } from '../../../src/analysis/search/abstract-state.ts';
import type { WatchedStep } from '../../../src/analysis/search/coverage.ts';
import { absent, type Field } from '../../../src/analysis/search/fields.ts';
import { hashOfName } from '../../../src/analysis/search/hashes.ts';
import { hazardsOf } from '../../../src/analysis/search/hazards.ts';

const ids = ['peer-00', 'peer-01', 'peer-02'];
const agreedItems = Array.from({ length: 20 }, (_, index) => ({ era: 100 + index, text: `text ${index}` }));
const agreedSlots = Object.fromEntries(agreedItems.map((item, index) => [index, item]));
const listWith = (era: number, text: string) => [...agreedItems, { era, text }];
const slotsWith = (era: number, text: string) => ({ ...agreedSlots, 20: { era, text } });

/** Three peers after twenty uneventful rounds. Returns a function that takes a step, and gives its hazards. */
function peers({ hasCommitIndex = true } = {}) {
  const role = new AbstractState('peer', ids, new Set(ids), () => 1);
  const states = ids.map(() => ({}));
  const take = (row: number, changes: object, { type = 'Told', said = 0, observed = 0, saves = false } = {}) => {
    const [before, fields, isRestart] = [role.readings[row]!, [] as Field[], type === 'restored'];
    states[row] = { ...states[row], ...changes };
    role.readings[row] = role.fields.read(states[row], before, fields);
    for (const field of isRestart ? [] : fields) role.learn(field, row, before[field.index] ?? absent);
    const event = { type, message: said === 0 ? {} : { stamp: said } };
    const step = {
      event,
      observed,
      hasSent: true,
      effects: saves ? [hashOfName('save')] : [],
    } as unknown as WatchedStep;
    const hazards = hazardsOf({
      role,
      row,
      step,
      before,
      fields,
      isRestart,
      sender: type === 'Told' ? { role, row: 2 } : undefined,
    });
    return [...new Set(hazards.map(({ kind, holders }) => (holders ? `${kind} [${holders.join()}]` : kind)))];
  };
  for (let round = 1; round <= 20; round += 1) {
    const items = agreedItems.slice(0, round);
    const slots = Object.fromEntries(items.entries());
    for (const row of ids.keys()) expect(take(row, { era: 200 + round, items, slots })).toEqual([]);
    for (const row of ids.keys()) expect(take(row, { done: hasCommitIndex ? round : 0 })).toEqual([]);
    role.messageFields.learn('stamp', 200 + round, role.readings[2]!);
  }
  return take;
}

test('a loss names the nodes that still have the item', () => {
  const take = peers();
  expect(take(0, { items: agreedItems.slice(0, -1) })).toEqual(['loss [1,2]']);
  expect(take(1, { items: agreedItems.slice(0, -1) }, { type: 'restored' })).toEqual(['restart', 'loss [2]']);
});

test('a restart that takes only unsettled items is no loss of its own', () => {
  const take = peers();
  take(0, { items: listWith(120, 'a') });
  expect(take(0, { items: agreedItems }, { type: 'restored' })).toEqual(['restart']);
});

test.each([
  ['b', 'dispute [0]'],
  ['a', 'diverged [0]'],
])('settling "a" against "%s" of a later era', (text, hazard) => {
  const take = peers();
  take(0, { items: listWith(120, 'a') });
  expect(take(1, { items: listWith(121, text) })).toEqual(['diverged [1]']);
  expect(take(0, { done: 21 })).toEqual(['minority [0]', hazard]);
});

test('entries of a table tie, and fall', () => {
  const take = peers();
  for (const row of [0, 1]) expect(take(row, { slots: slotsWith(7, 'a') })).toEqual([]);
  expect(take(2, { slots: slotsWith(7, 'b') })).toEqual(['tie [2]']);
  expect(take(0, { slots: slotsWith(6, 'c') })).toEqual(['loss [1]']);
});

test('a message is outdated by its receiver, or by its sender', () => {
  const take = peers();
  expect(take(0, {}, { said: 220, observed: 1 })).toEqual([]);
  expect(take(0, {}, { said: 219, observed: 1 })).toEqual(['stale']);
  take(2, { era: 219 }, { type: 'restored' });
  expect(take(0, {}, { said: 220 })).toEqual(['disowned']);
  expect(take(2, {}, { observed: 1 })).toEqual(['setback']);
});

test('a step sends while it saves', () => {
  expect(peers()(0, { era: 221 }, { saves: true })).toEqual(['unsaved']);
});

test('nodes at the same decision hold different values', () => {
  const take = peers();
  for (const row of [0, 1]) expect(take(row, { lock: { block: 'block 1.0' } })).toEqual([]);
  expect(take(2, { lock: { block: 'block 1.1' } })).toEqual(['split']);
});

test('a node times out while one peer alone has decided', () => {
  const take = peers({ hasCommitIndex: false });
  take(0, { items: listWith(120, 'a') });
  expect(take(1, { era: 221 }, { type: 'timer' })).toEqual(['lead [0]']);
  take(2, { items: listWith(120, 'a') });
  expect(take(1, { era: 222 }, { type: 'timer' })).toEqual([]);
});
