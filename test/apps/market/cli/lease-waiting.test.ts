/** What the commands for a data lease say while they wait for it on a paused chain. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { awaitLease } from '../../../../src/apps/market/cli/market/leasing/reports.ts';
import { PartyNode } from '../../../../src/apps/market/cli/market/party.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const sending = { lease: 'ab'.repeat(32), status: 'sending', reason: null, done: 0 };
const paused = 'The council has paused the chain. Transactions wait, and no deadline runs.';

/** Each poll counts as a second, and finds the chain paused or not. The lease never begins. */
async function waitThrough(pauses: readonly boolean[]) {
  let polls = 0;
  const ask = async (name: string) =>
    name === 'market.leases' ? { leases: [sending] } : { jobs: [], isChainPaused: pauses[polls++] };
  const asking = vi.spyOn(PartyNode.prototype, 'ask').mockImplementation(ask as never);
  onTestFinished(() => asking.mockRestore());
  const net = temporaryFolder();
  writeFileSync(join(net, 'compose.yaml'), 'services: { requester-00: { ports: ["127.0.0.1:0:7070"] } }');

  const said: string[] = [];
  const terminal = { nowMs: () => 1_000 * polls, interrupted: { aborted: false }, words: said.push.bind(said) };
  const call = { flags: { net, timeout: String(pauses.length) }, terminal };
  const failure = await awaitLease(call as never, sending as never, () => false).catch((error) => error.message);
  return { said, failure };
}

test('the beginning and the end of a pause are each told once', async () => {
  const { said, failure } = await waitThrough([true, true, false]);
  expect(said).toEqual([paused, 'The council has resumed the chain.']);
  expect(failure).not.toContain('paused');
});

test('a time-out during a pause names the pause', async () => {
  expect(await waitThrough([true])).toEqual({
    said: [paused],
    failure: expect.stringMatching(/is still sending.*But the council has paused the chain$/u),
  });
});
