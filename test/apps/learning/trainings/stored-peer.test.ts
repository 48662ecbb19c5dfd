/** What an invited peer has stored opens again. No network has ever run with the keys of these rosters. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readOwnResult, saveOwnResult } from '../../../../src/apps/learning/trainings/queue-records.ts';
import type { SignedRoster } from '../../../../src/authoring/protocols/roster/signed-roster.ts';
import { parseRosterText } from '../../../../src/live/service/membership/roster-store.ts';
import { isAmongPeers } from '../../../../src/protocols/learning/queue/rules.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const stored = join(import.meta.dirname, '../../../compatibility/stored');
const resultIn = (folder: string): string => join(folder, 'trainings/result.json');

test.each([
  ['invited-swarm', true],
  ['signed-roster', false],
])('the roster in %s is that of peers: %s', (name, expected) => {
  const roster = parseRosterText(readFileSync(join(stored, name, 'roster.json'), 'utf8')) as SignedRoster;
  expect(isAmongPeers(roster)).toBe(expected);
});

test("a peer's result is written as it was stored, and a damaged one is refused", () => {
  const [earlier, folder] = [join(stored, 'invited-swarm'), temporaryFolder()];
  saveOwnResult(folder, readOwnResult(earlier)!);
  expect(readFileSync(resultIn(folder), 'utf8')).toBe(readFileSync(resultIn(earlier), 'utf8'));

  writeFileSync(resultIn(folder), '{"format":1');
  expect(() => readOwnResult(folder)).toThrow('is damaged, or of a later Orrery: move it away');
});
