import { expect, test } from 'vitest';
import { nothingLearned, smallMarket, story } from './stories.ts';

const strangerComes = {
  nodes: { ...smallMarket.nodes, 'light-client': 1 },
  faults: [{ id: 'stranger', at: '500ms', join: { id: 'provider-00' }, roster: true }],
  limits: { virtualTime: '10s' },
};

test('a provider that the genesis does not know works once it is funded, and only then', async () => {
  const unfunded = await story({ ...strangerComes, limits: { virtualTime: '4s' } }, {}, nothingLearned);
  expect(unfunded.fields('member-joined', 'role'), unfunded.seed).toEqual(['auditor', 'auditor']);
  expect(unfunded.fields('order-refused', 'reason'), unfunded.seed).toContain('unknownAccount');

  const script = [{ at: 8, account: 'validator-00', do: { transfer: { to: 'provider-00', amount: 500_000 } } }];
  const funded = await story({ ...strangerComes, lightClients: { script } });
  expect(funded.seen('job-concluded'), funded.seed).toMatchObject([{ status: 'settled' }]);
});
