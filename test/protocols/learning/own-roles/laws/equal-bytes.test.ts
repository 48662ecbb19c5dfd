/** Zeros as first weights give a model the bytes of its update, and equal rows give equal updates. Laws judge as ever. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runScenario, searchScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { nameLaw } from '../../../../../src/protocols/learning/own-roles/laws/catalogue.ts';
import { orreryHere } from '../../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';
import { makeBuffered, makePeers } from './others.ts';
import { faults, folder as dataFolder, listSentences, makeScenario } from './runs.ts';
import { makeStar } from './star.ts';

const start = 'zeros.safetensors';

function makeFolder() {
  const folder = temporaryFolder();
  copyFileSync(join(dataFolder, 'rows.csv'), join(folder, 'rows.csv'));
  const header = JSON.stringify({
    'layer1.weight': { dtype: 'F32', shape: [3, 4], data_offsets: [0, 48] },
    'layer1.bias': { dtype: 'F32', shape: [3], data_offsets: [48, 60] },
  });
  const file = Buffer.alloc(8 + header.length + 60);
  file.writeUInt32LE(header.length);
  file.write(header, 8);
  writeFileSync(join(folder, start), file);
  return folder;
}

function runFromZeros(roles, laws, words = {}) {
  const scenario = makeScenario(roles, { ...words, training: { start, rounds: 4, laws } });
  return runScenario(scenario, { folder: makeFolder(), roles });
}

test.each([
  ['a server with momentum', makeStar(['momentum']), 'server'],
  ['a server whose devices subtract models', makeStar(['twoTrainings']), 'server'],
  ['an asynchronous server', makeBuffered(), 'server'],
  ['peers', makePeers(), 'device'],
])('laws that are written for %s pass', async (_, roles, role) => {
  const run = await runFromZeros(roles, { [role]: ['whole', 'forward', 'descent', 'once'] });
  expect([run.verdict, listSentences(run)]).toEqual(['pass', []]);
});

test.each([
  ['whole', makePeers(['fixedFactors']), { device: ['whole'] }, faults.lateMissedRound],
  ['forward', makeStar(['forgetsRound']), { server: ['forward'] }, [{ ...faults.serverRestart[0], at: 'round 3' }]],
  ['weighs', makeStar(['equalWeights'], { weighs: 'rows' }), undefined, []],
])('the law %s finds its bug', async (law, roles, laws, faultsOfBug) => {
  const { findings } = await runFromZeros(roles, laws, { faults: faultsOfBug });
  expect(findings).toMatchObject([{ property: nameLaw(law) }]);
});

test('learners with equal updates break no law, and one that counts twice is still found', async () => {
  const folder = temporaryFolder();
  const rows = Array.from({ length: 60 }, (_, row) => (row % 2 === 0 ? 'yes,ill' : 'no,well'));
  writeFileSync(join(folder, 'rows.csv'), ['smoker,label', ...rows].join('\n'));
  const judge = async (roles, words) => {
    // Each of 48 devices has one row, and there are two kinds of rows.
    const training = { rounds: 3, laws: { server: ['once', 'spent', 'repeat', 'base'] } };
    const scenario = makeScenario(roles, { ...words, nodes: { server: 1, device: 48 }, training });
    return listSentences(await runScenario(scenario, { folder, roles }));
  };
  expect(await judge(makeStar([], { staleness: 'none', weighs: 'rows' }), {})).toEqual([]);
  expect(await judge(makeStar(['keepsByArrival']), { faults: faults.slowAnswer })).toEqual([
    expect.stringMatching(/^round 2 counts the update of device-\d+ twice/u),
  ]);
});

test('a server with momentum may go back to the zeros, and repeat its first rounds', async () => {
  const roles = makeStar(['momentum', 'rareCheckpoints']);
  const chaos = { until: '1s', atOnce: { server: 1 }, kinds: ['kill'] };
  const scenario = makeScenario(roles, { chaos, training: { start } });
  expect((await searchScenario(scenario, { folder: makeFolder(), roles, runs: 12 })).failure).toBeUndefined();
});

test('an update that counts twice is still found', async () => {
  const run = await runFromZeros(makeStar(['keepsByArrival']), { server: ['once'] }, { faults: faults.slowAnswer });
  expect(listSentences(run)).toEqual(['round 2 counts the update of device-00 twice']);
});

test('a hunt learns the same laws from zeros as from random weights', async () => {
  const folder = makeFolder();
  const star = new URL('star.ts', import.meta.url).href;
  const source = `import { makeStar } from '${star}';\nexport const [server, device] = makeStar(['momentum']);\n`;
  writeFileSync(join(folder, 'roles.ts'), source);
  const words = { roles: { server: './roles.ts', device: './roles.ts' }, training: { start } };
  writeFileSync(join(folder, 'laws.yaml'), JSON.stringify(makeScenario(['server', 'device'], words)));
  const hunt = async (...flags) => {
    const { stderr } = await orreryHere(
      ['hunt', 'laws.yaml', '--search', 'guided', '--runs', '1', '--jobs', '1', ...flags],
      { folder },
    );
    return stderr;
  };

  const inForce = /in force: .*base, whole, descent, forward, state, rate, steady.*/u;
  expect(inForce.exec(await hunt())[0]).toBe(inForce.exec(await hunt('--set', 'training.start=drawn'))[0]);
});
