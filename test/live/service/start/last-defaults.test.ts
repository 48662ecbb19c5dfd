import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { saveLastDefaults } from '../../../../src/live/service/start/last-defaults.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

test.for(['my notes', '{"theme":"dark"}', '{"format":2}'])("a user's defaults.json with %s is not replaced", (text) => {
  const folder = temporaryFolder();
  const file = join(folder, 'defaults.json');
  writeFileSync(file, text);
  expect(() => saveLastDefaults(folder, {})).toThrow('move the file away');
  expect(readFileSync(file, 'utf8')).toBe(text);
});

test("a node's own defaults.json is replaced", () => {
  const folder = temporaryFolder();
  const file = join(folder, 'defaults.json');
  writeFileSync(file, '{ "format": 1, "defaults": {} }');
  saveLastDefaults(folder, {});
  expect(readFileSync(file, 'utf8')).toBe('{"format":1,"defaults":{}}\n');
});
