/** Orrery's own libp2p transport as a simulated program: it passes, and a planted stall is found. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/testing.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { talkAgain } from './properties.ts';

const here = 'test/programs/own-transport';
const fix = '    peerStore: { maxAddressAge: Infinity, maxPeerAge: Infinity },\n';
const storeAddresses = 'await node.peerStore.patch(peerId, { multiaddrs });';

/** A whole day takes minutes, so only `--all` has it. */
const [span, set] =
  process.env['ORRERY_TEST_ALL'] === undefined
    ? ['half an hour', { 'limits.virtualTime': '30m', 'chaos.until': '25m', 'chaos.strikes': 8 }]
    : ['a day', {}];

test(`the transport keeps its promises for ${span} under faults`, async () => {
  const run = await runScenario(join(repositoryRoot, here, 'day.yaml'), { set, records: ['blob-fetched'] });
  expect([run.verdict, run.findings]).toEqual(['pass', []]);
  expect(run.observations).not.toEqual([]);
  expect(run.sometimes['link-down']).toBeGreaterThan(0);
});

function replaceIn(file: string, before: string, after: string): void {
  const text = readFileSync(file, 'utf8');
  expect(text).toContain(before);
  writeFileSync(file, text.replace(before, after));
}

/**
 * A copy of the project in which libp2p lets addresses expire, as it does by default. libp2p renews an expired address
 * that is stored again, so the copy also stores addresses only for a peer that libp2p does not know yet.
 */
function projectWithoutFix(): string {
  const folder = temporaryFolder();
  for (const path of ['package.json', 'src', here]) {
    cpSync(join(repositoryRoot, path), join(folder, path), { recursive: true });
  }
  symlinkSync(join(repositoryRoot, 'node_modules'), join(folder, 'node_modules'));
  const transport = join(folder, 'src/live/node/transport');
  replaceIn(join(transport, 'libp2p-node.ts'), fix, '');
  replaceIn(join(transport, 'dial.ts'), storeAddresses, `if (!(await node.peerStore.has(peerId))) ${storeAddresses}`);
  return folder;
}

/** libp2p reads the age of an address from the wall clock, so a jump of that clock spares an hour of traffic. */
const anHourLater = {
  faults: [{ id: 'aged', at: '30s', clock: { nodes: { peer: 'all' }, jump: '61m' } }],
  'chaos.until': '5m',
  'chaos.strikes': 4,
  'limits.virtualTime': '8m',
};

test('without its fix, drawn faults show a stall that the same seed with the fix does not have', async () => {
  const file = join(repositoryRoot, here, 'unrestarted.yaml');
  const unmended = { ...anHourLater, 'roles.peer.program': join(projectWithoutFix(), here, 'peer.ts') };
  const planted = await runScenario(file, { seed: 1, set: unmended, records: [] });
  expect([planted.verdict, planted.findings[0]?.property]).toEqual(['fail', talkAgain.name]);
  const mended = await runScenario(file, { seed: 1, set: anHourLater, records: [] });
  expect([mended.verdict, mended.findings]).toEqual(['pass', []]);
});
