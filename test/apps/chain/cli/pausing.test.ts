/** The council's verbs for a pause, and what the other verbs say during and after it. */
import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { ServedLedger } from './served-ledger.ts';

async function order(served: ServedLedger, type: 'pause' | 'resume'): Promise<void> {
  const file = served.file(`${type}.json`);
  expect((await served.inWords('council', type, file)).out).toContain(`${type} the chain`);
  for (const member of 'abc') await served.offline('council', 'sign', file, '--from', `council-${member}`);
  expect((await served.chain('council', 'send', file, '--from', 'alice')).json).toMatchObject({ status: 'final' });
}

it('a pause refuses a transfer with its reason, shows in what is read, and ends', async () => {
  const served = await ServedLedger.open('council.mayPause=true');
  const refusalOf = async (type: string) => (await served.chain('council', type, served.file('x.json'))).json['reason'];
  expect((await served.chain('council', 'show')).json).toMatchObject({ mayPause: true });
  expect(await refusalOf('resume')).toBe('notPaused');

  await order(served, 'pause');
  served.finalize(5);
  expect(await refusalOf('pause')).toBe('alreadyPaused');
  expect(await served.chain('transfer', 'bob', '1', '--from', 'alice')).toMatchObject({
    exitCode: 20,
    json: { reason: 'chainPaused' },
    words: expect.stringContaining('the council has paused the chain'),
  });
  expect((await served.chain('account', 'bob')).json).toMatchObject({ height: 7, isPaused: true, pausedBlocks: 5 });
  expect((await served.inWords('status')).out).toContain('the clock of all deadlines stands at block 2.');
  expect((await served.inWords('block', '3')).exitCode).toBe(0);

  await order(served, 'resume');
  expect((await served.chain('transfer', 'bob', '1', '--from', 'alice')).exitCode).toBe(0);
  expect((await served.inWords('account', 'bob')).out).toContain('paused for 6 blocks');
  await served.chain('prove', 'pause', served.file('proof.json'));
  await served.chain('checkpoint', served.file('now.json'));
  const verified = await served.offline('verify', served.file('proof.json'), '--checkpoint', served.file('now.json'));
  expect(verified).toMatchObject({ exitCode: 0, out: expect.stringContaining('isPaused') });
});

it('no order is written for a chain whose genesis does not allow a pause', async () => {
  const served = await ServedLedger.open();
  const said = await served.chain('council', 'pause', served.file('pause.json'));
  expect(said).toMatchObject({ exitCode: 20, json: { reason: 'pauseNotAllowed' } });
  expect(existsSync(served.file('pause.json'))).toBe(false);
  expect((await served.inWords('council', 'show')).out).toMatch(/may pause +no/u);
});
