/** A credential in a scenario's `about` is shown nowhere. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { findScenarios } from '../../src/scenario/find-scenarios.ts';
import { maskProse } from '../../src/scenario/programs/program-secrets.ts';
import { record } from './recorded-runs.ts';

test.each([
  'Copies postgres://shop:«swordfish»@db/orders.',
  'Log in with password: «hunter22» first.',
  'Uses «hf_abcdefghijklmnopqrstuvwxyzABCDEFGH» for the download.',
  'The token: circulates, and one pass: three rounds.',
  'Written to reproduce a violation of "secret": the intruder knows "message 1", which peer-00 meant for peer-01.',
  'Written to reproduce a violation of "logs in": the server refused the password: «hunter22» twice.',
  'Sends "secret": «hunter22 and more»',
])('%s', (marked) => {
  const shown = maskProse(marked.replaceAll(/[«»]/gu, ''));
  expect(shown).toBe(marked.replace(/(?:shop:)?«.*»/u, '***'));
});

test('neither the report nor the list of scenarios has it', async () => {
  const { folder } = await record(`name: told
about: Copies postgres://shop:swordfish@db/orders.
nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 }
training: { model: bowl, rounds: 1 }
expect: [{ sometimes: round-closed }]`);
  const listed = JSON.stringify(await findScenarios(dirname(folder)));
  for (const shown of [readFileSync(join(folder, 'report.html'), 'utf8'), listed]) {
    expect([shown.includes('postgres://***@db/orders'), shown.includes('swordfish')]).toEqual([true, false]);
  }
});
