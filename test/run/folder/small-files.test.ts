/** Checkpoints, links, journals, measures and the files of a soak, each written and read without a run. */
import { existsSync, readdirSync, readFileSync, readlinkSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeCheckpointFiles } from '../../../src/run/folder/checkpoint-files.ts';
import { firstJournalDifference, JournalWriter } from '../../../src/run/folder/journal.ts';
import { followLink, linkTo } from '../../../src/run/folder/links.ts';
import { MeasuresTable } from '../../../src/run/folder/measures-table.ts';
import { runFiles } from '../../../src/run/folder/place.ts';
import { readLines, readPlan } from '../../../src/run/soak/soak-files.ts';
import { checkWith } from '../../support/platform.ts';
import { observed } from '../../support/simulations/observations.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

/** A safetensors file without tensors, whose metadata tell it from others. */
function makeModel(note) {
  const header = Buffer.from(JSON.stringify({ __metadata__: { note } }));
  return Buffer.concat([new Uint8Array(BigUint64Array.of(BigInt(header.length)).buffer), header]);
}

test('the newest checkpoint replaces the last, a staying one keeps its round, and only the owner can read either', () => {
  const run = temporaryFolder();
  const read = (path) => readFileSync(join(run, path), 'utf8');
  const write = (round, stays) => {
    const pieces = [Buffer.from('round '), Buffer.from(String(round))];
    writeCheckpointFiles(
      run,
      { round, pieces, modelFile: makeModel(`last ${round}`), bestModelFile: makeModel(`best ${round}`) },
      stays,
    );
  };
  writeFileSync(join(run, runFiles.scenario), 'settings');
  write(1, false);
  expect(existsSync(join(run, 'checkpoints'))).toBe(false);
  write(2, true);
  expect(read('checkpoint')).toBe('round 2');
  write(3, false);
  expect(readdirSync(join(run, 'checkpoints'))).toEqual(['2']);
  expect(read('checkpoints/2/settings.yaml')).toBe('settings');
  const contents = {
    checkpoint: 'round 3',
    'checkpoints/2/checkpoint': 'round 2',
    [runFiles.bestModel]: 'best 3',
    [`checkpoints/2/${runFiles.model}`]: 'last 2',
  };
  for (const [path, content] of Object.entries(contents)) {
    expect(read(path)).toContain(content);
    checkWith('fileModes', () => expect(statSync(join(run, path)).mode & 0o777).toBe(0o600));
  }
});

test('a link is relative and leads to the latest run, and its substitute counts only where there is no link', () => {
  const folder = temporaryFolder();
  const link = join(folder, 'latest');
  expect(followLink(link)).toBe(link);
  writeFileSync(`${link}.link`, 'ping/1\n');
  expect(followLink(link)).toBe(join(folder, 'ping/1'));
  writeFileSync(join(folder, 'second'), '');
  for (const name of ['first', 'second']) linkTo(join(folder, name), link);
  expect([readlinkSync(link), followLink(link)]).toEqual(['second', link]);
});

test('only the last sample of a soak may be incomplete', async () => {
  const folder = temporaryFolder();
  const [begun, cut] = ['{"kind":"begun","at":1}', '{"kind":"ended","at'];
  writeFileSync(join(folder, 'samples.jsonl'), `${begun}\n${cut}`);
  expect(await Array.fromAsync(readLines(folder))).toEqual([{ kind: 'begun', at: 1 }]);
  writeFileSync(join(folder, 'samples.jsonl'), `${begun}\n${cut}\n${begun}\n`);
  await expect(Array.fromAsync(readLines(folder))).rejects.toThrow('line 2 of');
});

test.each([
  [{ format: 2 }, 'upgrade Orrery'],
  [{ durationUs: 0 }, 'damaged'],
  [{ networks: [] }, 'damaged'],
  [{ networks: [{ name: 'ping', work: [] }] }, 'damaged'],
  [{ networks: [{ name: '../ping', work: ['answered'] }] }, 'damaged'],
])('the plan of a soak is refused with %j', (change, words) => {
  const folder = temporaryFolder();
  const plan = {
    format: 1,
    seed: 1,
    durationUs: 1,
    code: '',
    startedAt: '',
    networks: [{ name: 'ping', work: ['answered'] }],
  };
  writeFileSync(join(folder, 'soak.json'), JSON.stringify(plan));
  expect(readPlan(folder)).toEqual(plan);
  writeFileSync(join(folder, 'soak.json'), JSON.stringify({ ...plan, ...change }));
  expect(() => readPlan(folder)).toThrow(words);
});

test('a journal is private, and differs from another by a value or a missing line, but not by the order of keys', () => {
  const folder = temporaryFolder();
  const write = (name, ...events) => {
    const writer = new JournalWriter(join(folder, name));
    for (const [sequence, event] of events.entries()) {
      writer.append({ sequence, at: 0, mono: 0, node: 'a', dice: 0, event });
    }
    writer.close();
    return join(folder, name);
  };
  const event = { type: 'tick', count: 1 };
  const whole = write('whole', event, event);
  const others = [
    write('turned', event, { count: 1, type: 'tick' }),
    write('changed', event, { ...event, count: 2 }),
    write('short', event),
    write('long', event, event, event),
  ];
  expect(others.map((other) => firstJournalDifference(whole, other)?.line)).toEqual([undefined, 2, 2, 3]);
  checkWith('fileModes', () => expect(statSync(whole).mode & 0o777).toBe(0o600));
});

test("the table of measures keeps every honest value under its own round, and none of an adversary's", () => {
  const path = join(temporaryFolder(), 'measures.csv');
  const table = new MeasuresTable(
    path,
    ['loss', 'size'].map((name) => ({ name, kind: 'scored', field: name, roundField: 'round' })),
  );
  const values = [
    { round: 1, loss: 0 },
    { round: 1, size: 2 },
    { round: 1, loss: 3 },
    { round: 2, size: 4 },
  ];
  for (const [index, data] of values.entries()) table.observe(observed(index, 'a-00', 'scored', data));
  table.observe(observed(9, 'a-01', 'scored', { round: 2, loss: 9 }, false));
  table.close();
  expect(readFileSync(path, 'utf8')).toBe('round,at,node,loss,size\n1,1000,a-00,0,2\n1,2000,a-00,3,\n2,3000,a-00,,4\n');
});
