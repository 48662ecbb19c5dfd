/** A requester's review of a result that is on its disk. */
import { expect, test } from 'vitest';
import { bundleLabel } from '../../../src/actors/market/party/exchange.ts';
import { stateLabel } from '../../../src/actors/market/party/folders.ts';
import { prepareReview } from '../../../src/actors/market/requester/reviews.ts';

const blobOf = (blob: string) => ({ blob, bytes: 8 });

test.each([
  ['honest', 'false', true, 'dispute'],
  ['honest', 'true', true, 'approve'],
  ['honest', 'false', false, 'approve'],
  ['silent', 'false', true, 'dispute'],
  ['silent', 'true', true, 'nothing'],
])('if it is %s, a %s result (denied by an auditor: %s) gets the call %s', (strategy, result, dissents, type) => {
  const held = {
    ...Object.fromEntries(['first', result].map((name) => [stateLabel(name), blobOf(name)])),
    [bundleLabel]: blobOf('bundle'),
    rechecks: false,
    repetition: { checkpoints: [blobOf('first'), blobOf('true')] },
  };
  const items = Object.fromEntries(
    Object.entries(held).map(([label, value], record) => [label, { value, era: 1, record, isSaved: true }]),
  );
  const state = { player: { strategy }, parameters: { rules: 2 }, folders: { job: { items, asking: {} } } };
  const own = { state, set: (changes: object) => void Object.assign(state, changes) };
  const lease = { number: 1, review: [], artifact: 'first', result, seats: [{ dissents }] };
  const at = { step: { observe: () => undefined }, own, job: { id: 'job', terms: {}, lease } };
  expect(JSON.stringify(prepareReview(at as never) ?? 'nothing')).toContain(type);
});
