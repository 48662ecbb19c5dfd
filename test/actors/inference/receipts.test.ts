/** Which answers of servers a client takes as work. */
import { expect, it } from 'vitest';
import { noteAnswer } from '../../../src/actors/inference/receipts/client.ts';
import { Step } from '../../../src/kernel/step.ts';
import { startTranscript } from '../../../src/protocols/inference/transcript.ts';
import { Pair, server } from '../../protocols/inference/receipts/pair.ts';

it.each([
  ['true tokens', [12, 13, 14], 1],
  ['a false token for the first released position', [99, 13, 14], 0],
  ['a false token for the last released position', [12, 99, 14], 0],
  ['another token for a position that is not released, which the transcript judges', [12, 13, 99], 1],
])('an answer with %s', (_, tokens, shares) => {
  const request = { ...startTranscript('name', [10, 11, 12, 13, 14], 8), settled: 4, id: 'request' };
  const pending = { count: 4, drawn: 3, sentAt: 0, expectedUs: 1, lateAt: 1, repeatAt: 1 };
  const seat = { server, session: 'session', position: 0, steps: 1, pending };
  const node = { receipts: new Pair().dues, genesis: null, staysUntil: null, running: [request] };
  noteAnswer(new Step(node, { mono: 0 }), request, request.stages[0]!, seat, { tokens, activations: [] });
  expect(node.receipts.shares).toHaveLength(shares);
});
