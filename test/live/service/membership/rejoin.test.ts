/** What becomes of the files in a node's folder when its id changes. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, matchesGlob } from 'node:path';
import { expect, test } from 'vitest';
import type { RosterInvitation } from '../../../../src/authoring/protocols/roster/invitation.ts';
import { allFileNames } from '../../../../src/live/service/data/system-files.ts';
import { namesByFate, Rejoining } from '../../../../src/live/service/membership/rejoin.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

test('every file of a node has one fate', () => {
  const names: string[] = Object.values(namesByFate).flat();

  expect(allFileNames.filter((pattern) => !names.some((name) => matchesGlob(name, pattern)))).toEqual([]);
  expect(names.filter((name) => !allFileNames.some((pattern) => matchesGlob(name, pattern)))).toEqual([]);
  expect(new Set(names).size).toBe(names.length);
});

const ofNode = [
  'identity.pem',
  'journal/0',
  'approval.json',
  'trainings/inputs/1',
  'models/study/model.safetensors',
  'models/study/metrics.json',
  'models/census/statistics.json',
];
const ofUser = [
  'rows.csv',
  'settings.json',
  'addresses.txt',
  'metrics.json',
  'model.safetensors',
  'trainings/plan.yaml',
  'models/net.py',
  'models/mine/model.safetensors',
];

test.each([
  ['of its own', [...ofNode, 'metrics.json', 'addresses.txt'], []],
  ["with the user's files", ofNode, ofUser],
])('in a folder %s, only the files of the node move', (_name, moved, kept) => {
  const data = temporaryFolder();
  for (const path of [...moved, ...kept]) {
    mkdirSync(dirname(join(data, path)), { recursive: true });
    writeFileSync(join(data, path), '');
  }
  const invitation = {
    node: 'worker-03',
    secret: '01'.repeat(32),
    expires: '2030-01-01T00:00:00Z',
  } as RosterInvitation;
  const rejoining = new Rejoining(data, invitation);

  rejoining.begin();
  rejoining.setAside({ id: undefined, isRegistrar: false, changesNetwork: true }, undefined);

  const foundIn = (folder: string): string[] => [...moved, ...kept].filter((path) => existsSync(join(folder, path)));
  expect(foundIn(data)).toEqual(kept);
  expect(foundIn(rejoining.archive)).toEqual(moved);
});
