/** First weights of zeros give the first model the bytes of its update. No law may take that for a bug. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { nameLaw } from '../../../../../src/protocols/learning/own-roles/laws/catalogue.ts';
import { orreryHere } from '../../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../../support/temporary-folder.ts';
import { makeBuffered, makePeers } from './others.ts';
import { faults, folder as dataFolder, listSentences, makeScenario, runPlain } from './runs.ts';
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
  ['written laws', [], { server: ['forward', 'whole', 'once'] }, {}, 'whole, forward'],
  ['a declared law', [{ weighs: 'rows' }], undefined, {}, 'weighs'],
  [
    'a law under expect',
    [],
    undefined,
    { expect: [{ sometimes: 'round-finished' }, { always: nameLaw('whole') }] },
    'whole',
  ],
  ['only laws that it can judge', [], { server: ['once'] }, {}, undefined],
  ['laws that are off', [{ weighs: 'rows' }], 'off', {}, undefined],
])('a run with %s warns of exactly the laws that it has not judged', async (_, declared, laws, words, unjudged) => {
  const run = await runFromZeros(makeStar([], ...declared), laws, words);
  const named = (run.execution.outcome.warnings ?? []).flatMap(
    (line) => /has not judged (.+), because the first weights are all zeros/u.exec(line)?.[1] ?? [],
  );
  expect(named).toEqual(unjudged === undefined ? [] : [unjudged]);
});

test('a run from random weights judges its written laws without that warning', async () => {
  const run = await runPlain(makeStar([]), { training: { rounds: 4, laws: { server: ['whole'] } } });
  expect(String(run.execution.outcome.warnings)).not.toContain('has not judged');
});

test('an update that counts twice is still found', async () => {
  const run = await runFromZeros(makeStar(['keepsByArrival']), { server: ['once'] }, { faults: faults.slowAnswer });
  expect(listSentences(run)).toEqual(['round 2 counts the update of device-00 twice']);
});

test('a hunt names the zeros as the reason for the laws that are off, and random weights bring them back', async () => {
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

  expect(await hunt()).toContain(
    'Off: base, whole, forward, state, rate, steady, because the first weights are all zeros',
  );
  const drawn = await hunt('--set', 'training.start=drawn');
  expect(drawn).toMatch(/in force: .*base, whole, descent, forward, state, rate, steady/u);
  expect(drawn).not.toContain('zeros');
});
