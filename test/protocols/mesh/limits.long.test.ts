/** What phones do at the limits of their inbox and of their lanes. */
import { expect, it } from 'vitest';
import { inboxMax } from '../../../src/protocols/mesh/inbox.ts';
import { idOf, LinkedPhones, listed } from './linked-phones.ts';

it('a full inbox gives no receipt, and takes the message when it has room', () => {
  const net = new LinkedPhones(2).link(0, 1);
  for (let count = 0; count < inboxMax; count += 1) {
    net.operate(0, 'send', { text: String(count) });
  }
  net.operate(0, 'send', { to: idOf(1), text: 'late' });
  expect(net.rejected).toContain('inboxFull');
  const texts: string[] = [];
  for (let page = listed(net.operate(1, 'receive', {})()); page.length > 0;) {
    texts.push(...page.map(({ text }) => new TextDecoder().decode(text)));
    page = listed(net.pass(1_000, 1_000).operate(1, 'receive', { after: page.at(-1)!.id })());
  }
  expect(texts).toEqual([...Array.from({ length: inboxMax }, (_, count) => String(count)), 'late']);
});

it('too many pieces are counted and dropped', () => {
  const net = new LinkedPhones(3).link(0, 1, 2);
  net.operate(0, 'carry.send', { to: idOf(2), content: new Uint8Array(1) });
  const { bytes } = net.crossed.at(-1)!;
  const flood = Array.from({ length: 600 }, (_, count) => bytes.with(40, count % 256).with(41, count >> 8));
  const reasons = flood.flatMap((one) => net.phones[1]!.hear(idOf(0), { kind: 'MeshFrame', bytes: one }).rejected);
  expect(new Set(reasons)).toEqual(new Set(['laneFull', 'tooManyPieces']));
});
