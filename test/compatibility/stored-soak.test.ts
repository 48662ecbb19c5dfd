/** A soak of format 1 is judged as it was, and a folder that cannot be judged is refused with the reason. */
import { appendFileSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { judgeSoak } from '../../src/run/soak/judge-soak.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

function storedSoak(): string {
  const folder = temporaryFolder();
  cpSync(new URL('./stored/soak', import.meta.url), folder, { recursive: true });
  return folder;
}

test('a stored soak gets its verdict again, also if its last line was cut off', async () => {
  const folder = storedSoak();
  const stored: unknown = JSON.parse(readFileSync(join(folder, 'verdict.json'), 'utf8'));
  expect((await judgeSoak(folder, systems, undefined)).verdict).toMatchObject(stored as object);
  writeFileSync(
    join(folder, 'samples.jsonl'),
    readFileSync(join(folder, 'samples.jsonl'), 'utf8').split('"ended"')[0]!,
  );
  expect((await judgeSoak(folder, systems, undefined)).verdict.findings.map(({ message }) => message).join()).toContain(
    'was killed',
  );
  appendFileSync(join(folder, 'samples.jsonl'), '\n{}\n');
  await expect(judgeSoak(folder, systems, undefined)).rejects.toThrow(/line \d+ of .* is damaged/u);
});

const nodes = join('networks', 'soak-gossip', 'nodes');
const journal = join(nodes, 'gossiper-00', 'journal', '0.journal');
const removed = (path: string): void => rmSync(path, { recursive: true });
const filled =
  (text: string) =>
  (path: string): void =>
    writeFileSync(path, text);
const edited =
  (from: RegExp, to: string) =>
  (path: string): void =>
    writeFileSync(path, readFileSync(path, 'utf8').replace(from, to));
function asFolder(path: string): void {
  rmSync(path, { force: true });
  mkdirSync(path);
}

test.each<[string, (path: string) => void, string]>([
  ['soak.json', edited(/"networks": \[.*\]/su, '"networks": []'), 'it is damaged'],
  ['soak.json', edited(/"rumour-heard"/u, ''), 'it is damaged'],
  ['samples.jsonl', asFolder, 'is not a file'],
  [nodes, removed, 'it does not exist'],
  [join(nodes, 'gossiper-07'), asFolder, 'is not a node of its scenario'],
  [join(nodes, 'conducted.jsonl'), filled('{\nnull\n'), 'is damaged'],
  [join(nodes, 'conducted.jsonl'), edited(/gossiper-01/u, 'gossiper-07'), 'is damaged'],
  [journal, filled('something else'), 'is not a node journal'],
])('a soak with a damaged %s is refused (%#)', async (file, damage, words) => {
  const folder = storedSoak();
  damage(join(folder, file));
  expect(await orreryHere(['soak', '--judge', folder], { folder })).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining(words),
  });
});

test.each<[string, (path: string) => void]>([
  ['gossiper-00 has no journal', removed],
  ['one is damaged', (path) => appendFileSync(path, new Uint8Array(64))],
])('a journal that may have held a violation is a finding: %s', async (words, damage) => {
  const folder = storedSoak();
  damage(join(folder, journal));
  edited(/"ended","at":\d+/u, '"ended","at":2000000000')(join(folder, 'samples.jsonl'));
  const { findings } = (await judgeSoak(folder, systems, undefined)).verdict;
  expect(findings).toContainEqual({
    class: 'inconclusive',
    network: 'soak-gossip',
    message: expect.stringContaining(words),
  });
});

test('a soak of a later format, and another folder, are refused', async () => {
  const folder = storedSoak();
  writeFileSync(join(folder, 'soak.json'), '{ "format": 2 }');
  await expect(judgeSoak(folder, systems, undefined)).rejects.toThrow(
    'it has format 2, and this version reads format 1',
  );
  await expect(judgeSoak(temporaryFolder(), systems, undefined)).rejects.toThrow('is not the folder of a soak');
});
