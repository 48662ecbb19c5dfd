/** `orrery market credit`, and the shares that `orrery chain validators` shows. */
import { expect, it } from 'vitest';
import { entryAt } from '../../../../src/protocols/chain/ledger/entries.ts';
import { admissionKey, memberKey } from '../../../../src/protocols/market/entries.ts';
import { command, ServedLedger } from '../../chain/cli/served-ledger.ts';

async function credit(served: ServedLedger, validator: string) {
  const flags = ['--from', 'alice', '--node', served.address, '--token-file', served.file('token'), '--json'];
  return (await command(['market', 'credit', validator, ...flags], { ORRERY_CHAIN: served.folder })).json;
}

it("credits a provider's work to a validator, and to no other account", async () => {
  const served = await ServedLedger.open(
    'market.ticketTries=1',
    'turns={}',
    'blockReward=10',
    'stakes.validator-01=20000',
  );
  expect((await served.inWords('validators')).out).toMatch(/validator-01 +member +20000 +40 %/u);
  expect(await credit(served, 'validator-01')).toMatchObject({ reason: 'notWorker' });

  const from = (await served.offline('key', 'show', 'alice')).out;
  const ticket = { seed: entryAt(served.tip.state, admissionKey)!.seeds[0]!, nonce: 0 };
  const settings = { stake: 1_000, slots: 1, priceMin: 0, commitment: null };
  const call = { type: 'join', role: 'worker', node: 'provider-00', ticket, ...settings } as const;
  served.mempool.push({ from, nonce: 0, fee: 1, action: { type: 'market', call }, signature: new Uint8Array(64) });
  served.finalize();
  expect(await credit(served, 'bob')).toMatchObject({ reason: 'notRegistered' });
  expect(await credit(served, 'validator-01')).toMatchObject({ status: 'final' });
  expect(entryAt(served.tip.state, memberKey(from))!.credits).toBe(served.tip.set.members[1]!.account);
});

it('says that work earns nothing on a chain without ledger.turns', async () => {
  expect(await credit(await ServedLedger.open(), 'validator-01')).toMatchObject({ reason: 'workEarnsNoTurns' });
});
