/** Programs that were written before the types of messages came from their schemas still pass the type check. */
import { expect, it } from 'vitest';
import { CountSchema } from '../../src/authoring/protocols/define.ts';
import { defineMessage } from '../../src/former/messages.ts';
import type { ChatText } from '../../src/protocols/peers/chat/messages.ts';
import { formerPaths } from '../../src/scenario/former-paths.ts';

it('adds other kinds to a list and a map that are inferred from one kind of message', () => {
  expect(formerPaths().get('orrery/protocols/define')?.aliases).toContainEqual(
    expect.objectContaining({ formerName: 'defineMessage', module: 'former/messages' }),
  );
  const ping = defineMessage('Ping', { round: CountSchema }, ['round']);
  const pong = defineMessage('Pong', {});
  const list = [ping];
  list.push(pong);
  const byKind = new Map([['Ping', ping]]).set('Pong', pong);
  expect(list.map(({ kind }) => kind)).toEqual([...byKind.keys()]);
});

it('narrows the envelope of a chat by its ratchet key', () => {
  const indexOf = (envelope: ChatText['envelope']): number => ('key' in envelope ? envelope.index : -1);
  expect(indexOf({ nonce: new Uint8Array(12), sealed: [], key: new Uint8Array(32), previous: 0, index: 3 })).toBe(3);
});
