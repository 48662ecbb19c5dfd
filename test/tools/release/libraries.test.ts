/** What bundling asks of the manifest and of public types. test/package.long.test.ts tries the bundles. */
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { pruneDeclarations } from '../../../tools/release/declarations.ts';
import { isBundled } from '../../../tools/release/libraries.ts';
import { readLock } from '../../../tools/release/lock.ts';
import { writeFiles } from '../../support/releases/signed-release.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const lock = readLock(repositoryRoot);

test('Orrery depends on exactly the binaries that its copy of esbuild asks for', () => {
  const binaries = Object.entries(lock['']!.optionalDependencies!).filter(([name]) => name.startsWith('@esbuild/'));
  expect(Object.fromEntries(binaries)).toEqual(lock['node_modules/esbuild']!.optionalDependencies);
});

function prune(publicModule: string): string[] {
  const folder = temporaryFolder();
  writeFiles(folder, {
    'index.d.ts': "/**\n * import 'libp2p';\n */\nexport type { A } from './a.ts';",
    'a.d.ts': 'export type A = import("./b.ts").B;',
    'b.d.ts': "export type { Schema as B } from 'effect/Schema';",
    'keys.d.ts': "export * from '@libp2p/crypto/keys';",
  });
  pruneDeclarations(folder, [publicModule], (specifier) => isBundled(lock, specifier));
  return readdirSync(folder);
}

test('declarations stay if a public module leads to them, and then may not import a bundled library', () => {
  expect(prune('index')).toEqual(['a.d.ts', 'b.d.ts', 'index.d.ts']);
  expect(() => prune('keys')).toThrow('imports the bundled @libp2p/crypto/keys');
});
