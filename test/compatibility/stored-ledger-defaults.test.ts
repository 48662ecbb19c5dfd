/**
 * Earlier releases wrote chain.yaml and genesis.json without the defaults of `ledger`, so another default would make
 * them files of another chain. Give new chains other values in apps/chain/cli/usual-scenarios.ts instead.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sectionOf } from '../protocols/chain/ledger/test-chain.ts';

const file = join(import.meta.dirname, 'stored', 'open-market', 'ledger-defaults.json');
const sections = JSON.parse(readFileSync(file, 'utf8')) as [written: object, meant: object][];

test.each(sections)('the ledger %j has the values that it had at 25e50ced', (written, meant) => {
  expect(sectionOf(written)).toEqual(meant);
});
