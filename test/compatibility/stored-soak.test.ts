/** A soak of format 1 is judged as it was, and a folder that cannot be judged is refused with the reason. */
import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { judgeSoak } from '../../src/run/soak/judge-soak.ts';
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
  writeFileSync(join(folder, 'samples.jsonl'), readFileSync(join(folder, 'samples.jsonl'), 'utf8').slice(0, -10));
  expect((await judgeSoak(folder, systems, undefined)).verdict.findings[0]!.message).toContain('was killed');
  appendFileSync(join(folder, 'samples.jsonl'), '\n{}\n');
  await expect(judgeSoak(folder, systems, undefined)).rejects.toThrow(/line \d+ of .* is damaged/u);
});

test('a soak of a later format, and another folder, are refused', async () => {
  const folder = storedSoak();
  writeFileSync(join(folder, 'soak.json'), '{ "format": 2 }');
  await expect(judgeSoak(folder, systems, undefined)).rejects.toThrow('it has format 2, and this version reads format 1');
  await expect(judgeSoak(temporaryFolder(), systems, undefined)).rejects.toThrow('is not the folder of a soak');
});
