/** Whose steps a requester counts, from the leases that it has seen of a job of 30 steps. */
import { expect, test } from 'vitest';
import type { Folder } from '../../../src/actors/market/party/state.ts';
import { listShares } from '../../../src/actors/market/requester/shares.ts';

/** Each lease is `HOLDER>PROVIDER FIRST+STEPS`, and r is the requester. The last state is from c. */
test.each([
  ['all are paid', 'r>a 0+10, a>b 10+10, b>c 20+10', 'a 10, b 10, c 10'],
  ['one fails', 'r>a 0+10, a>b 10+10, a>c 10+20', 'a 10, b 0, c 20'],
  ['a conviction undoes the work of two', 'r>a 0+10, a>b 10+10, b>a 20+10, r>c 0+30', 'a 0, b 0, a 0, c 30'],
  ['an unseen provider took over', 'r>a 0+10, b>c 10+20', 'a 0, c 20'],
  ['the end of one was not seen', 'r>a 0+5, a>b 5+5, a>c 20+10', 'a 5, c 10'],
])('%s', (_, seen, expected) => {
  const items = seen.split(', ').map((text, number) => {
    const [holder, node, first, steps] = text.split(/[> +]/u);
    return [`seen lease ${number}`, { value: { number, holder, node, first: Number(first), steps: Number(steps) } }];
  });
  const folder = { items: Object.fromEntries(items), job: { done: 30, holder: 'c' } } as Folder;
  const shares = listShares(folder, 30).map(({ provider, steps }) => `${provider} ${steps}`);
  expect(shares.toReversed().join(', ')).toBe(expected);
});
