/** Each planted fault in the layout of systems is found, and a sound layout has no finding. */
import { expect, test } from 'vitest';
import { formatFinding } from './finding.ts';
import { parseSource } from './syntax.ts';
import { checkSystems } from './system-rules.ts';

const importing = (...paths: string[]): string => paths.map((path) => `import '${path}.ts';`).join('\n');

/** `top` stands on `shop`, and `shop` on `chain`, to whose ledger it adds a module. */
const sound = {
  'src/actors/systems.ts': importing('./chain/system', './shop/system', './top/system'),
  'src/actors/chain/system.ts': importing('../raft/a', '../raft/b'),
  'src/actors/shop/system.ts': importing('../chain/a', '../../protocols/chain/a'),
  'src/actors/top/system.ts': importing('../shop/a', '../shop/b'),
  'src/authoring/actors/chart/a.ts': '',
  'src/protocols/chain/a.ts': importing('../ledger-modules/modules'),
  'src/protocols/ledger-modules/modules.ts': importing('../shop/ledger-module'),
  'src/apps/launch/a.ts': importing('../top/a'),
};

function findingsOn(files: Readonly<Record<string, string>>): string[] {
  const sources = new Map(Object.entries(files).map(([path, text]) => [path, parseSource({ path, text })]));
  return checkSystems(sources).map(formatFinding);
}

test('systems may stand on each other and on shared folders', () => {
  expect(findingsOn(sound)).toEqual([]);
});

test.each([
  ['src/protocols/chain/b.ts', "import type { A } from '../shop/a.ts';", /chain\/b\.ts:1: .* chain → shop → chain;/u],
  ['src/apps/chain/b.ts', "\nawait import('../top/a.ts');", /chain\/b\.ts:2: .* chain → top → shop → chain;/u],
  ['src/apps/shop/b.ts', "export { a } from '../../protocols/top/a.ts';", /shop → top → shop;/u],
  ['src/protocols/personal-data/a.ts', importing('../top/a'), /shared folder personal-data imports the system top/u],
  ['src/apps/shop/b.ts', importing('../launch/a'), /shop imports src\/apps\/launch\/a\.ts, which is above/u],
  ['src/apps/shop/b.ts', importing('../loose'), /above the systems/u],
  ['src/actors/shop/b.ts', importing('../systems'), /above the systems/u],
  ['src/protocols/shop/b.ts', importing('../ledger-modules/modules'), /a list that is written for chain/u],
  ['src/protocols/loose.ts', '', /this folder lists only systems/u],
  ['src/protocols/stray/a.ts', '', /the folder stray is neither a system nor shared/u],
  ['src/actors/stray/a.ts', '', /the folder stray/u],
  ['src/apps/stray/cli/a.ts', '', /the folder stray/u],
  ['src/actors/fresh/system.ts', '', /the system fresh is not in the registry/u],
])('%s with %j is found', (path, text, said) => {
  expect(findingsOn({ ...sound, [path]: text })).toEqual([expect.stringMatching(said)]);
});
