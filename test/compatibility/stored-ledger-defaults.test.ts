/**
 * Earlier releases wrote chain.yaml and genesis.json without the defaults of `ledger`, so another default would make
 * them files of another chain. Give new chains other values in apps/chain/cli/usual-scenarios.ts instead.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sectionOf } from '../protocols/chain/ledger/test-chain.ts';

const file = join(import.meta.dirname, 'stored', 'open-market', 'ledger-defaults.json');
const sections = JSON.parse(readFileSync(file, 'utf8')) as [written: object, meant: { market?: object }][];

test.each(sections)('the ledger %j has the values that it had at 25e50ced', (written, meant) => {
  // That release left out the version of the rules, which then meant 1.
  const market = meant.market && { market: { rules: 1, ...meant.market } };
  expect(sectionOf(written)).toEqual({ rules: 1, ...meant, ...market });
});
